package io.rafttsdb.storage;

import io.rafttsdb.storage.block.BlockDirectory;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.shard.part.PartStore;
import java.io.IOException;
import java.nio.file.Path;

/** A store that does its work on the caller's thread, and in which no block may be refused. */
final class StrictStore {

  private StrictStore() {}

  static PartStore open(Path blocks) throws IOException {
    return PartStore.open(
        new BlockDirectory(blocks, new LocalDisk()),
        Runnable::run,
        refused -> {
          throw new AssertionError(refused.toString(), refused.reason());
        });
  }
}
