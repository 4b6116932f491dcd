package io.rafttsdb.bench;

import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** What many nodes and shards cost at rest and per sample: {@code benchmarks/run large}. */
final class LargeClusterBenchmark {

  private static final int FOUNDERS_MAX = 9;
  private static final int REST_SECONDS = 30;

  private final LocalNodes nodes;
  private final int size;
  private double warmCpuSeconds;

  private LargeClusterBenchmark(LocalNodes nodes, int size) {
    this.nodes = nodes;
    this.size = size;
  }

  public static void main(String[] arguments) throws Exception {
    Arguments given =
        Arguments.parse(arguments, "--nodes", "--shards", "--series", "--samples", "--data");
    int size = given.number("--nodes", 12);
    int shards = given.number("--shards", 24);
    try (LocalNodes nodes = new LocalNodes(given.path("--data", "data").resolve("large"), shards)) {
      System.out.println("starting " + size + " nodes with " + shards + " shards");
      nodes.found(Math.min(size, FOUNDERS_MAX));
      nodes.startSpares(Math.max(0, size - FOUNDERS_MAX));
      nodes.addSpares();
      LargeClusterBenchmark benchmark = new LargeClusterBenchmark(nodes, size);
      benchmark.write(
          new Workload("large", given.number("--series", 100_000), given.number("--samples", 60)));
      benchmark.rest();
    }
  }

  private void write(Workload workload) throws IOException, InterruptedException {
    System.out.printf(Locale.ROOT, "writing %,d samples%n", workload.samples());
    IngestRun.Result result =
        IngestRun.write(
            workload,
            IngestOptions.CONNECTIONS_DEFAULT,
            sender -> List.of(nodes.url(sender % size)),
            InstantSource.system(),
            () -> warmCpuSeconds = nodes.tree().cpuSeconds());
    System.out.printf(
        Locale.ROOT,
        "second half: %,.0f samples a second, %.1f CPU seconds of all nodes for a million; the fullest node has %,.0f series%n",
        workload.warmSamples() / result.warmSeconds(),
        (nodes.tree().cpuSeconds() - warmCpuSeconds) / (workload.warmSamples() / 1e6),
        nodes.highest("raft_tsdb_head_series"));
  }

  private void rest() throws IOException, InterruptedException {
    TimeUnit.SECONDS.sleep(REST_SECONDS); // the compilers finish their queues
    double before = nodes.tree().cpuSeconds();
    TimeUnit.SECONDS.sleep(REST_SECONDS);
    System.out.printf(
        Locale.ROOT,
        "at rest, a node: %.1f %% of a core, %.0f MiB resident, %d threads%n",
        100 * (nodes.tree().cpuSeconds() - before) / REST_SECONDS / size,
        nodes.tree().rssMib() / size,
        nodes.tree().threadCpuSeconds().size() / size);
  }
}
