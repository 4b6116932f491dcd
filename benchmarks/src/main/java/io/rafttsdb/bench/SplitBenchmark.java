package io.rafttsdb.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * How long writes and queries wait while three nodes split their shard: {@code benchmarks/run
 * split}. It fails if a query fails or changes its answer.
 */
final class SplitBenchmark {

  private static final int NODES = 3;
  private static final long PROBE_PAUSE_MS = 200;
  private static final long BLOCK_RANGE_MS = TimeUnit.HOURS.toMillis(2);

  /** Half a chunk, which is what a series has on average. */
  private static final int OPEN_SAMPLES = 60;

  /** In seconds, or the ratios of two systems. */
  private record Cost(double longestWrite, double longestQuery, double cpuPerNode) {
    Cost dividedBy(Cost other) {
      return new Cost(
          longestWrite / other.longestWrite,
          longestQuery / other.longestQuery,
          cpuPerNode / other.cpuPerNode);
    }
  }

  private final RunningContender cluster;
  private final Workload workload;
  private final InstantSource clock = InstantSource.system();
  private final long filledSeconds = clock.instant().getEpochSecond() - 1;
  private volatile boolean isOver;

  private SplitBenchmark(RunningContender cluster, Workload workload) {
    this.cluster = cluster;
    this.workload = workload;
  }

  public static void main(String[] arguments) throws Exception {
    Arguments given =
        Arguments.parse(
            arguments, "--series", "--samples", "--shards", "--rounds", "--systems", "--data");
    Workload workload =
        new Workload("split", given.number("--series", 200_000), given.number("--samples", 130));
    InstantSource end =
        InstantSource.fixed(endOfSamples(workload, InstantSource.system().millis()));
    List<Contender> systems = IngestOptions.contenders(given, "--systems", "raft-tsdb-x3");
    List<Cost> ratios = new ArrayList<>();
    for (int round = 1; round <= given.number("--rounds", 1); round++) {
      System.out.println("round " + round);
      // They take turns at going first, so that a machine that slows down favours neither.
      boolean isReversed = round % 2 == 0;
      List<Cost> costs = new ArrayList<>();
      for (Contender nodes : isReversed ? systems.reversed() : systems) {
        try (RunningContender cluster =
            RunningContender.start(nodes, given.path("--data", "data"))) {
          System.out.printf(Locale.ROOT, "writing %,d samples%n", workload.samples());
          IngestRun.write(workload, cluster.url(), end);
          costs.add(new SplitBenchmark(cluster, workload).run(given.number("--shards", 6)));
        }
      }
      List<Cost> asNamed = isReversed ? costs.reversed() : costs;
      ratios.add(asNamed.getFirst().dividedBy(asNamed.getLast()));
    }
    if (systems.size() > 1 && !ratios.isEmpty()) {
      System.out.println(
          systems.getFirst().name() + " divided by " + systems.getLast().name() + ":");
      Ratios.print("longest write", ratios, Cost::longestWrite);
      Ratios.print("longest query", ratios, Cost::longestQuery);
      Ratios.print("CPU time", ratios, Cost::cpuPerNode);
    }
  }

  /**
   * A split decodes the open chunks, and where a chunk ends depends on the time of day. So the
   * samples end shortly after the start of a block range, where each series begins a chunk.
   */
  private static Instant endOfSamples(Workload workload, long nowMs) {
    long openMs = Math.min(workload.samplesPerSeries(), OPEN_SAMPLES) * Workload.STEP_MS;
    return Instant.ofEpochMilli((nowMs - openMs) / BLOCK_RANGE_MS * BLOCK_RANGE_MS + openMs);
  }

  private Cost run(int shards) throws IOException, InterruptedException, ExecutionException {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Double>> writers = new ArrayList<>();
      List<Future<Double>> readers = new ArrayList<>();
      for (int i = 0; i < NODES; i++) {
        int node = i;
        writers.add(threads.submit(() -> write(node)));
        readers.add(threads.submit(() -> read(node)));
      }
      double cpuBefore = cluster.tree().cpuSeconds();
      try {
        scaleOut(shards);
      } finally {
        isOver = true;
      }
      Cost cost =
          new Cost(
              longest(writers),
              longest(readers),
              (cluster.tree().cpuSeconds() - cpuBefore) / NODES);
      System.out.printf(
          Locale.ROOT,
          "%s, %,d series of %,d samples into %d shards: the longest write took %.1f s, the longest query %.1f s; none failed; %.1f CPU s a node%n",
          cluster.contender().name(),
          workload.series(),
          workload.samplesPerSeries(),
          shards,
          cost.longestWrite,
          cost.longestQuery,
          cost.cpuPerNode);
      return cost;
    }
  }

  private void scaleOut(int shards) throws IOException {
    System.out.print(
        Contender.RaftTsdb.run(cluster.url(), "scale-out", "--shards=" + shards, "--yes"));
  }

  /** One host's series, which fall into all shards. A write is retried until it is stored. */
  private double write(int node) throws IOException, InterruptedException {
    int count = DevopsSeries.SERIES_PER_HOST;
    SnappyTemplate request = SnappyTemplate.of(node * count, count);
    try (Sender sender = new Sender(cluster.urlsOf(node))) {
      return longestSeconds(() -> {
        for (int i = 0; i < count; i++) {
          request.set(i, clock.millis(), i);
        }
        int _ = sender.write(request.body());
      });
    }
  }

  private double read(int node) throws IOException, InterruptedException {
    URI server = cluster.urlsOf(node).getFirst();
    String query = "count(last_over_time({hostname=\"host_" + node + "\"}[1d]))";
    String target =
        "/api/v1/query?time=" + filledSeconds + "&query=" + URLEncoder.encode(query, UTF_8);
    return longestSeconds(() -> {
      String answer = HttpConnection.get(server, target);
      if (!answer.contains("\"" + DevopsSeries.SERIES_PER_HOST + "\"]")) {
        throw new IOException(query + " has a wrong answer: " + answer);
      }
    });
  }

  private double longestSeconds(IngestRun.Action probe) throws IOException, InterruptedException {
    long longestNanos = 0;
    while (!isOver) {
      TimeUnit.MILLISECONDS.sleep(PROBE_PAUSE_MS);
      long startNanos = System.nanoTime();
      probe.run();
      longestNanos = Math.max(longestNanos, System.nanoTime() - startNanos);
    }
    return longestNanos / 1e9;
  }

  private static double longest(List<Future<Double>> probes)
      throws InterruptedException, ExecutionException {
    double seconds = 0;
    for (Future<Double> probe : probes) {
      seconds = Math.max(seconds, probe.get());
    }
    return seconds;
  }
}
