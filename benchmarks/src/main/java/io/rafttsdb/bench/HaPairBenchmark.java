package io.rafttsdb.bench;

import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * {@code benchmarks/run ha-pair}: the cost of a second HA replica. Three nodes receive the same
 * scrapes from one sender, then from two with offset timestamps. Each run starts with an empty
 * directory.
 */
final class HaPairBenchmark {

  private static final long SHIFT_MS = 7_000;

  /** The CPU time of the second half of a run, and the log bytes of all of it. */
  private record Costs(double cpuSeconds, double logBytes) {}

  private final IngestOptions options;
  private final InstantSource clock = InstantSource.system();

  private HaPairBenchmark(IngestOptions options) {
    this.options = options;
  }

  /**
   * Runs the benchmark.
   *
   * @param arguments as for {@code ingest}
   */
  public static void main(String[] arguments) throws Exception {
    IngestOptions options = IngestOptions.parse(arguments, "ha-pair.json", 3);
    HaPairBenchmark benchmark = new HaPairBenchmark(options);
    Contender nodes = options.contenders().getFirst();
    Workload workload = options.workloads().getFirst();
    for (int round = 1; round <= options.rounds(); round++) {
      Costs one = benchmark.run(nodes, workload, List.of("a"));
      Costs two = benchmark.run(nodes, workload, List.of("a", "b"));
      System.out.printf(
          Locale.ROOT,
          "round %d, %s, %s: two replicas take %.3f x the log and %.2f x the CPU time of one"
              + " (%.1f and %.1f s)%n",
          round,
          nodes.name(),
          workload.name(),
          two.logBytes / one.logBytes,
          two.cpuSeconds / one.cpuSeconds,
          two.cpuSeconds,
          one.cpuSeconds);
    }
  }

  private Costs run(Contender nodes, Workload workload, List<String> replicas)
      throws IOException, InterruptedException {
    try (RunningContender running = RunningContender.start(nodes, options.data());
        HttpConnection connection = new HttpConnection(running.url())) {
      List<List<SnappyTemplate>> senders = new ArrayList<>();
      for (String replica : replicas) {
        Map<String, String> external = Map.of("cluster", "c", "__replica__", replica);
        List<SnappyTemplate> requests = new ArrayList<>();
        for (int i = 0; i < workload.requestsPerStep(); i++) {
          int first = i * workload.samplesPerRequest();
          requests.add(SnappyTemplate.of(first, workload.samplesPerRequest(), external));
        }
        senders.add(requests);
      }
      long startMs =
          workload.endMs(clock.instant()) - workload.samplesPerSeries() * Workload.STEP_MS;
      LogVolume log = LogVolume.watch(running.data(), nodes);
      double cpu = 0;
      for (int step = 0; step < workload.samplesPerSeries(); step++) {
        if (step == workload.samplesPerSeries() / 2) {
          cpu = running.tree().cpuSeconds();
        }
        for (int sender = 0; sender < senders.size(); sender++) {
          long timestampMs = startMs + step * Workload.STEP_MS + sender * SHIFT_MS;
          for (SnappyTemplate request : senders.get(sender)) {
            for (int i = 0; i < request.seriesCount(); i++) {
              request.set(i, timestampMs, step * 3 + i);
            }
            post(connection, request.body());
          }
        }
      }
      return new Costs(running.tree().cpuSeconds() - cpu, log.bytes());
    }
  }

  private static void post(HttpConnection connection, byte[] body)
      throws IOException, InterruptedException {
    int status = connection.post(body);
    while (status == 503) {
      Thread.sleep(20);
      status = connection.post(body);
    }
    if (status / 100 != 2) {
      throw new IOException("HTTP status " + status + ", expected 2xx");
    }
  }
}
