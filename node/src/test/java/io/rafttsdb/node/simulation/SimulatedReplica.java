package io.rafttsdb.node.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.Stamp;
import io.rafttsdb.raft.EntryApplier;
import io.rafttsdb.raft.EntryApplier.Result;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardFork;
import io.rafttsdb.storage.ShardOnDisk;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.SnapshotTaker.Schedule;
import io.rafttsdb.storage.api.BlockPolicy;
import io.rafttsdb.storage.api.Seal;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.LongSupplier;

/** One copy of a shard, with its blocks, head chunk files and snapshots in a directory. */
final class SimulatedReplica implements Closeable {

  private static final long BYTES_PER_SECOND = 1L << 50;
  private static final long TERM = 1;

  private final Shard.Options setup;
  private DyingDisk disk = new DyingDisk();
  private Shard storage;
  private EntryApplier applier;

  SimulatedReplica(Path directory, int shards, LongSupplier nanoTime) throws IOException {
    this.setup =
        new Shard.Options(
            Files.createDirectories(directory),
            new UUID(1, 2),
            "simulation",
            () -> Long.MAX_VALUE,
            _ -> false,
            List::of,
            new BlockPolicy(BYTES_PER_SECOND, shards),
            BYTES_PER_SECOND,
            new Schedule(1, Duration.ZERO, Duration.ZERO, 1),
            List.of(),
            Runnable::run,
            nanoTime);
    this.storage = ShardOnDisk.open(setup, disk);
    this.applier = new EntryApplier(storage);
    storage.blocks().replayTo(Shard.NOTHING_PUBLISHED);
  }

  Shard storage() {
    return storage;
  }

  Result apply(long index, LogCommand command) {
    Result result = applier.apply(index, command);
    if (applier.hasDiffered()) {
      throw new AssertionError("a replica reports a difference at entry " + index + ": " + result);
    }
    return result;
  }

  /** Returns whether the stamp was confirmed; {@link #apply} fails if it was contradicted. */
  boolean compare(Stamp stamp) {
    return applier.compare(stamp);
  }

  String stateHash() {
    try (ShardSnapshot snapshot = storage.snapshot()) {
      return HexFormat.of().formatHex(snapshot.stateHash());
    }
  }

  void takeSnapshot() {
    long _ = storage.snapshots().takeLast(TERM, storage.publishedIndex());
  }

  /** The disk until the next restart. */
  DyingDisk disk() {
    return disk;
  }

  /** Writes children into new directories, and returns their state hashes. */
  Map<Integer, String> fork(Seal seal, Map<Integer, Path> targets)
      throws IOException, InterruptedException {
    buildBlocks();
    Map<Integer, String> hashes = new TreeMap<>();
    try (ShardFork fork = storage.fork(seal)) {
      for (Map.Entry<Integer, Path> child : targets.entrySet()) {
        hashes.put(
            child.getKey(),
            fork.write(child.getKey(), setup.id(), child.getValue(), List.of()).stateHash());
        // A start empties the directory of head chunks, and links the snapshot's files again.
        Path scratch = child.getValue().resolve("chunks_head");
        assertThat(disk.unforcedIn(child.getValue()))
            .as("not forced by the fork")
            .allMatch(path -> path.startsWith(scratch));
      }
    }
    return hashes;
  }

  /** Starts again from the newest snapshot; the caller replays the log up to its last entry. */
  void restart(long lastIndex) throws IOException {
    try {
      storage.close();
    } catch (IOException e) {
      if (!disk.hasDied()) {
        throw e;
      }
    }
    disk = new DyingDisk();
    storage = ShardOnDisk.open(setup, disk);
    storage.blocks().replayTo(lastIndex);
    applier = new EntryApplier(storage);
  }

  /** Builds every block that is due, and forgets the parts whose blocks the log has confirmed. */
  void buildBlocks() throws InterruptedException {
    while (storage.blocks().keep()) {
      // the next one
    }
  }

  @Override
  public void close() throws IOException {
    storage.close();
  }
}
