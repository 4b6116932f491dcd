package io.rafttsdb.bench;

import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.merge.SeriesMerge;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Settings;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.BlockEntry;
import io.rafttsdb.storage.shard.compact.CompactionPlanner;
import io.rafttsdb.storage.shard.compact.CompactionPlanner.BlockRanges;
import io.rafttsdb.storage.shard.compact.CompactionPlanner.CompactionPlan;
import io.rafttsdb.storage.shard.compact.Compactor;
import io.rafttsdb.storage.shard.compact.Compactor.Source;
import io.rafttsdb.storage.shard.compact.PacedDisk.Pace;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * {@code benchmarks/run blocks}: writes the devops series into blocks, compacts them and reads them
 * back, then sends the same samples to Prometheus and compares the block sizes.
 */
final class BlocksBenchmark {

  private static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;
  private static final int STEPS_PER_RANGE = (int) (RANGE_MS / Workload.STEP_MS);

  private static final long MS_PER_HOUR = 3_600_000;

  private final Workload workload;
  private final Path blocks;
  private final Compactor compactor;
  private final long endMs = InstantSource.system().millis() / RANGE_MS * RANGE_MS;
  private long ulids;

  private BlocksBenchmark(Workload workload, Path data) throws IOException {
    this.workload = workload;
    this.blocks = data.resolve("blocks");
    this.compactor = new Compactor(new LocalDisk(), blocks, Pace.UNBOUNDED);
    new LocalDisk().delete(blocks);
    Files.createDirectories(blocks);
  }

  /**
   * Runs the benchmark.
   *
   * @param arguments {@code --series N}, {@code --hours N}, {@code --data DIR}
   */
  public static void main(String[] arguments) throws Exception {
    Arguments given = Arguments.parse(arguments, "--series", "--hours", "--data");
    int series = given.number("--series", 10_000);
    int hours = given.number("--hours", 12);
    if (series < 1 || series % Workload.SAMPLES_PER_REQUEST != 0 || hours < 2 || hours % 2 != 0) {
      throw new IllegalArgumentException(
          "%d series for %d hours, expected a multiple of %d for an even number of hours"
              .formatted(series, hours, Workload.SAMPLES_PER_REQUEST));
    }
    System.out.printf(Locale.ROOT, "%,d series, %d hours%n", series, hours);
    Workload workload =
        new Workload("blocks", series, (int) (hours * MS_PER_HOUR / Workload.STEP_MS));
    Path data = given.path("--data", "data");
    BlocksBenchmark benchmark = new BlocksBenchmark(workload, data);
    benchmark.run();
    benchmark.runPrometheus(data);
  }

  private void run() throws IOException, InterruptedException {
    long startMs = workload.startMs(Instant.ofEpochMilli(endMs));
    List<BlockMeta> metas = writeBlocks(startMs);
    BlockFigures written = BlockFigures.of(paths(metas));
    readBlocks("read", metas);
    metas = compact(metas);
    BlockFigures compacted = BlockFigures.of(paths(metas));
    readBlocks("read, compacted", metas);
    mergeOverlap(startMs);
    System.out.println(written.line("raft-tsdb, blocks of 2 h"));
    System.out.println(compacted.line("raft-tsdb, compacted"));
  }

  /**
   * Remote-writes the samples to Prometheus, if it is installed, and measures the blocks of its
   * snapshot.
   */
  private void runPrometheus(Path data) throws IOException, InterruptedException {
    Contender prometheus = new Contender.Prometheus();
    if (!prometheus.takesPart()) {
      return;
    }
    try (RunningContender running = RunningContender.start(prometheus, data)) {
      IngestRun.write(workload, running.url(), InstantSource.fixed(Instant.ofEpochMilli(endMs)));
      URI snapshot = running.url().resolve("/api/v1/admin/tsdb/snapshot");
      HttpRequest request = HttpRequest.newBuilder(snapshot).POST(BodyPublishers.noBody()).build();
      HttpResponse<String> response =
          HttpClient.newHttpClient().send(request, BodyHandlers.ofString());
      if (response.statusCode() != 200) {
        throw new IOException("snapshot: " + response.statusCode() + " " + response.body());
      }
      try (Stream<Path> files = Files.walk(running.data().resolve("data/snapshots"), 2)) {
        List<Path> found =
            files.filter(file -> Ulid.isUlid(String.valueOf(file.getFileName()))).toList();
        System.out.println(BlockFigures.of(found).line("prometheus, its snapshot"));
      }
    }
  }

