package io.rafttsdb.storage;

import io.rafttsdb.storage.ShardDirectory.Machine;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.compact.PacedDisk.Pace;
import io.rafttsdb.storage.shard.part.PartStore;
import io.rafttsdb.storage.snapshot.SnapshotDirectory;
import java.io.IOException;

/** What tests of the replica need from behind the door: to check a shard, and to damage it. */
public final class ShardInternals {

  private ShardInternals() {}

  /**
   * As {@link Shard#open}, on another disk and without a thread of its own.
   *
   * @param building called before each write of a block that is built
   */
  public static Shard open(Shard.Options setup, Disk disk, long chunkFileBytes, Pace building)
      throws IOException {
    return new Shard(
        ShardDirectory.open(setup, new Machine(disk, chunkFileBytes, Runnable::run, building)));
  }

  public static ShardState state(Shard shard) {
    return shard.state;
  }

  public static PartStore store(Shard shard) {
    return shard.directory().store;
  }

  public static SnapshotDirectory snapshots(Shard shard) {
    return shard.directory().snapshots;
  }
}
