package io.rafttsdb.bench;

import static io.rafttsdb.bench.Workload.SAMPLES_PER_REQUEST;

import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.Ulid;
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
import java.util.List;
import java.util.Locale;
import java.util.function.IntToDoubleFunction;
import java.util.stream.Stream;

/**
 * {@code benchmarks/run blocks}: writes the devops series into blocks, compacts them and reads them
 * back, then sends the same samples to Prometheus and compares the block sizes.
 */
final class BlocksBenchmark {

  private static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;
  private static final int STEPS_PER_RANGE = (int) (RANGE_MS / Workload.STEP_MS);
  private static final long MS_PER_HOUR = 3_600_000;

  /** Without a retention, which would limit the length of a block. */
  private static final Settings SETTINGS =
      new Settings(
          RANGE_MS, 0, Settings.UNLIMITED, Settings.UNLIMITED, Settings.RANGE_FACTOR_DEFAULT);

  private final Workload workload;
  private final Path data;
  private final long endMs = InstantSource.system().millis() / RANGE_MS * RANGE_MS;
  private final long startMs;

  private BlocksBenchmark(Workload workload, Path data) {
    this.workload = workload;
    this.data = data;
    this.startMs = workload.startMs(Instant.ofEpochMilli(endMs));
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
    if (series < 1 || series % SAMPLES_PER_REQUEST != 0 || hours < 2 || hours % 2 != 0) {
      throw new IllegalArgumentException(
          "%d series for %d hours, expected a multiple of %d for an even number of hours"
              .formatted(series, hours, SAMPLES_PER_REQUEST));
    }
    System.out.printf(Locale.ROOT, "%,d series, %d hours%n", series, hours);
    Workload workload =
        new Workload("blocks", series, (int) (hours * MS_PER_HOUR / Workload.STEP_MS));
    BlocksBenchmark benchmark = new BlocksBenchmark(workload, given.path("--data", "data"));
    benchmark.run();
    benchmark.runPrometheus();
  }

  private void run() throws IOException, InterruptedException {
    try (BenchShard shard = new BenchShard(data.resolve("blocks"), SETTINGS)) {
      write(shard);
      BlockFigures written = BlockFigures.of(shard);
      read("read", shard);
      compact("compact", shard);
      read("read, compacted", shard);
      compactOverlapping();
      System.out.println(written.sizes("raft-tsdb, blocks of 2 h"));
      System.out.println(BlockFigures.of(shard).sizes("raft-tsdb, compacted"));
    }
  }

