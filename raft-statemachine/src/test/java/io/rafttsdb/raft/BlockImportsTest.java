package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.model.RemoteShard;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.BlockImports;
import io.rafttsdb.storage.shard.BlockPuller;
import io.rafttsdb.storage.shard.BlockSweeper;
import io.rafttsdb.storage.shard.FilePull;
import io.rafttsdb.storage.shard.RateLimiter;
import io.rafttsdb.storage.shard.ServedFiles;
import io.rafttsdb.storage.shard.compact.Compactor;
import io.rafttsdb.storage.shard.compact.PacedDisk.Pace;
import io.rafttsdb.storage.shard.part.PartBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BlockImportsTest {
  private static final Member OTHER = new Member("node2", "abc2", "b2:9091", "b2:9090");

  @TempDir private Path root;
  private long nanos;

  /** Each file takes longer than a block stays that nobody works on, and the sweeper comes by. */
  @Test
  void aBlockStaysWhileItIsPulledAndForAWhileFromThen() throws Exception {
    try (BlockShard other = BlockShard.open(root.resolve("other"));
        BlockShard here = BlockShard.open(root.resolve("here"))) {
      Ulid block = other.block(0);
      BlockFacts facts =
          Objects.requireNonNull(other.tsdb().manifest().part(block).orElseThrow().facts());
      LocalDisk disk = new LocalDisk();
      Path incoming = root.resolve("here").resolve("incoming");
      BlockSweeper sweeper = new BlockSweeper(here.store, incoming, disk, () -> nanos);
      sweeper.replayTo(-1);
      PeersInProcess peers =
          new PeersInProcess(_ -> new ServedFiles(other.snapshots, other.store, () -> nanos));
      RemoteShard slow =
          peers.new Peer(OTHER) {

            @Override
            public InputStream openBlockFile(Ulid ulid, String name, long offset)
                throws IOException {
              pass(BlockImports.STAGED_MAX);
              sweeper.sweep(here.tsdb());
              return super.openBlockFile(ulid, name, offset);
            }
          };
      RateLimiter rate = new RateLimiter(1L << 40, System::nanoTime);
      BlockImports imports =
          new BlockImports(
              here.tsdb(),
              here.store,
              new PartBuilder(
                  here.store,
                  new Compactor(disk, root.resolve("here").resolve("blocks"), Pace.UNBOUNDED),
                  _ -> {}),
              new BlockPuller(
                  incoming, here.store, new FilePull(rate, () -> Long.MAX_VALUE), _ -> {}, disk),
              sweeper,
              0);

      imports.stage(block, facts, slow);
      pass(BlockImports.STAGED_MAX.minusSeconds(1));
      sweeper.sweep(here.tsdb());
      assertThat(here.store.has(block)).isTrue();
      pass(Duration.ofSeconds(1));
      sweeper.sweep(here.tsdb());
      assertThat(here.store.has(block)).isFalse();
    }
  }

  private void pass(Duration time) {
    nanos += time.toNanos();
  }
}
