package io.rafttsdb.bench;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * {@code benchmarks/run startup}: what it takes a new server to become ready. The systems take
 * turns.
 */
final class StartupBenchmark {
  private StartupBenchmark() {}

  public static void main(String[] arguments) throws IOException, InterruptedException {
    Arguments given = Arguments.parse(arguments, "--rounds", "--systems", "--data");
    int rounds = given.number("--rounds", 9);
    List<Contender> systems =
        IngestOptions.contenders(given.text("--systems").orElse("raft-tsdb-x1,baseline-x1"))
            .stream()
            .filter(Contender::takesPart)
            .toList();
    double[][] seconds = new double[systems.size()][rounds];
    double[][] cpuSeconds = new double[systems.size()][rounds];
    for (int round = 0; round < rounds; round++) {
      for (int i = 0; i < systems.size(); i++) {
        long startNanos = System.nanoTime();
        try (RunningContender system =
            RunningContender.start(
                new Contender.Tuned(systems.get(i), "", List.of()), given.path("--data", "data"))) {
          seconds[i][round] = (System.nanoTime() - startNanos) / 1e9;
          cpuSeconds[i][round] = system.tree().cpuSeconds();
          system.tree().all().forEach(ProcessHandle::destroyForcibly);
        }
      }
    }
    for (int i = 0; i < systems.size(); i++) {
      System.out.println(
          systems.get(i).name()
              + ": ready after "
              + spread(seconds[i])
              + ", CPU time "
              + spread(cpuSeconds[i]));
    }
  }

  private static String spread(double[] seconds) {
    Arrays.sort(seconds);
    return String.format(
        Locale.ROOT,
        "%.2f s (%.2f to %.2f)",
        seconds[seconds.length / 2],
        seconds[0],
        seconds[seconds.length - 1]);
  }
}
