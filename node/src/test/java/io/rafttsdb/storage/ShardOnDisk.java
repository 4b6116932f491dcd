package io.rafttsdb.storage;

import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.head.chunkfile.HeadChunkFiles;
import io.rafttsdb.storage.shard.compact.PacedDisk.Pace;
import java.io.IOException;

/** Lets tests of other packages open a shard on a disk of their own. */
public final class ShardOnDisk {

  private ShardOnDisk() {}

  public static Shard open(Shard.Options setup, Disk disk) throws IOException {
    return new Shard(
        ShardDirectory.open(
            setup,
            new ShardDirectory.Machine(
                disk, HeadChunkFiles.FILE_BYTES, Runnable::run, Pace.UNBOUNDED)));
  }
}
