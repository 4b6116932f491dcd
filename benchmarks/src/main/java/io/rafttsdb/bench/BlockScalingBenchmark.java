package io.rafttsdb.bench;

import io.rafttsdb.storage.ConversionTarget;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * {@code benchmarks/run block-scaling}: what ten times the series cost merging, verifying and
 * deleting, in one small heap. Each series has one sample and two label values of its own, one of
 * them in no order, so nearly all of the work is on the index.
 */
final class BlockScalingBenchmark {

  private static final int RATIO_MAX = 13;
  private static final int SERIES_PER_RANGE = 10_000;

  /** The Head frees the series that were cut off in small steps, one with each entry. */
  private static final int ENTRIES_PER_RANGE = 500;

  private static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;
  private static final Settings SETTINGS =
      new Settings(
          RANGE_MS, 0, Settings.UNLIMITED, Settings.UNLIMITED, Settings.RANGE_FACTOR_DEFAULT);

  private final BenchShard shard;
  private final Shard tsdb;

  private BlockScalingBenchmark(BenchShard shard) {
    this.shard = shard;
    this.tsdb = shard.tsdb();
  }

  /**
   * Runs the benchmark, and fails if a ratio is above the limit.
   *
   * @param arguments {@code --series N}, {@code --data DIR}
   */
  public static void main(String[] arguments) throws Exception {
    Arguments given = Arguments.parse(arguments, "--series", "--data");
    int series = given.number("--series", 1_000_000);
    if (series < 1 || series % (20 * SERIES_PER_RANGE) != 0) {
      throw new IllegalArgumentException(
          series + " series, expected a multiple of " + 20 * SERIES_PER_RANGE);
    }
    Path data = given.path("--data", "data").resolve("block-scaling");
    // The smaller size comes last, so that its code is at least as well compiled.
    var _ = measure(data, series / 10);
    Map<String, Double> large = measure(data, series);
    Map<String, Double> small = measure(data, series / 10);
    long heapMib = Runtime.getRuntime().maxMemory() >> 20;
    System.out.printf(
        Locale.ROOT,
        "CPU seconds for %,d and %,d series, in %d MiB%n",
        series / 10,
        series,
        heapMib);
    double worst = 0;
    for (Map.Entry<String, Double> work : small.entrySet()) {
      double seconds = Objects.requireNonNull(large.get(work.getKey()));
      double ratio = seconds / work.getValue();
      System.out.printf(
          Locale.ROOT,
          "%-8s %7.2f %7.2f %6.1f times%n",
          work.getKey(),
          work.getValue(),
          seconds,
          ratio);
      worst = Math.max(worst, ratio);
    }
    if (worst > RATIO_MAX) {
      throw new IllegalStateException("a ratio is above " + RATIO_MAX);
    }
  }

  private static Map<String, Double> measure(Path data, int series) throws Exception {
    try (BenchShard shard = new BenchShard(data, SETTINGS)) {
      return new BlockScalingBenchmark(shard).run(series, data.resolve("converted"));
    }
  }

  private Map<String, Double> run(int series, Path converted) throws Exception {
    writeHalves(series);
    Map<String, Double> seconds = new LinkedHashMap<>();
    seconds.put("merge", cpuSeconds(() -> compact(blocks())));
    requireOneBlockOf(series);
    Path block = shard.pathOf(blocks().getFirst());
    try (ConversionTarget target = ShardFiles.convertInto(converted, BlockEncoding.DENSE)) {
      seconds.put("convert", cpuSeconds(() -> target.add(block, _ -> {})));
      // A scrub would only hash. This hashes the source, and fully verifies and opens the result.
      seconds.put("verify", cpuSeconds(() -> target.add(block, _ -> {})));
    }
    seconds.put("delete", cpuSeconds(this::deleteHalf));
    requireOneBlockOf(series / 2);
    return seconds;
  }

  private void writeHalves(int series) throws IOException, InterruptedException {
    for (int version = 1; version <= ClusterVersions.KNOWN; version++) {
      tsdb.raiseClusterVersion(version);
    }
    int ranges = series / SERIES_PER_RANGE;
    for (int range = 0; range < ranges + 2; range++) {
      SampleBatch.Builder batch = new SampleBatch.Builder();
      // The last two ranges only make the others due for a cut.
      for (int i = 0; i < (range < ranges ? SERIES_PER_RANGE : 1); i++) {
        batch.series(labels(range * SERIES_PER_RANGE + i)).sample(range * RANGE_MS + i, 0);
      }
      tsdb.append(batch.build());
      publish();
      if (shard.cut()) {
        long _ = shard.build();
      }
      for (int entry = 0; entry < ENTRIES_PER_RANGE; entry++) {
        publish();
      }
    }
    List<Ulid> blocks = blocks();
    compact(blocks.subList(0, ranges / 2));
    compact(blocks.subList(ranges / 2, ranges));
  }

  private static Labels labels(int n) {
    String pod = "run-" + (1_000_000_000 + n);
    String uid = Long.toHexString(n * 0x9e3779b97f4a7c15L);
    return Labels.of(Labels.METRIC_NAME, "job_" + n % 2, "pod", pod, "uid", uid);
  }

  /** The entry, the leader's count of its tombstones, and the rewrite. */
  private void deleteHalf() throws IOException, InterruptedException {
    Matcher half = new Matcher(Matcher.Type.EQUAL, Labels.METRIC_NAME, "job_0");
    tsdb.delete(List.of(half), 0, Long.MAX_VALUE);
    publish();
    var _ = tsdb.blocks().dueCompaction(SETTINGS, Set.of(), 0, Long.MAX_VALUE);
    compact(blocks());
  }

  private void compact(List<Ulid> sources) throws IOException, InterruptedException {
    tsdb.compact(new Ulid(0, tsdb.publishedIndex() + 1), sources);
    publish();
    long _ = shard.build();
  }

  private void publish() {
    tsdb.publish(tsdb.publishedIndex() + 1);
  }

  private List<Ulid> blocks() {
    return tsdb.manifest().parts().stream().map(ManifestPart::ulid).toList();
  }

  private void requireOneBlockOf(long series) {
    List<ManifestPart> parts = tsdb.manifest().parts();
    if (parts.size() != 1 || Objects.requireNonNull(parts.getFirst().facts()).series() != series) {
      throw new IllegalStateException("expected one block of " + series + " series, got " + parts);
    }
  }

  private interface Work {
    void run() throws Exception;
  }

  /** Of the whole process, so that collecting garbage counts. */
  private static double cpuSeconds(Work work) throws Exception {
    long startNanos = cpuNanos();
    work.run();
    return (cpuNanos() - startNanos) / 1e9;
  }

  private static long cpuNanos() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
  }
}