  /**
   * Remote-writes the samples to Prometheus, if it is installed, and measures the blocks of its
   * snapshot.
   */
  private void runPrometheus() throws IOException, InterruptedException {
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
        System.out.println(BlockFigures.of(found).sizes("prometheus, its snapshot"));
      }
    }
  }

  /** The next value of each series. Prometheus is sent the same values. */
  private IntToDoubleFunction values() {
    List<DevopsSeries.Values> requests = new ArrayList<>();
    for (int first = 0; first < workload.series(); first += SAMPLES_PER_REQUEST) {
      requests.add(new DevopsSeries.Values(first, SAMPLES_PER_REQUEST));
    }
    return series -> requests.get(series / SAMPLES_PER_REQUEST).next(series % SAMPLES_PER_REQUEST);
  }

  /** Writes half a range beyond the end, which stays in the Head, so that the last range is cut. */
  private void write(BenchShard shard) throws IOException, InterruptedException {
    BenchSeries feed = new BenchSeries(shard.tsdb(), workload.series(), values(), startMs);
    long nanos = 0;
    for (int step = 0; step <= workload.samplesPerSeries() + STEPS_PER_RANGE / 2; step++) {
      feed.write(step, SAMPLES_PER_REQUEST);
      int _ = shard.tsdb().flushChunks();
      if (shard.cut()) {
        nanos += shard.build();
      }
    }
    System.out.println(BlockFigures.of(shard).rates("write", nanos));
  }

  /** Compacts until nothing more is due. */
  private static void compact(String name, BenchShard shard)
      throws IOException, InterruptedException {
    BlockFigures merged = BlockFigures.NONE;
    long nanos = 0;
    for (List<Ulid> sources = shard.compact(); !sources.isEmpty(); sources = shard.compact()) {
      merged = merged.plus(BlockFigures.of(sources.stream().map(shard::pathOf).toList()));
      nanos += shard.build();
    }
    System.out.println(merged.rates(name, nanos));
  }

  /** The hard case: two blocks of which every chunk overlaps one of the other. */
  private void compactOverlapping() throws IOException, InterruptedException {
    IntToDoubleFunction values = values();
    BenchSeries even = new BenchSeries(BenchSeries.inMemory(), workload.series(), values, startMs);
    BenchSeries odd =
        new BenchSeries(
            BenchSeries.inMemory(), workload.series(), values, startMs + Workload.STEP_MS);
    for (int step = 0; step < STEPS_PER_RANGE; step += 2) {
      even.write(step, SAMPLES_PER_REQUEST);
      odd.write(step, SAMPLES_PER_REQUEST);
    }
    try (BenchShard shard = new BenchShard(data.resolve("overlapping"), SETTINGS)) {
      shard.importHeadOf(even.tsdb());
      shard.importHeadOf(odd.tsdb());
      compact("compact, all overlapping", shard);
    }
  }

  /** Reads all blocks in one query. */
  private void read(String name, BenchShard shard) throws IOException {
    List<Selection> all = List.of(new Selection(List.of(), startMs, endMs - 1));
    long startNanos = System.nanoTime();
    try (SelectedSeries selected = shard.tsdb().select(all, workload.series())) {
      if (BenchSeries.sum(selected) == 0) {
        throw new IllegalStateException("nothing was read");
      }
    }
    long nanos = System.nanoTime() - startNanos;
    System.out.println(BlockFigures.of(shard).rates(name, nanos));
  }

  /** The size of some blocks on disk. */
  private record BlockFigures(int blocks, long samples, long chunkBytes, long indexBytes) {

    static final BlockFigures NONE = new BlockFigures(0, 0, 0, 0);

    static BlockFigures of(BenchShard shard) throws IOException {
      return of(
          shard.tsdb().manifest().parts().stream().map(part -> shard.pathOf(part.ulid())).toList());
    }

    /** Measures block directories written by raft-tsdb or Prometheus. */
    static BlockFigures of(List<Path> directories) throws IOException {
      long samples = 0;
      long chunkBytes = 0;
      long indexBytes = 0;
      for (Path directory : directories) {
        JsonObject meta = JsonObject.parse(Files.readAllBytes(directory.resolve("meta.json")));
        samples += meta.object("stats").number("numSamples");
        indexBytes += Files.size(directory.resolve("index"));
        try (Stream<Path> segments = Files.list(directory.resolve("chunks"))) {
          for (Path segment : segments.toList()) {
            chunkBytes += Files.size(segment);
          }
        }
      }
      return new BlockFigures(directories.size(), samples, chunkBytes, indexBytes);
    }

    BlockFigures plus(BlockFigures more) {
      return new BlockFigures(
          blocks + more.blocks,
          samples + more.samples,
          chunkBytes + more.chunkBytes,
          indexBytes + more.indexBytes);
    }

    long bytes() {
      return chunkBytes + indexBytes;
    }

    /** How fast some work went through these blocks. */
    String rates(String name, long nanos) {
      double seconds = nanos / 1e9;
      return String.format(
          Locale.ROOT,
          "%-26s %8.2f s  %,14.0f samples/s  %7.1f MB/s",
          name,
          seconds,
          samples / seconds,
          bytes() / 1e6 / seconds);
    }

    String sizes(String name) {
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