  private BlockMeta build(WindowOfChunks window, long fromMs)
      throws IOException, InterruptedException {
    return compactor.build(nextUlid(), window, fromMs, fromMs + RANGE_MS, List.of()).orElseThrow();
  }

  private Ulid nextUlid() {
    ulids++;
    return new Ulid(ulids, 0);
  }

  private List<Path> paths(List<BlockMeta> metas) {
    return metas.stream().map(meta -> blocks.resolve(meta.ulid().toString())).toList();
  }

  /** The values of all series, in order. Prometheus is sent the same values. */
  private List<DevopsSeries.Values> values() {
    List<DevopsSeries.Values> groups = new ArrayList<>();
    for (int first = 0; first < workload.series(); first += Workload.SAMPLES_PER_REQUEST) {
      groups.add(new DevopsSeries.Values(first, Workload.SAMPLES_PER_REQUEST));
    }
    return groups;
  }

  private static void append(
      WindowOfChunks window, List<DevopsSeries.Values> groups, long timestampMs) {
    int number = 0;
    for (DevopsSeries.Values group : groups) {
      for (int i = 0; i < group.count(); i++) {
        window.append(number++, timestampMs, group.next(i));
      }
    }
  }

  private List<BlockMeta> writeBlocks(long startMs) throws IOException, InterruptedException {
    Timing timing = new Timing("write");
    WindowOfChunks window = new WindowOfChunks(workload.series(), RANGE_MS);
    List<DevopsSeries.Values> groups = values();
    List<BlockMeta> metas = new ArrayList<>();
    for (long fromMs = startMs; fromMs < endMs; fromMs += RANGE_MS) {
      window.clear();
      for (int step = 0; step < STEPS_PER_RANGE; step++) {
        append(window, groups, fromMs + step * Workload.STEP_MS);
      }
      timing.start();
      BlockMeta meta = build(window, fromMs);
      timing.stop(meta.stats().samples(), BlockFigures.of(paths(List.of(meta))).bytes());
      metas.add(meta);
    }
    timing.print();
    return metas;
  }

  /** Compacts until the planner finds nothing more. The newest block is left alone. */
  private List<BlockMeta> compact(List<BlockMeta> metas) throws IOException, InterruptedException {
    Timing timing = new Timing("compact");
    List<BlockMeta> present = new ArrayList<>(metas);
    BlockRanges ranges =
        BlockRanges.of(RANGE_MS, Settings.RANGE_FACTOR_DEFAULT, Settings.UNLIMITED);
    while (true) {
      Optional<CompactionPlan> plan =
          CompactionPlanner.plan(present.stream().map(BlocksBenchmark::entry).toList(), ranges);
      if (plan.isEmpty()) {
        break;
      }
      List<BlockMeta> sources =
          present.stream().filter(meta -> plan.get().sources().contains(meta.ulid())).toList();
      BlockMeta merged = compact(timing, sources);
      present.set(present.indexOf(sources.getFirst()), merged);
      present.removeAll(sources);
    }
    timing.print();
    return present;
  }

  private static BlockEntry entry(BlockMeta meta) {
    return new BlockEntry(
        meta.ulid(),
        meta.minMs(),
        meta.endMs(),
        meta.compaction().level(),
        meta.stats().series(),
        meta.stats().tombstones(),
        0,
        false);
  }

