package io.rafttsdb.node;

import io.rafttsdb.storage.file.Disk.DiskFile;
import io.rafttsdb.storage.head.HeadSnapshot;
import io.rafttsdb.storage.head.ImageWriter;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.part.Blocks;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;

/** Snapshots of shards that have no directory. */
public final class HeadImages {

  private HeadImages() {}

  /** Writes the image of a state into a new file, and loads another state from it. */
  public static ShardState reloaded(ShardState state, Path file, Blocks blocks) throws IOException {
    try (HeadSnapshot head = state.head().snapshot();
        DiskFile image = state.disk().create(file)) {
      byte[] _ = ImageWriter.write(head, image, Set.of());
    }
    return ShardState.load(file, blocks);
  }
}
