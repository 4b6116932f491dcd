package io.rafttsdb.raft;

import io.rafttsdb.storage.ChunksHead;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.TsdbSnapshot;
import io.rafttsdb.storage.block.BlockDirectory;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.head.ImmutableHead;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange.Accepted;
import io.rafttsdb.storage.model.AppendResult;
import io.rafttsdb.storage.model.CutResult;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.Settings;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.LoadedSnapshot;
import io.rafttsdb.storage.shard.ShardSnapshot;
import io.rafttsdb.storage.shard.compact.Compactor;
import io.rafttsdb.storage.shard.compact.PacedDisk.Pace;
import io.rafttsdb.storage.shard.part.PartBuilder;
import io.rafttsdb.storage.shard.part.PartStore;
import io.rafttsdb.storage.snapshot.SnapshotDirectory;
import io.rafttsdb.storage.snapshot.SnapshotManifest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The engine of a shard with blocks and snapshots, without Raft: a test does what the apply thread
 * and the builders do. For one thread.
 */
final class BlockShard implements AutoCloseable {
  static final UUID CLUSTER = new UUID(3, 4);
  static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;
  private static final long BASE_MS = TestCluster.START_MS / RANGE_MS * RANGE_MS;

  final Path directory;
  final SnapshotDirectory snapshots;
  final PartStore store;
  final ChunksHead chunks;

  private final PartBuilder builder;
  private final Shard tsdb;
  private long index;

  private BlockShard(Path directory, Disk disk) throws IOException {
    this.directory = directory;
    Files.createDirectories(directory.resolve("blocks"));
    snapshots = SnapshotDirectory.open(directory.resolve("snapshots"), CLUSTER, disk, _ -> false);
    store =
        PartStore.open(
            new BlockDirectory(directory.resolve("blocks"), disk), Runnable::run, refused -> {});

    builder =
        new PartBuilder(
            store,
            new Compactor(StoppingDisk.never(), directory.resolve("blocks"), Pace.UNBOUNDED),
            bytes -> {});
    chunks = new ChunksHead(directory.resolve("chunks_head"), Runnable::run);
    LoadedSnapshot state = LoadedSnapshot.newest(snapshots, store, chunks);
    tsdb = state.shard();
    index = state.index();
    if (tsdb.settings() == null) {
      tsdb.configure(TestCluster.SETTINGS);
      publish();
    }
  }

  /** Opens a shard as a start does: with the newest snapshot, or empty. */
  static BlockShard open(Path directory) throws IOException {
    return new BlockShard(directory, StoppingDisk.never());
  }

  static BlockShard open(Path directory, Disk disk) throws IOException {
    return new BlockShard(directory, disk);
  }

  Shard tsdb() {
    return tsdb;
  }

  TermIndex applied() {
    return TermIndex.valueOf(1, index);
  }

  void replaceBy(LoadedSnapshot state) throws IOException {
    tsdb.install(state.shard());
    index = state.index();
  }

  private void publish() {
    index++;
    tsdb.publish(index);
  }

  private void append(String series, long timestampMs, double value) {
    AppendResult result =
        tsdb.append(
            new SampleBatch.Builder()
                .series(Labels.of("__name__", series))
                .sample(timestampMs, Double.doubleToRawLongBits(value))
                .build());
    if (!result.equals(new AppendResult.Judged(1, 0, 0, List.of()))) {
      throw new AssertionError(result);
    }
    publish();
  }

  /** Fills a block range, of which there may be one only, and cuts it off. */
  Ulid cutOff(int range) {
    long fromMs = BASE_MS + range * RANGE_MS;
    for (int i = 0; i < 10; i++) {
      append("a", fromMs + i * RANGE_MS / 10, range + i / 10.0);
    }
    append("clock", fromMs + RANGE_MS + RANGE_MS / 2, 0);
    Ulid ulid = ulid(range);
    if (!(tsdb.cut(fromMs + RANGE_MS, ulid) instanceof CutResult.Done)) {
      throw new AssertionError("cut " + range);
    }
    publish();
    return ulid;
  }

  static Ulid ulid(int number) {
    return new Ulid(7, number);
  }

  /** This node's block of an immutable head. */
  BlockFacts build(Ulid ulid) throws IOException, InterruptedException {
    ImmutableHead part =
        tsdb.immutableHeads().stream()
            .filter(each -> each.range().ulid().equals(ulid))
            .findFirst()
            .orElseThrow();
    return builder.build(part);
  }

  /** A majority has it. */
  void built(Ulid ulid, BlockFacts facts) {
    accepted(tsdb.built(ulid, facts));
    publish();
  }

  void forget(Ulid ulid) {
    tsdb.forget(ulid);
    tick();
  }

  /** An entry that changes little. */
  void tick() {
    append("tick" + index, tsdb.stats().maxMs(), 0);
  }

  /** A part whose block is built here and everywhere, and nothing is in memory any more. */
  Ulid block(int range) throws IOException, InterruptedException {
    Ulid ulid = cutOff(range);
    built(ulid, build(ulid));
    forget(ulid);
    return ulid;
  }

  void orderCompaction(Ulid result, List<Ulid> sources) {
    accepted(tsdb.compact(result, sources));
    publish();
  }

  BlockFacts buildCompaction(Ulid result) throws IOException, InterruptedException {
    return builder.build(tsdb.manifest(), tsdb.manifest().compaction(result).orElseThrow());
  }

  /** This node's block of a part that was merged elsewhere. */
  void rebuild(Ulid ulid) throws IOException, InterruptedException {
    builder.rebuild(tsdb.manifest().part(ulid).orElseThrow());
  }

  void drop(Ulid ulid) {
    accepted(tsdb.drop(List.of(ulid)));
    publish();
  }

  private static void accepted(Object change) {
    if (!(change instanceof Accepted)) {
      throw new AssertionError(change);
    }
  }

  /** Takes a snapshot of the present state, with all full chunks beside the image. */
  SnapshotManifest snapshot() throws IOException {
    int _ = tsdb.flushChunks();
    try (ShardSnapshot snapshot = held()) {
      return snapshot.writeTo(snapshots);
    }
  }

  String stateHash() {
    try (TsdbSnapshot state = tsdb.snapshot()) {
      return HexFormat.of().formatHex(state.stateHash());
    }
  }

  /** Every sample, as a query has them. */
  List<String> samples() {
    return samples(tsdb);
  }

  private static List<String> samples(Shard tsdb) {
    List<String> samples = new ArrayList<>();
    Matcher all = new Matcher(Matcher.Type.EQUAL, "__name__", "a");
    Selection selection = new Selection(List.of(all), Long.MIN_VALUE, Long.MAX_VALUE);
    try (SelectedSeries selected = tsdb.select(List.of(selection), 10)) {
      for (SeriesView series : selected.series().getFirst()) {
        for (SampleCursor cursor = series.samples(); cursor.next(); ) {
          samples.add(
              cursor.timestampMs() - BASE_MS + " " + Double.longBitsToDouble(cursor.valueBits()));
        }
      }
    }
    return samples;
  }

  @Override
  public void close() throws IOException {
    tsdb.close();
    store.close();
  }

  /** The present state, to be written later. */
  ShardSnapshot held() {
    return ShardSnapshot.of(
        tsdb, store, applied().getTerm(), applied().getIndex(), List.of("node1"));
  }
}
