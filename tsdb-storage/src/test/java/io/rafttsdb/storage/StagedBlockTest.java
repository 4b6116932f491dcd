package io.rafttsdb.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.storage.api.RemoteShard;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A block that another node has imported waits here for its entry. */
class StagedBlockTest {

  @TempDir private Path root;

  /** Each file takes longer than a block stays that nobody works on, and the sweeper comes by. */
  @Test
  void aStagedBlockIsKeptDuringAndShortlyAfterADownload() throws Exception {
    try (BlockShard other = BlockShard.open(root.resolve("other"));
        BlockShard here = BlockShard.open(root.resolve("here"))) {
      Ulid block = other.block(0);
      BlockFacts facts =
          Objects.requireNonNull(other.tsdb().manifest().part(block).orElseThrow().facts());
      BlockWork work = here.tsdb().blocks();
      work.replayTo(-1);
      FaultySource slow = new FaultySource();
      slow.delayFiles(() -> sweepAfter(here, BlockImport.STAGED_MAX));

      work.stage(block, facts, slow.of("other", other.tsdb().servedFiles()));
      sweepAfter(here, BlockImport.STAGED_MAX.minusSeconds(1));
      assertThat(work.has(block)).isTrue();
      sweepAfter(here, Duration.ofSeconds(1));
      assertThat(work.has(block)).isFalse();
    }
  }

  @Test
  void aStagedBlockGoesAsSoonAsItHasLeftTheManifest() throws Exception {
    try (BlockShard here = BlockShard.open(root)) {
      Ulid block = here.block(0);
      BlockFacts facts =
          Objects.requireNonNull(here.tsdb().manifest().part(block).orElseThrow().facts());
      BlockWork work = here.tsdb().blocks();
      work.replayTo(-1);
      work.stage(block, facts, new FaultySource().of("other", here.tsdb().servedFiles()));

      here.drop(block);
      work.sweep();

      assertThat(work.has(block)).isFalse();
    }
  }

  /** A majority had the block first, so its entry arrives during this node's download. */
  @Test
  void aRepairWaitsForTheDownloadOfAStagedBlock() throws Exception {
    try (BlockShard other = BlockShard.open(root.resolve("other"));
        BlockShard here = BlockShard.open(root.resolve("here"))) {
      Ulid block = other.block(0);
      BlockFacts facts =
          Objects.requireNonNull(other.tsdb().manifest().part(block).orElseThrow().facts());
      FaultySource second = new FaultySource();
      FutureTask<Boolean> repair =
          new FutureTask<>(() -> {
            here.parts.puller.pull(
                block, facts, List.of(second.of("other", other.tsdb().servedFiles())));
            return here.store.has(block);
          });
      Thread repairing = Thread.ofPlatform().daemon().unstarted(repair);
      FaultySource slow = new FaultySource();
      slow.delayFiles(() -> {
        if (repairing.getState() == Thread.State.NEW) {
          repairing.start();
          await().until(() -> repair.isDone() || repairing.getState() == Thread.State.WAITING);
        }
      });

      here.tsdb().blocks().stage(block, facts, slow.of("other", other.tsdb().servedFiles()));

      assertThat(repair).succeedsWithin(Duration.ofMinutes(1)).isEqualTo(true);
      assertThat(second.given()).isZero();
    }
  }

  /** Otherwise an import could make the cluster refuse live samples. */
  @Test
  void anImportedBlockLeavesTheWholeReserveFree() throws Exception {
    try (BlockShard other = BlockShard.open(root.resolve("other"));
        BlockShard here = BlockShard.open(root.resolve("here"))) {
      Ulid block = other.block(0);
      BlockFacts facts =
          Objects.requireNonNull(other.tsdb().manifest().part(block).orElseThrow().facts());
      RemoteShard source = new FaultySource().of("other", other.tsdb().servedFiles());
      here.reserveBytes = 1 << 20;
      here.roomBytes = here.reserveBytes + facts.sizeBytes() - 1;

      assertThatThrownBy(() -> here.tsdb().blocks().stage(block, facts, source))
          .hasMessageContaining("not enough disk space");
      here.roomBytes++;
      here.tsdb().blocks().stage(block, facts, source);
      assertThat(here.tsdb().blocks().has(block)).isTrue();
    }
  }

  private static void sweepAfter(BlockShard shard, Duration time) throws IOException {
    shard.nanos += time.toNanos();
    shard.tsdb().blocks().sweep();
  }
}
