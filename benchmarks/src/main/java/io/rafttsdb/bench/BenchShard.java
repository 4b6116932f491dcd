package io.rafttsdb.bench;

import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.storage.BlockImport;
import io.rafttsdb.storage.BlockImport.Staged;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.SnapshotTaker.Schedule;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.BlockPolicy;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.model.Ulid;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;

/**
 * A shard in a directory, with unlimited rates and no peers. The calling thread is its leader, its
 * apply thread and its background. Closing deletes the directory.
 */
final class BenchShard implements Closeable {

  private final Path directory;
  private final Settings settings;
  private final Shard tsdb;

  /** Deletes what the directory had before. */
  BenchShard(Path directory, Settings settings) throws IOException {
    DurableFiles.delete(directory);
    this.directory = Files.createDirectories(directory);
    this.settings = settings;
    this.tsdb = open(directory);
    tsdb.blocks().replayTo(Shard.NOTHING_PUBLISHED);
    tsdb.configure(settings);
  }

  /** Opens a shard as a starting node does, from its newest snapshot. */
  static Shard open(Path directory) throws IOException {
    return Shard.open(
        new Shard.Options(
            directory,
            new UUID(0, 0),
            "bench",
            () -> Long.MAX_VALUE,
            _ -> false,
            List::of,
            new BlockPolicy(Long.MAX_VALUE, 1),
            Long.MAX_VALUE,
            new Schedule(Long.MAX_VALUE, Duration.ofDays(1), Duration.ZERO, 1),
            List.of(),
            Runnable::run,
            System::nanoTime));
  }

  Shard tsdb() {
    return tsdb;
  }

  Path pathOf(Ulid block) {
    return directory.resolve("blocks").resolve(block.toString());
  }

  /** Cuts off a block range if the Head reaches half a range beyond it; false if it does not. */
  boolean cut() {
    OptionalLong due = tsdb.blocks().dueCut(settings, /* isEarly= */ true);
    due.ifPresent(upToMs -> {
      tsdb.cut(upToMs, new Ulid(upToMs, 0));
      publish();
    });
    return due.isPresent();
  }

  /** Orders the compaction that is due, and returns its sources; perhaps none. */
  List<Ulid> compact() {
    List<Ulid> sources =
        tsdb.blocks()
            .dueCompaction(settings, Set.of(), 0, Long.MAX_VALUE)
            .map(due -> due.sources())
            .orElse(List.of());
    if (!sources.isEmpty()) {
      tsdb.compact(nextName(), sources);
      publish();
    }
    return sources;
  }

  /**
   * Builds the block of a cut or a compaction, puts it into the manifest, and frees what it
   * replaces. Returns the nanoseconds for writing, verifying and opening it.
   */
  long build() throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    keep();
    long tookNanos = System.nanoTime() - startNanos;
    tsdb.blocks().pendingFacts().forEach(tsdb::built);
    publish();
    keep(); // an immutable head leaves the memory with the next entry
    publish();
    tsdb.blocks().sweep();
    return tookNanos;
  }

  private void keep() throws IOException, InterruptedException {
    while (tsdb.blocks().keep()) {
      if (tsdb.blocks().stats().failed() > 0) {
        throw new IOException("a block could not be built in " + directory + "; see the log");
      }
    }
  }

  /** Imports the Head of a shard without blocks as one block, which may overlap others. */
  void importHeadOf(Shard source) throws IOException, InterruptedException {
    Ulid name = nextName();
    Path exported = Files.createDirectories(directory.resolve("exported"));
    try (ShardSnapshot snapshot = source.snapshot()) {
      snapshot.writeBlocks(exported, name);
    }
    try (BlockImport foreign =
        ShardFiles.beginImport(
            exported.resolve(name.toString()), BlockLabels.NONE, List.of(tsdb.files()))) {
      SplittableRandom random = new SplittableRandom(name.low());
      Staged staged = foreign.stage(0, () -> new Ulid(random.nextLong() >>> 1, random.nextLong()));
      for (BackupBlock block : staged.pieces()) {
        tsdb.importBlock(block.ulid(), block.minMs(), block.endMs(), block.facts());
        publish();
      }
    }
  }

  private Ulid nextName() {
    return new Ulid(0, tsdb.publishedIndex() + 1);
  }

  private void publish() {
    tsdb.publish(tsdb.publishedIndex() + 1);
  }

  @Override
  public void close() throws IOException {
    tsdb.close();
    DurableFiles.delete(directory);
  }
}
