package io.rafttsdb.bench;

import java.io.IOException;
import java.net.URI;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * What many nodes and shards cost at rest, and how many entries and messages their writes make:
 * {@code benchmarks/run large}.
 */
final class LargeClusterBenchmark {

  private static final int FOUNDERS_MAX = 9;
  private static final int RAMP_MINUTES = 1;
  private static final int REST_SECONDS = 30;

  /**
   * Many JVMs on few cores would stay in slow, profiling code while their optimizing compilers
   * compete. The cluster would fall behind, and the counts would be those of retries.
   */
  private static final String QUICK_COMPILER_ONLY = "-XX:TieredStopAtLevel=1";

  private final LocalNodes nodes;
  private final int size;

  private LargeClusterBenchmark(LocalNodes nodes, int size) {
    this.nodes = nodes;
    this.size = size;
  }

  public static void main(String[] arguments) throws Exception {
    Arguments given =
        Arguments.parse(
            arguments, "--nodes", "--shards", "--rate", "--samples", "--minutes", "--data");
    int size = given.number("--nodes", 12);
    int shards = given.number("--shards", 24);
    try (LocalNodes nodes = new LocalNodes(given.path("--data", "data").resolve("large"), shards)) {
      System.out.println("starting " + size + " nodes with " + shards + " shards");
      nodes.useJavaOptions(QUICK_COMPILER_ONLY);
      nodes.found(Math.min(size, FOUNDERS_MAX));
      nodes.startSpares(Math.max(0, size - FOUNDERS_MAX));
      nodes.addSpares();
      LargeClusterBenchmark benchmark = new LargeClusterBenchmark(nodes, size);
      int rate = given.number("--rate", 4);
      benchmark.write(
          new PacedRun.Load(
              rate,
              given.number("--samples", 2_000),
              size * rate,
              given.number("--minutes", 4),
              PacedRun.INTERVAL_SECONDS,
              RAMP_MINUTES),
          shards);
      benchmark.rest();
    }
  }

  private void write(PacedRun.Load load, int shards)
      throws IOException, InterruptedException, ExecutionException {
    List<URI> urls = IntStream.range(0, size).mapToObj(nodes::url).toList();
    PacedRun run = new PacedRun(connection -> List.of(urls.get(connection % size)), load);
    WriteCounts before = WriteCounts.of(urls);
    long startNanos = System.nanoTime();
    run.start(startNanos, InstantSource.system().millis());
    for (int minute = 1; minute <= load.minutes(); minute++) {
      TimeUnit.NANOSECONDS.sleep(startNanos + TimeUnit.MINUTES.toNanos(minute) - System.nanoTime());
      run.check();
      WriteCounts now = WriteCounts.of(urls);
      System.out.println("minute " + minute + ": " + now.since(before, 60, shards, load.rate()));
      before = now;
    }
    run.awaitEnd();
    System.out.printf(
        Locale.ROOT,
        "%d retries; p50 in the last minute %.0f ms; the fullest node has %,.0f series%n",
        run.retries(),
        IngestRun.percentileMs(run.latencies(load.minutes()), 0.5),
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
