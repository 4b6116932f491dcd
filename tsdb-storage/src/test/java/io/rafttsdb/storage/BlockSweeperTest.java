package io.rafttsdb.storage;

import static io.rafttsdb.storage.BlockShard.ulid;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.BlockSweeper;
import io.rafttsdb.storage.shard.ShardState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BlockSweeperTest {
  @TempDir Path root;
  private BlockShard shard;
  private BlockSweeper sweeper;

  @BeforeEach
  void open() throws Exception {
    shard = BlockShard.open(root);
    shard.block(0);
    shard.block(1);
    sweeper = shard.parts.sweeper;
  }

  @AfterEach
  void close() throws IOException {
    shard.close();
  }

  @Test
  void aStrayBlockIsRemovedOnlyAfterLogReplay() throws Exception {
    shard.drop(ulid(0));
    long last = shard.applied() + 2;
    sweeper.sweep(); // nobody has said yet how far the log goes
    sweeper.replayTo(last);
    while (shard.applied() < last) {
      sweeper.sweep();
      assertThat(shard.store.names()).containsExactly(ulid(0), ulid(1));
      shard.tick();
    }
    sweeper.sweep();
    assertThat(shard.store.names()).containsExactly(ulid(1));
    assertThat(root.resolve("blocks").resolve(ulid(0).toString())).doesNotExist();
    assertThat(sweeper.swept.sum()).isEqualTo(1);
  }

  /** The entries that added the blocks 2 and 3 come after the snapshot; that of 3 is lost. */
  @Test
  void aBlockUnknownToTheLogIsQuarantinedNotDeleted() throws Exception {
    var _ = shard.snapshot();
    shard.block(2);
    ManifestPart second = shard.parts.state.manifest().part(ulid(2)).orElseThrow();
    shard.block(3);
    shard.close();

    shard = BlockShard.open(root);
    Shard door = new Shard(shard.parts);
    BlockFacts facts = Objects.requireNonNull(second.facts());
    var _ = door.importBlock(ulid(2), second.minMs(), second.endMs(), facts);
    var _ = door.drop(List.of(ulid(0), ulid(2)));
    shard.tick();
    shard.parts.sweeper.replayTo(-1);
    shard.parts.sweeper.sweep();

    assertThat(shard.store.names()).containsExactly(ulid(1));
    assertThat(root.resolve("blocks/quarantine").toFile().list())
        .containsExactly(ulid(3) + "-unknown");
    assertThat(root.resolve("blocks/quarantine/" + ulid(3) + "-unknown/index")).isNotEmptyFile();
  }

  @Test
  void sourcesAreDeletedOnceTheCompactedBlockExists() throws Exception {
    sweeper.replayTo(-1);
    Ulid merged = ulid(9);
    shard.orderCompaction(merged, List.of(ulid(0), ulid(1)));
    sweeper.sweep();
    var facts = shard.buildCompaction(merged);
    sweeper.sweep();
    assertThat(shard.store.names()).containsExactly(ulid(0), ulid(1), merged);

    shard.built(merged, facts);
    shard.store.quarantine(merged, "lost");
    sweeper.sweep();
    assertThat(shard.store.names()).containsExactly(ulid(0), ulid(1));
    assertThat(shard.samples()).hasSize(20);

    shard.rebuild(merged);
    sweeper.sweep();
    assertThat(shard.store.names()).containsExactly(merged);
    assertThat(shard.samples()).hasSize(20);
  }

  @Test
  void keepsBlocksOfAnInstallAndDeletesAbandonedDownloads() throws Exception {
    sweeper.replayTo(-1);
    shard.drop(ulid(0));
    for (int i : new int[] {1, 5, 6}) {
      Files.createDirectories(root.resolve("incoming").resolve(ulid(i) + "-ab.partial/chunks"));
    }
    Files.createDirectories(root.resolve("incoming/snapshot-1_5"));
    sweeper.keep(List.of(ulid(0), ulid(5)), Long.MAX_VALUE);
    sweeper.sweep();
    assertThat(shard.store.names()).containsExactly(ulid(0), ulid(1));
    try (var entries = Files.list(root.resolve("incoming"))) {
      assertThat(entries.map(each -> String.valueOf(each.getFileName())))
          .containsExactlyInAnyOrder(
              ulid(1) + "-ab.partial", ulid(5) + "-ab.partial", "snapshot-1_5");
    }
    sweeper.keep(List.of(), 0);
    sweeper.sweep();
    assertThat(shard.store.names()).containsExactly(ulid(1));
  }

  /** The leader of that pull is gone, and another one has the log. */
  @Test
  void blocksOfAnInstallAreDeletedAfterCatchingUpFromTheLog() throws Exception {
    sweeper.replayTo(-1);
    shard.drop(ulid(0));
    sweeper.keep(List.of(ulid(0)), shard.applied() + 1);
    sweeper.sweep();
    assertThat(shard.store.names()).containsExactly(ulid(0), ulid(1));
    shard.tick();
    sweeper.sweep();
    assertThat(shard.store.names()).containsExactly(ulid(1));
  }

  @Test
  void anEngineThatHasNoSettingsYetIsNoReasonToDeleteAnything() throws Exception {
    sweeper.replayTo(-1);
    shard.parts.state.install(ShardState.empty(shard.store));
    sweeper.sweep();
    assertThat(shard.store.names()).containsExactly(ulid(0), ulid(1));
  }
}
