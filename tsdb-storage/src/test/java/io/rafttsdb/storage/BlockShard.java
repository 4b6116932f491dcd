package io.rafttsdb.storage;

import io.rafttsdb.storage.ShardDirectory.Machine;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.BackgroundWork;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.BlockPolicy;
import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.DiskRoom;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.api.RemoteShard;
import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.compat.OldVersions;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.file.StoppingDisk;
import io.rafttsdb.storage.head.ImmutableHead;
import io.rafttsdb.storage.head.chunkfile.HeadChunkFiles;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange.Accepted;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.PacedDisk.Pace;
import io.rafttsdb.storage.shard.part.PartStore;
import io.rafttsdb.storage.snapshot.SnapshotDirectory;
import io.rafttsdb.storage.snapshot.SnapshotManifest;
import io.rafttsdb.storage.snapshot.SnapshotWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A shard with blocks and snapshots, wired as on a node: a test does what the apply thread and the
 * background work do. For one thread.
 */
final class BlockShard implements AutoCloseable {
  static final UUID CLUSTER = new UUID(3, 4);
  private static final List<String> MEMBERS = List.of("node1");
  static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;
  static final long BASE_MS = 1_700_000_000_000L / RANGE_MS * RANGE_MS;

  /** The directory beside a shard's own in which it looks for a replica that was set aside. */
  static final String FORMER = "former";

  final Path directory;
  final ShardDirectory parts;
  final SnapshotDirectory snapshots;
  final PartStore store;

  long roomBytes = Long.MAX_VALUE;

  /** How much of that room only urgent work may use. */
  long reserveBytes;

  /** A snapshot is due after this many times 1,000 bytes of log. */
  double share = 1;

  /** For each download that did not fit, whether it would instead of the old files. */
  final List<Boolean> shortages = new ArrayList<>();

  /** Its clock, which stands unless a test moves it. */
  long nanos;

  private final Shard tsdb;

  private BlockShard(Path directory, Disk disk) throws IOException {
    this(directory, disk, null);
  }

