package io.rafttsdb.bench;

import io.rafttsdb.bench.RunningContender.Scrape;
import io.rafttsdb.testing.LiveFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;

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
   *     rounds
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
    List<RunningContender> systems = new ArrayList<>();
    try {
      for (Contender contender : contenders) {
        systems.add(RunningContender.start(contender, options.data()));
        System.out.printf(
            Locale.ROOT,
            "%s, empty: ready after %.2f s%n",
            contender.name(),
            systems.getLast().restartAfterKill());
      }
      System.out.printf(Locale.ROOT, "%s: %,d samples%n", workload.name(), fill(systems, workload));
      restartInTurns(systems, options.rounds(), workload.name());
    } finally {
      systems.forEach(RunningContender::close);
    }
  }

  /** Returns the number of samples that each system got. */
  private static long fill(List<RunningContender> systems, Workload workload)
      throws IOException, InterruptedException {
    int furtherSteps = Math.max(FURTHER_STEPS_MIN, FURTHER_SAMPLES_MAX / workload.series());
    Workload longest =
        new Workload(
            workload.name(),
            workload.series(),
            workload.samplesPerSeries() + furtherSteps,
            workload.samplesPerRequest());
    InstantSource clock = InstantSource.fixed(InstantSource.system().instant());
    RunningContender ours = systems.getFirst();
    int requestsPerLook = Math.ceilDiv(Workload.SAMPLES_PER_REQUEST, workload.samplesPerRequest());
    int requests =
        IngestRun.writeUntil(
            longest,
            ours.url(),
            clock,
            next ->
                next >= workload.requests()
                    && next % requestsPerLook == 0
                    && isSnapshotAlmostDue(ours));
    if (requests == longest.requests()) {
      throw new IllegalStateException("no snapshot became due within " + requests + " requests");
    }
    QueriesBenchmark.awaitRest(ours.contender(), ours.tree());
    ours.kill(); // or it would take a snapshot after ten minutes
    for (RunningContender other : systems.subList(1, systems.size())) {
      int _ = IngestRun.writeUntil(longest, other.url(), clock, next -> next == requests);
      QueriesBenchmark.awaitRest(other.contender(), other.tree());
      other.kill();
    }
    return (long) requests * workload.samplesPerRequest();
  }

  private static boolean isSnapshotAlmostDue(RunningContender ours) throws IOException {
    Scrape metrics = Scrape.of(ours.url());
    double share =
        metrics.value("raft_tsdb_snapshot_log_bytes")
            / metrics.value("raft_tsdb_snapshot_due_log_bytes");
    return share >= ALMOST_DUE && share < (1 + ALMOST_DUE) / 2; // some requests are under way
  }

  /** Only one system runs at a time. They take turns, since the machine's speed drifts. */
  private static void restartInTurns(List<RunningContender> systems, int rounds, String name)
      throws IOException, InterruptedException {
    double[][] seconds = new double[systems.size()][rounds];
    for (int round = 0; round < rounds; round++) {
      for (int i = 0; i < systems.size(); i++) {
        RunningContender system = systems.get(i);
        double logMib = sizeMib(system.data(), system.contender()::isLog);
        seconds[i][round] = system.restartAfterKill();
        system.kill();
        System.out.printf(
            Locale.ROOT,
            "%s, %s, round %d: %,.0f MiB of log, ready after %.2f s%n",
            name,
            system.contender().name(),
            round + 1,
            logMib,
            seconds[i][round]);
      }
    }
    for (int i = 1; i < systems.size(); i++) {
      System.out.printf(
          Locale.ROOT,
          "%s: %s / %s, medians: %.2f / %.2f s = %.2f%n",
          name,
          systems.getFirst().contender().name(),
          systems.get(i).contender().name(),
          median(seconds[0]),
          median(seconds[i]),
          median(seconds[0]) / median(seconds[i]));
    }
  }

  private static double median(double[] values) {
    double[] sorted = Arrays.stream(values).sorted().toArray();
    return (sorted[sorted.length / 2] + sorted[(sorted.length - 1) / 2]) / 2;
  }

  private static double sizeMib(Path directory, Predicate<Path> counted) throws IOException {
    return LiveFiles.below(directory).stream()
            .filter(counted)
            .mapToLong(file -> file.toFile().length())
            .sum()
        / MIB;
  }
}
