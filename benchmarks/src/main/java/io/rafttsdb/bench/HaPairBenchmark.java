package io.rafttsdb.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * {@code benchmarks/run ha-pair}: the cost of a second HA sender. Three nodes receive the same
 * scrapes from one sender, then from two with offset timestamps. Each run starts with an empty
 * directory.
 */
final class HaPairBenchmark {

  private static final long SHIFT_MS = 7_000;

  /** The CPU time of the second half of a run, and the log bytes of all of it. */
  private record Costs(double cpuSeconds, double logBytes) {}

  private HaPairBenchmark() {}

  /**
   * Runs the benchmark.
   *
   * @param arguments as for {@code ingest}
   */
  public static void main(String[] arguments) throws Exception {
    IngestOptions options = IngestOptions.parse(arguments, "ha-pair.json", 3);
    Contender nodes = options.contenders().getFirst();
    Workload workload = options.workloads().getFirst();
    for (int round = 1; round <= options.rounds(); round++) {
      Costs one = run(nodes, options.data(), workload, List.of("a"));
      Costs two = run(nodes, options.data(), workload, List.of("a", "b"));
      System.out.printf(
          Locale.ROOT,
          "round %d, %s, %s: two senders take %.3f x the log and %.2f x the CPU time of one"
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

  private static Costs run(Contender nodes, Path data, Workload workload, List<String> names)
      throws IOException, InterruptedException {
    try (RunningContender running = RunningContender.start(nodes, data);
        HttpConnection connection = new HttpConnection(running.url())) {
      List<List<SnappyTemplate>> senders = new ArrayList<>();
      for (String sender : names) {
        Map<String, String> external = Map.of("cluster", "c", "__replica__", sender);
        List<SnappyTemplate> requests = new ArrayList<>();
        for (int first = 0; first < workload.series(); first += Workload.SAMPLES_PER_REQUEST) {
          requests.add(SnappyTemplate.of(first, Workload.SAMPLES_PER_REQUEST, external));
        }
        senders.add(requests);
      }
      long startMs = workload.startMs(InstantSource.system().instant());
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
            connection.send(request.body());
            int _ = connection.awaitStored(request.body());
          }
        }
      }
      return new Costs(running.tree().cpuSeconds() - cpu, log.bytes());
    }
  }
}
