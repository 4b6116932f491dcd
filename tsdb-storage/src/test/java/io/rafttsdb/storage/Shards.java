package io.rafttsdb.storage;

import io.rafttsdb.storage.file.Disk.DiskFile;
import io.rafttsdb.storage.head.ImageWriter;
import io.rafttsdb.storage.shard.ChunksHead;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.part.Blocks;
import io.rafttsdb.storage.snapshot.SnapshotWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;

/** Shards without a directory of their own, and the files that they are loaded from. */
public final class Shards {

  private Shards() {}

  public static Shard over(Blocks blocks) {
    return new Shard(ShardState.empty(blocks));
  }

  public static Shard empty(ChunksHead chunks) throws IOException {
    return empty(chunks, Blocks.NONE);
  }

  public static Shard empty(ChunksHead chunks, Blocks blocks) throws IOException {
    return new Shard(ShardState.empty(chunks, blocks));
  }

  public static Shard load(Path image) throws IOException {
    return load(image, Blocks.NONE);
  }

  public static Shard load(Path image, Blocks blocks) throws IOException {
    return new Shard(ShardState.load(image, blocks));
  }

  public static Shard load(Path snapshot, ChunksHead chunks) throws IOException {
    return load(snapshot, chunks, Blocks.NONE);
  }

  public static Shard load(Path snapshot, ChunksHead chunks, Blocks blocks) throws IOException {
    return new Shard(ShardState.load(snapshot, chunks, blocks));
  }

  /** Writes an image that has all chunks in itself, and returns the state hash. */
  public static byte[] writeImage(ShardSnapshot snapshot, Path file) throws IOException {
    snapshot.disk.delete(file);
    try (DiskFile image = snapshot.disk.create(file)) {
      return ImageWriter.write(snapshot.head, image, Set.of());
    }
  }

  /** Writes an image beside links to the chunk files, and returns the state hash. */
  public static byte[] writeHead(ShardSnapshot snapshot, Path directory) throws IOException {
    return SnapshotWriter.writeHead(snapshot.head, snapshot.disk, directory);
  }
}
