package io.rafttsdb.raft;

import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.shard.BlockPuller;
import io.rafttsdb.storage.shard.BlockSweeper;
import io.rafttsdb.storage.shard.FilePull;
import io.rafttsdb.storage.shard.RateLimiter;
import io.rafttsdb.storage.shard.SnapshotPull;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** A shard of a node that gets blocks and snapshots from others. For one thread. */
final class PulledShard implements AutoCloseable {
  final BlockShard shard;
  final SnapshotSource source;
  final FilePull files;
  final BlockPuller blocks;
  final SnapshotPull pull;
  final BlockSweeper sweeper;

  PulledShard(Path directory, SnapshotSource source, Disk disk) throws IOException {
    shard = BlockShard.open(directory, disk);
    this.source = source;
    Path incoming = directory.resolve("incoming");
    RateLimiter rate = new RateLimiter(1L << 40, System::nanoTime);
    files = new FilePull(rate, () -> Long.MAX_VALUE);
    blocks = new BlockPuller(incoming, shard.store, files, bytes -> {}, disk);
    sweeper = new BlockSweeper(shard.store, incoming, disk, System::nanoTime);
    pull = new SnapshotPull(shard.tsdb(), shard.snapshots, shard.chunks, blocks, sweeper);
  }

  PulledShard(Path directory, SnapshotSource source) throws IOException {
    this(directory, source, StoppingDisk.never());
  }

  /** Installs the leader's snapshot, as Ratis has it done. */
  void install(Member leader, List<Member> peers) throws IOException, InterruptedException {
    shard.replaceBy(pull.pull(source.of(leader), source.of(peers), 0));
    pull.replaced();
  }

  @Override
  public void close() throws IOException {
    shard.close();
  }
}
