package io.rafttsdb.bench;

import io.rafttsdb.bench.RunningContender.Scrape;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * How long a system takes from the start of its process until it serves again, after it was written
 * to and killed: {@code benchmarks/run restart}. The first system must be ours, and is killed at
 * its worst moment: after the workload, writes go on until its next snapshot is almost due. The
 * others get the same writes.
 */
final class RestartBenchmark {

  private static final double MIB = 1 << 20;

  /** The share of the log between two snapshots after which the node is killed. */
  private static final double ALMOST_DUE = 0.97;

  /** Enough further samples for the longest log between two snapshots. */
  private static final int FURTHER_SAMPLES_MAX = 8_000_000;

  private static final int FURTHER_STEPS_MIN = 100;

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
    if (!(contenders.getFirst() instanceof Contender.RaftTsdb)) {
      throw new IllegalArgumentException("name raft-tsdb first in --systems: it sets the moment");
    }
    for (Workload workload : options.workloads()) {
      run(workload, contenders, options);
    }
  }

  private static void run(Workload workload, List<Contender> contenders, IngestOptions options)
      throws IOException, InterruptedException {
    int furtherSteps = Math.max(FURTHER_STEPS_MIN, FURTHER_SAMPLES_MAX / workload.series());
    Workload longest =
        new Workload(
            workload.name(), workload.series(), workload.samplesPerSeries() + furtherSteps);
    InstantSource clock = InstantSource.fixed(InstantSource.system().instant());
    List<Double> medians = new ArrayList<>();
    int written = 0;
    for (Contender contender : contenders) {
      try (RunningContender running = RunningContender.start(contender, options.data())) {
        double _ = restart(running, options.rounds(), "empty", 0);
        int ofFirst = written;
        IngestRun.End end =
            medians.isEmpty()
                ? request -> request >= workload.requests() && isSnapshotAlmostDue(running)
                : request -> request == ofFirst;
        written = IngestRun.writeUntil(longest, running.url(), clock, end);
        if (written == longest.requests()) {
          throw new IllegalStateException("no snapshot became due within " + written + " requests");
        }
        QueriesBenchmark.awaitRest(contender, running.tree());
        long samples = (long) written * Workload.SAMPLES_PER_REQUEST;
        medians.add(restart(running, options.rounds(), workload.name(), samples));
      }
    }
    for (int i = 1; i < contenders.size(); i++) {
      System.out.printf(
          Locale.ROOT,
          "%s: %s / %s, of the medians: %.2f%n",
          workload.name(),
          contenders.getFirst().name(),
          contenders.get(i).name(),
          medians.getFirst() / medians.get(i));
    }
  }

  private static boolean isSnapshotAlmostDue(RunningContender ours) throws IOException {
    Scrape metrics = Scrape.of(ours.url());
    double share =
        metrics.value("raft_tsdb_snapshot_log_bytes")
            / metrics.value("raft_tsdb_snapshot_due_log_bytes");
    return share >= ALMOST_DUE && share < (1 + ALMOST_DUE) / 2; // some requests are under way
  }

  /** Returns the median of the seconds. */
  private static double restart(RunningContender running, int rounds, String name, long samples)
      throws IOException, InterruptedException {
    Contender contender = running.contender();
    double[] seconds = new double[rounds];
    for (int round = 0; round < rounds; round++) {
      double dataMib = sizeMib(running.data(), _ -> true);
      double logMib = sizeMib(running.data(), contender::isLog);
      seconds[round] = running.restartAfterKill();
      System.out.printf(
          Locale.ROOT,
          "%-8s %-18s round %d: %,12d samples  %,7.0f MiB on disk, %,7.0f of them log  ready"
              + " after %6.2f s%n",
          name,
          contender.name(),
          round + 1,
          samples,
          dataMib,
          logMib,
          seconds[round]);
    }
    Arrays.sort(seconds);
    return (seconds[rounds / 2] + seconds[(rounds - 1) / 2]) / 2;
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