  BlockShard(Path directory, Disk disk, @Nullable ForkedChild forked) throws IOException {
    this.directory = Files.createDirectories(directory);
    Shard.Options setup =
        new Shard.Options(
            directory,
            CLUSTER,
            "test",
            new DiskRoom() {
              @Override
              public long bytes() {
                return roomBytes - reserveBytes;
              }

              @Override
              public long repairBytes() {
                return roomBytes - Math.ceilDiv(reserveBytes, 2);
              }

              @Override
              public long urgentBytes() {
                return roomBytes;
              }

              @Override
              public void noteShortage(boolean fitsInstead) {
                shortages.add(fitsInstead);
              }
            },
            _ -> false,
            List::of,
            new BlockPolicy(Long.MAX_VALUE, 1),
            Long.MAX_VALUE,
            new SnapshotTaker.Schedule(1000, Duration.ofDays(1), Duration.ZERO, 1),
            MEMBERS,
            writing -> {
              Thread _ = Thread.ofPlatform().start(writing);
            },
            () -> nanos,
            () -> share,
            () -> false,
            Optional.of(directory.resolveSibling(FORMER)));
    parts =
        ShardDirectory.open(
            setup,
            new Machine(disk, HeadChunkFiles.FILE_BYTES, Runnable::run, Pace.UNBOUNDED),
            BackgroundWork.ofOneShard(setup.policy(), setup.nanoTime()),
            forked);
    snapshots = parts.snapshots;
    store = parts.store;
    tsdb = new Shard(parts);
    if (tsdb.settings() == null) {
      tsdb.configure(new Settings(RANGE_MS, 0));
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

  /** The index of the last entry. All are of term 1. */
  long applied() {
    return tsdb.publishedIndex();
  }

  /** Pulls the leader's snapshot and installs it. */
  void install(RemoteShard leader, List<RemoteShard> peers)
      throws IOException, InterruptedException {
    tsdb.install(tsdb.pull(leader, peers, 0));
  }

  private void publish() {
    tsdb.publish(applied() + 1);
  }

  void raiseVersionTo(int version) {
    while (tsdb.clusterVersion() < version) {
      boolean _ = tsdb.raiseClusterVersion(tsdb.clusterVersion() + 1);
      publish();
    }
  }

  void setEncoding(BlockEncoding encoding) {
    raiseVersionTo(OldVersions.HISTORY);
    boolean _ = tsdb.configure(Objects.requireNonNull(tsdb.settings()).with(encoding));
    publish();
  }

  BlockEncoding encodingOnDisk(Ulid ulid) {
    try (var lease = store.acquire(ulid).orElseThrow()) {
      return lease.block().encoding();
    }
  }

  private void append(String series, long timestampMs, double value) {
    AppendResult result =
        tsdb.append(
            new SampleBatch.Builder()
                .series(Labels.of("__name__", series))
                .sample(timestampMs, Double.doubleToRawLongBits(value))
                .build());
    if (!result.equals(new AppendResult.Applied(1, 0, 0, List.of()))) {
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
        parts.state.published().parts().stream()
            .filter(each -> each.range().ulid().equals(ulid))
            .findFirst()
            .orElseThrow();
    return parts.builder.build(tsdb.manifest(), part);
  }

  /** A majority has it. */
  void built(Ulid ulid, BlockFacts facts) {
    accepted(tsdb.built(ulid, facts));
    publish();
  }

  void forget(Ulid ulid) {
    parts.state.head().forget(ulid);
    tick();
  }

  /** An entry that changes little. */
  void tick() {
    append("tick" + applied(), tsdb.stats().maxMs(), 0);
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

  /** What a node does once all pieces have entered the manifest. */
  BlockImport.Staged finishImport(BlockImport begun, BlockImport.Staged staged)
      throws IOException, InterruptedException {
    BlockImport.Staged result = begun.isOvertaken(0, staged) ? begun.recount(0, staged) : staged;
    begun.toConfirm(0, result).ifPresent(piece -> apply(shard -> shard.confirmImport(piece)));
    return result;
  }

  /** Applies an entry that must be accepted. */
  void apply(Function<Shard, ManifestChange> entry) {
    accepted(entry.apply(tsdb));
    publish();
  }

  /** Applies an entry, and returns its result. */
  <T> T entry(Function<Shard, T> entry) {
    T result = entry.apply(tsdb);
    publish();
    return result;
  }

  Optional<Refusal> seal(Seal seal) {
    return entry(shard -> shard.applySeal(seal, applied() + 1));
  }

  /** Forks one child into a directory beside this one, and opens it. */
  BlockShard child(Seal seal, int child) throws IOException {
    Path path = directory.resolveSibling(directory.getFileName() + "-" + child);
    try (ShardFork fork = tsdb.fork(seal)) {
      return new BlockShard(path, new LocalDisk(), fork.write(child, CLUSTER, path, MEMBERS));
    }
  }

  BlockFacts buildCompaction(Ulid result) throws IOException, InterruptedException {
    return parts.builder.build(tsdb.manifest(), tsdb.manifest().compaction(result).orElseThrow());
  }

  /** This node's block of a part that was merged elsewhere. */
  void rebuild(Ulid ulid) throws IOException, InterruptedException {
    parts.builder.rebuild(tsdb.manifest().part(ulid).orElseThrow());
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
    try (SnapshotWriter snapshot = held()) {
      return snapshot.writeTo(snapshots);
    }
  }

  String stateHash() {
    try (ShardSnapshot state = tsdb.snapshot()) {
      return HexFormat.of().formatHex(state.stateHash());
    }
  }

  /** Every sample, as a query has them. */
  List<String> samples() {
    return samples("a");
  }

  List<String> samples(String metric) {
    List<String> samples = new ArrayList<>();
    Matcher all = new Matcher(Matcher.Type.EQUAL, "__name__", metric);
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
    try {
      tsdb.close();
    } catch (StoppingDisk.Stopped e) {
      // Everything is closed; the files of full chunks stay, as a dead process leaves them.
    }
  }

  /** The present state, to be written later. */
  SnapshotWriter held() {
    return SnapshotWriter.of(parts.state, store, 1, applied(), MEMBERS);
  }
}