  private BlockMeta compact(Timing timing, List<BlockMeta> metas)
      throws IOException, InterruptedException {
    List<Block> opened = new ArrayList<>();
    List<Lease> leases = new ArrayList<>();
    try {
      List<Source> sources = new ArrayList<>();
      for (Path path : paths(metas)) {
        Block block = Block.open(path);
        opened.add(block);
        leases.add(block.acquire());
        sources.add(new Source(block.meta(), block));
      }
      timing.start();
      BlockMeta merged = compactor.compact(nextUlid(), sources).orElseThrow();
      timing.stop(merged.stats().samples(), BlockFigures.of(paths(metas)).bytes());
      return merged;
    } finally {
      leases.forEach(Lease::close);
      opened.forEach(Block::close);
    }
  }

  /** The hard case: two blocks of which every chunk overlaps one of the other. */
  private void mergeOverlap(long startMs) throws IOException, InterruptedException {
    List<DevopsSeries.Values> groups = values();
    WindowOfChunks even = new WindowOfChunks(workload.series(), RANGE_MS);
    WindowOfChunks odd = new WindowOfChunks(workload.series(), RANGE_MS);
    for (int step = 0; step < STEPS_PER_RANGE; step++) {
      append(step % 2 == 0 ? even : odd, groups, startMs + step * Workload.STEP_MS);
    }
    List<BlockMeta> metas = List.of(build(even, startMs), build(odd, startMs));
    Timing timing = new Timing("compact, all overlapping");
    compact(timing, metas);
    timing.print();
  }

  private void readBlocks(String name, List<BlockMeta> metas) throws IOException {
    Timing timing = new Timing(name);
    long checksum = 0;
    for (Path path : paths(metas)) {
      try (Block block = Block.open(path);
          Lease lease = block.acquire()) {
        timing.start();
        for (Iterator<ChunkSeries> all = lease.block().series(); all.hasNext(); ) {
          SampleCursor samples =
              SeriesMerge.cursor(List.of(all.next()), Long.MIN_VALUE, Long.MAX_VALUE);
          while (samples.next()) {
            checksum += samples.timestampMs() ^ samples.valueBits();
          }
        }
        timing.stop(block.meta().stats().samples(), BlockFigures.of(List.of(path)).bytes());
      }
    }
    timing.print();
    if (checksum == 0) {
      throw new IllegalStateException("nothing was read");
    }
  }

  /** Accumulates the time, samples and bytes of one phase. */
  private static final class Timing {
    private final String name;
    private long startedNs;
    private long tookNs;
    private long samples;
    private long bytes;

    Timing(String name) {
      this.name = name;
    }

    void start() {
      startedNs = System.nanoTime();
    }

    void stop(long moreSamples, long moreBytes) {
      tookNs += System.nanoTime() - startedNs;
      samples += moreSamples;
      bytes += moreBytes;
    }

    void print() {
      double seconds = tookNs / 1e9;
      System.out.printf(
          Locale.ROOT,
          "%-26s %8.2f s  %,14.0f samples/s  %7.1f MB/s%n",
          name,
          seconds,
          samples / seconds,
          bytes / 1e6 / seconds);
    }
  }

  /** The size of some blocks on disk. */
  record BlockFigures(int blocks, long samples, long chunkBytes, long indexBytes) {

    /** Measures block directories written by raft-tsdb or Prometheus. */
    static BlockFigures of(List<Path> directories) throws IOException {
      long samples = 0;
      long chunkBytes = 0;
      long indexBytes = 0;
      for (Path directory : directories) {
        try (Block block = Block.open(directory)) {
          samples += block.meta().stats().samples();
        }
        indexBytes += Files.size(directory.resolve("index"));
        try (Stream<Path> segments = Files.list(directory.resolve("chunks"))) {
          for (Path segment : segments.toList()) {
            chunkBytes += Files.size(segment);
          }
        }
      }
      return new BlockFigures(directories.size(), samples, chunkBytes, indexBytes);
    }

    long bytes() {
      return chunkBytes + indexBytes;
    }

    String line(String name) {
      return String.format(
          Locale.ROOT,
          "%-32s %3d blocks %,12d samples  chunks %.3f  index %.3f  together %.3f bytes/sample",
          name,
          blocks,
          samples,
          (double) chunkBytes / samples,
          (double) indexBytes / samples,
          (double) bytes() / samples);
    }
  }
}
