package io.rafttsdb.jepsen.session;

import io.rafttsdb.jepsen.checker.Agreement;
import io.rafttsdb.jepsen.checker.BatchChecks;
import io.rafttsdb.jepsen.checker.Checker;
import io.rafttsdb.jepsen.checker.DeletesLast;
import io.rafttsdb.jepsen.checker.FirstValueStays;
import io.rafttsdb.jepsen.checker.OneLeader;
import io.rafttsdb.jepsen.checker.OneOfReplicas;
import io.rafttsdb.jepsen.checker.RegisterOrder;
import io.rafttsdb.jepsen.checker.SessionOrder;
import io.rafttsdb.jepsen.checker.Verdict;
import io.rafttsdb.jepsen.checker.WithinLimits;
import io.rafttsdb.jepsen.environment.Machine;
import io.rafttsdb.jepsen.environment.Network;
import io.rafttsdb.jepsen.environment.Program;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.NodeState;
import io.rafttsdb.jepsen.nemesis.Fault;
import io.rafttsdb.jepsen.nemesis.Faults;
import io.rafttsdb.jepsen.nemesis.Pause;
import io.rafttsdb.jepsen.nemesis.Schedule;
import io.rafttsdb.jepsen.report.Round;
import io.rafttsdb.jepsen.report.RunResult;
import io.rafttsdb.jepsen.workload.Workloads;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** One cluster under load: a sequence of faults, then the checks. */
final class Run {

  private static final long CALM_MS = 1_000;

  /** Small limits, so that cuts, merges, snapshots and purges happen all the time. */
  static final List<String> SETTINGS =
      List.of(
          "admin-api = true",
          "storage.min-block-duration = 1m",
          "storage.snapshot-log-bytes = 512KiB",
          "storage.free-bytes-margin = 64MiB");

  private static final List<Checker> CHECKERS =
      List.of(
          BatchChecks::nothingIsLost,
          BatchChecks::nothingIsStale,
          BatchChecks::nothingIsInvented,
          BatchChecks::requestsAreWhole,
          BatchChecks::historyHasNoHoles,
          BatchChecks::nothingIsTooLate,
          new RegisterOrder(),
          new FirstValueStays(),
          new SessionOrder(),
          new OneOfReplicas(),
          new DeletesLast(),
          new Agreement(),
          new WithinLimits());

  private final String name;
  private final long seed;
  private final int nodes;
  private final Path directory;
  private final PrintStream out;

  Run(String name, long seed, int nodes, Path directory, PrintStream out) {
    this.name = name;
    this.seed = seed;
    this.nodes = nodes;
    this.directory = directory;
    this.out = out;
  }

  /**
   * Injects faults until the schedule or the time runs out.
   *
   * @param time no round starts after this, counted from when the cluster is ready
   */
  RunResult execute(
      Machine machine, @Nullable Network network, Program program, Schedule schedule, Duration time)
      throws Exception {
    Files.createDirectories(directory);
    Files.writeString(directory.resolve("schedule.txt"), schedule.toString());
    try (Stage stage = new Stage(machine, network, program, directory, nodes, SETTINGS).start()) {
      try (Workloads load = stage.load(new SplittableRandom(seed).nextLong())) {
        List<Round> rounds = rounds(schedule, stage, time);
        load.stop();
        if (rounds.stream().allMatch(Round::isPassed)) {
          rounds.add(end(stage, new LastChecks(stage, load, SETTINGS, directory)));
        }
        return result(rounds, stage.recorder().history(), stage.watch().states());
      }
    }
  }

  private RunResult result(List<Round> rounds, History history, List<NodeState> states) {
    List<Verdict> verdicts = new ArrayList<>();
    CHECKERS.forEach(checker -> verdicts.add(checker.check(history)));
    verdicts.add(OneLeader.check(states));
    return RunResult.of(name, seed, nodes, rounds, verdicts, history, states);
  }

  private List<Round> rounds(Schedule schedule, Stage stage, Duration time) {
    long endNs = System.nanoTime() + time.toNanos();
    List<Round> rounds = new ArrayList<>();
    for (Schedule.Planned planned : schedule.faults()) {
      if (System.nanoTime() - endNs > 0) {
        break;
      }
      Pause.ofMillis(CALM_MS);
      Round round = round(planned, stage);
      rounds.add(round);
      tell(rounds.size(), round);
      if (!round.isPassed()) {
        break; // after a failed round the cluster's state is unknown
      }
    }
    return rounds;
  }

  private Round end(Stage stage, LastChecks checks) {
    long startNs = stage.recorder().nowNs();
    String failure = "";
    try {
      checks.run();
    } catch (Exception | AssertionError e) {
      failure = e.toString();
    }
    long endNs = stage.recorder().nowNs();
    Round round = new Round("last checks", Round.END, startNs, endNs, endNs, 0, failure);
    tell(0, round);
    return round;
  }

  private Round round(Schedule.Planned planned, Stage stage) {
    Fault fault = Faults.named(planned.fault());
    long startNs = stage.recorder().nowNs();
    long healedNs = startNs;
    String failure = "";
    try {
      Fault.Remedy remedy =
          fault.injection().inject(stage.scene(), new SplittableRandom(planned.seed()));
      Pause.ofMillis(planned.holdMs());
      remedy.heal();
      healedNs = stage.recorder().nowNs();
      stage.awaitRecovery();
    } catch (Exception | AssertionError e) {
      failure = e.toString();
    }
    long endNs = stage.recorder().nowNs();
    return new Round(fault.name(), fault.group().name(), startNs, healedNs, endNs, 0, failure);
  }

  private void tell(int number, Round round) {
    out.printf(
        "%-8s %3d  %-24s %5.1f s, all well %5.1f s later%s%n",
        name,
        number,
        round.fault(),
        (round.healedNs() - round.startNs()) / 1e9,
        (round.recoveredNs() - round.healedNs()) / 1e9,
        round.isPassed() ? "" : "  FAILED: " + round.failure());
  }
}
