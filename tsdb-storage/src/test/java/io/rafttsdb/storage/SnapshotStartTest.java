package io.rafttsdb.storage;

import static io.rafttsdb.storage.BlockShard.ulid;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.api.QueryFailure.MissingBlock;
import io.rafttsdb.storage.file.StoppingDisk;
import io.rafttsdb.storage.shard.ChunksHead;
import io.rafttsdb.storage.snapshot.LoadedSnapshot;
import io.rafttsdb.storage.snapshot.SnapshotManifest;
import io.rafttsdb.storage.snapshot.SnapshotWriter.Uncovered;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A start from snapshots with blocks. */
class SnapshotStartTest {
  @TempDir Path root;
  private SnapshotManifest older;
  private SnapshotManifest newer;
  private List<String> expected;

  /** Two snapshots: of the block 0, and of the blocks 0 and 1. */
  @BeforeEach
  void makeSnapshots() throws Exception {
    try (BlockShard shard = open()) {
      shard.block(0);
      older = shard.snapshot();
      shard.block(1);
      newer = shard.snapshot();
      expected = shard.samples();
    }
  }

  private BlockShard open() throws IOException {
    return BlockShard.open(root);
  }

  private Path block(SnapshotManifest snapshot, int number) {
    return root.resolve("snapshots")
        .resolve(snapshot.name())
        .resolve("blocks")
        .resolve(ulid(number).toString());
  }

  private static void flip(Path path, long at) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      file.seek(at);
      int old = file.read();
      file.seek(at);
      file.write(old ^ 1);
    }
  }

  @Test
  void fallsBackToTheOlderSnapshotAndReusesBlocksOfTheDamagedOne() throws Exception {
    flip(root.resolve("snapshots").resolve(newer.name()).resolve("head"), 100);
    try (BlockShard shard = open()) {
      assertThat(shard.applied()).isEqualTo(older.index());
      assertThat(shard.snapshots.list()).containsExactly(older);
      assertThat(shard.samples()).isEqualTo(expected.subList(0, 10));
      // The log has the entries by which the other block counts.
      assertThat(shard.store.names()).containsExactly(ulid(0), ulid(1));
    }
  }

  @Test
  void aSnapshotThatLacksAFileOfABlockIsQuarantined() throws Exception {
    Files.delete(block(newer, 1).resolve("index"));
    try (BlockShard shard = open()) {
      assertThat(shard.snapshots.list()).containsExactly(older);
      assertThat(root.resolve("snapshots").resolve(newer.name() + ".damaged")).isDirectory();
    }
    Files.write(block(older, 0).resolve("chunks/000002"), new byte[1]);
    try (BlockShard shard = open()) {
      assertThat(shard.snapshots.list()).isEmpty();
      assertThat(shard.samples()).isEmpty();
    }
  }

  /** As on a full disk: that says nothing of the snapshots. */
  @Test
  void startupFailsOnAnUnwritableDiskAndKeepsAllSnapshots() throws Exception {
    try (BlockShard shard = open()) {
      ChunksHead full =
          new ChunksHead(new StoppingDisk(0), root.resolve("full"), 1 << 20, Runnable::run);
      assertThatThrownBy(() -> LoadedSnapshot.newest(shard.snapshots, shard.store, full, _ -> null))
          .isInstanceOf(StoppingDisk.Stopped.class);
      assertThat(shard.snapshots.list()).containsExactly(newer, older);
    }
  }

  @Test
  void aDamagedBlockStopsNothingAndIsNamedByQueriesAndBySnapshots() throws Exception {
    flip(block(newer, 1).resolve("index"), 2); // its magic; the same file as in blocks/
    try (BlockShard shard = open()) {
      assertThat(shard.applied()).isEqualTo(newer.index());
      assertThat(shard.store.names()).containsExactly(ulid(0));
      assertThatThrownBy(shard::samples)
          .isInstanceOf(MissingBlock.class)
          .hasMessageContaining(ulid(1).toString());
      assertThatThrownBy(shard::snapshot)
          .isInstanceOf(Uncovered.class)
          .hasMessageContaining(ulid(1).toString());
      shard.tick(); // applying needs no block
    }
    try (Stream<Path> aside = Files.list(root.resolve("blocks/quarantine"))) {
      assertThat(aside).isNotEmpty();
    }
  }

  @Test
  void theSnapshotsBlockReplacesAnotherWithTheSameUlid() throws Exception {
    Path segment = root.resolve("blocks").resolve(ulid(1).toString()).resolve("chunks/000001");
    byte[] longer = Arrays.copyOf(Files.readAllBytes(segment), (int) Files.size(segment) + 1);
    Files.delete(segment); // the snapshot has another name for it
    Files.write(segment, longer);
    try (BlockShard shard = open()) {
      assertThat(shard.samples()).isEqualTo(expected);
      assertThat(segment).hasSize(longer.length - 1);
      assertThat(root.resolve("blocks/quarantine").resolve(ulid(1) + "-differs")).isDirectory();
    }
  }

  @Test
  void startupSucceedsAfterAnyInterruptedStartup() throws Exception {
    try (BlockShard shard = open()) {
      shard.store.remove(ulid(0));
      shard.store.remove(ulid(1));
    }
    boolean finished = false;
    int steps = 0;
    for (; !finished; steps++) {
      StoppingDisk disk = new StoppingDisk(steps);
      try (BlockShard shard = BlockShard.open(root, disk)) {
        finished = shard.store.names().equals(List.of(ulid(0), ulid(1)));
        if (finished) {
          assertThat(disk.isAllForced(root.resolve("blocks"))).isTrue();
        }
      } catch (StoppingDisk.Stopped e) {
        continue; // while the directories were opened
      }
      try (BlockShard shard = open()) {
        assertThat(shard.samples()).isEqualTo(expected);
        assertThat(shard.store.names()).containsExactly(ulid(0), ulid(1));
        if (!finished) {
          shard.store.remove(ulid(0));
          shard.store.remove(ulid(1));
        }
      }
    }
    assertThat(steps).isGreaterThan(20);
  }
}
