package io.rafttsdb.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * How long a system takes from the start of its process until it serves again, after it was written
 * to and killed: {@code benchmarks/run restart}.
 */
final class RestartBenchmark {

  private static final double MIB = 1 << 20;

  private RestartBenchmark() {}

  /**
   * Runs the benchmark.
   *
   * @param arguments as those of {@link IngestBenchmark}; a system is killed as often as there are
   *     rounds, before a workload is written and after
   */
  public static void main(String[] arguments) throws Exception {
    IngestOptions options = IngestOptions.parse(arguments);
    List<Contender> contenders = options.present();
    for (Workload workload : options.workloads()) {
      for (Contender contender : contenders) {
        try (RunningContender running = RunningContender.start(contender, options.data())) {
          restart(running, options.rounds(), "empty", 0);
          IngestRun.write(workload, running.url(), InstantSource.system());
          restart(running, options.rounds(), workload.name(), workload.samples());
        }
      }
    }
  }

  private static void restart(RunningContender running, int rounds, String name, long samples)
      throws IOException, InterruptedException {
    Contender contender = running.contender();
    for (int round = 1; round <= rounds; round++) {
      double dataMib = sizeMib(running.data(), _ -> true);
      double logMib = sizeMib(running.data(), contender::isLog);
      double seconds = running.restartAfterKill();
      System.out.printf(
          Locale.ROOT,
          "%-8s %-18s round %d: %,12d samples  %,7.0f MiB on disk, %,7.0f of them log  ready"
              + " after %6.2f s%n",
          name,
          contender.name(),
          round,
          samples,
          dataMib,
          logMib,
          seconds);
    }
  }

  private static double sizeMib(Path directory, Predicate<Path> counted) throws IOException {
    long bytes = 0;
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).filter(counted).toList()) {
        bytes += file.toFile().length(); // 0 if it has just been deleted
      }
    }
    return bytes / MIB;
  }
}
