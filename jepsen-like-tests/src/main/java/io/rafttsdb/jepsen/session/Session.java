package io.rafttsdb.jepsen.session;

import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.environment.Machine;
import io.rafttsdb.jepsen.environment.Machine.Means;
import io.rafttsdb.jepsen.environment.Network;
import io.rafttsdb.jepsen.environment.Program;
import io.rafttsdb.jepsen.environment.Shell;
import io.rafttsdb.jepsen.environment.Site;
import io.rafttsdb.jepsen.nemesis.Fault;
import io.rafttsdb.jepsen.nemesis.Faults;
import io.rafttsdb.jepsen.nemesis.MemberChanges;
import io.rafttsdb.jepsen.nemesis.Scaling;
import io.rafttsdb.jepsen.nemesis.Schedule;
import io.rafttsdb.jepsen.report.Page;
import io.rafttsdb.jepsen.report.Picture;
import io.rafttsdb.jepsen.report.RunResult;
import io.rafttsdb.jepsen.report.Summary;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The main class behind {@code jepsen-like-tests/run}. */
@Command(
    name = "jepsen-like-tests/run",
    description =
        "Real nodes under faults; proves that nothing acknowledged is lost, doubled or stale.",
    mixinStandardHelpOptions = true,
    sortOptions = false)
final class Session implements Callable<Integer> {

  /** Total duration, duration of one run, and faults per run. */
  enum Mode {
    QUICK(Duration.ofMinutes(5), Duration.ofMinutes(5), 24),
    NIGHTLY(Duration.ofHours(2), Duration.ofMinutes(10), 1000),
    SOAK(Duration.ofHours(24), Duration.ofMinutes(10), 1000);

    private final Duration duration;
    private final Duration run;
    private final int faults;

    Mode(Duration duration, Duration run, int faults) {
      this.duration = duration;
      this.run = run;
      this.faults = faults;
    }
  }

  @Option(names = "--mode", description = "quick, nightly (two hours) or soak (a day)")
  private Mode mode = Mode.QUICK;

  @Option(
      names = "--out",
      required = true,
      paramLabel = "DIR",
      description = "directory for the report")
  private Path out = Path.of("");

  @Option(
      names = "--seed",
      description = "seed for the schedule and the workload (default: random)")
  private @Nullable Long seed;

  @Option(
      names = "--schedule",
      paramLabel = "FILE",
      description = "replay the faults of an earlier run")
  private @Nullable Path schedule;

  @Option(
      names = "--repeat",
      description = "number of runs with the same seed; stops at the first failure")
  private int repeat = 1;

  @Option(names = "--faults", split = ",", paramLabel = "NAME", description = "only these")
  private List<String> faults = List.of();

  @Option(
      names = "--nodes",
      description = "nodes per cluster; default: 3, in long modes 5 and 3 in turn")
  private @Nullable Integer nodes;

  @Option(
      names = "--shards",
      description = "shards per cluster; default: 1, in long modes 1 and 2 in turn")
  private @Nullable Integer shards;

  @Option(
      names = "--duration",
      paramLabel = "MINUTES",
      description =
          "how long to run (default: set by the mode); with --scale split or grow, rounded to"
              + " whole runs")
  private @Nullable Integer minutes;

  @Option(
      names = "--scale",
      description =
          "split: three nodes split one shard into six; stay: then faults for the whole duration;"
              + " grow: then become six nodes, and three again")
  private @Nullable Scaling scaling;

  @Option(
      names = "--upgrade-from",
      paramLabel = "LAUNCHER",
      description = "with --scale: the nodes begin with this earlier version")
  private @Nullable Path earlier;

  @Option(
      names = "--members",
      description = "add, replace and remove nodes of a cluster of three that is not scaled out")
  private boolean changesMembers;

  @Option(names = "--sandbox", hidden = true)
  private Machine.Sandbox sandbox = Machine.Sandbox.NONE;

  @Option(names = "--program", hidden = true, required = true)
  private Path program = Path.of("");

  /** The report shows individual operations for this many recent runs, and for all failed ones. */
  private static final int RUNS_SHOWN = 12;

  /** With --members the time is divided evenly among runs, none of them planned to be longer. */
  private static final Duration MEMBERS_RUN_MAX = Duration.ofMinutes(18);

  /** About half a round and the last checks, so that a run ends when planned on average. */
  private static final Duration MEMBERS_RUN_END = Duration.ofSeconds(100);

  private static final Duration STAY_RUN_MAX = Duration.ofMinutes(15);

  /** By then a cluster has blocks. With --scale it is split, and has not grown yet. */
  private static final int ROUNDS_BEFORE_HEALINGS = 5;

  private final PrintStream print = System.out;
  private final Map<String, String> skipped = new TreeMap<>();
  private final List<RunResult> runs = new ArrayList<>();

  public static void main(String[] arguments) {
    CommandLine command = new CommandLine(new Session());
    command.setCaseInsensitiveEnumValuesAllowed(true);
    System.exit(command.execute(arguments));
  }

  @Override
  public Integer call() throws Exception {
    if (changesMembers && (scaling != null || nodes != null || shards != null)) {
      print.println("--members uses three nodes and one shard: omit --scale, --nodes and --shards");
      return 2;
    }
    Files.createDirectories(out);
    Machine machine = new Machine(sandbox);
    print.println("environment: " + sandbox.name().toLowerCase(Locale.ROOT));
    if (!reportMissing(machine)) {
      return 2;
    }
    Network network = machine.has(Means.NETWORK) ? new Network() : null;
    Program started = Program.prepare(machine, program.toAbsolutePath(), out.toAbsolutePath());
    Duration duration = minutes == null ? mode.duration : Duration.ofMinutes(minutes);
    long endNs = System.nanoTime() + duration.toNanos();
    Duration time = timeOfRun(duration);
    long lastRunNs = changesMembers ? endNs - MEMBERS_RUN_END.toNanos() : endNs;
    SplittableRandom seeds = seed == null ? new SplittableRandom() : new SplittableRandom(seed);
    // Two runs have both numbers of nodes and of shards; the seed decides how they are paired.
    int pairing = seeds.nextInt(2);
    do {
      String name = "run" + (runs.size() + 1);
      long own = seed == null || runs.size() >= repeat ? seeds.nextLong() : seed;
      if (scaling != null) {
        Schedule steps =
            schedule == null
                ? withHealings(
                    scaling.schedule(possible(machine, Scaling.NODES), own), Scaling.NODES, own)
                : Schedule.parse(Files.readString(schedule));
        long startNs = System.nanoTime();
        run(
            name,
            own,
            Scaling.NODES,
            1,
            new Site(machine, network, started),
            run -> run.scale(steps, earlier, time));
        if (scaling != Scaling.STAY) {
          // Such a run can't be cut short, so another begins only if half of it fits.
          lastRunNs = endNs - (System.nanoTime() - startNs) / 2;
        }
        continue;
      }
      if (changesMembers) {
        Schedule changes = schedule(machine, MemberChanges.NODES, own);
        Site site = new Site(machine, network, started);
        run(
            name,
            own,
            MemberChanges.NODES,
            1,
            site,
            run -> run.changeMembers(changes, lastRoundNs(endNs)));
        continue;
      }
      int size = nodes != null ? nodes : mode == Mode.QUICK || runs.size() % 2 == 1 ? 3 : 5;
      int groups =
          shards != null
              ? shards
              : mode == Mode.QUICK ? 1 : 1 + (pairing + (runs.size() + 1) / 2) % 2;
      Schedule planned = schedule(machine, size, own);
      run(
          name,
          own,
          size,
          groups,
          new Site(machine, network, started),
          run -> run.execute(planned, time));
    } while (runs.size() < repeat || (mode != Mode.QUICK && System.nanoTime() - lastRunNs < 0));
    boolean isPlain = mode != Mode.QUICK && scaling == null && !changesMembers;
    if (faults.isEmpty() && isPlain) {
      Site site = new Site(machine, network, started);
      run("expiry", seeds.nextLong(), Expiry.NODES, 1, site, Expiry::execute);
    }
    if (isPlain && machine.has(Means.LYING_DISK) && machine.has(Means.DISKS)) {
      Site site = new Site(machine, network, started.with(Machine.lyingDisk().orElseThrow()));
      run("lying-disks", seeds.nextLong(), LyingDisks.NODES, 1, site, LyingDisks::execute);
    } else if (isPlain) {
      skipped.put("lying-disks", "needs root and libeatmydata");
    }
    skipped.forEach((fault, reason) -> print.println("skipped: " + fault + ": " + reason));
    long failed = runs.stream().mapToLong(RunResult::failed).sum();
    print.printf(
        "%d passed, %d failed%n", runs.stream().mapToLong(RunResult::passed).sum(), failed);
    return failed == 0 ? 0 : 1;
  }

  private Schedule schedule(Machine machine, int size, long own) throws IOException {
    return schedule == null
        ? withHealings(Schedule.draw(possible(machine, size), mode.faults, own), size, own)
        : Schedule.parse(Files.readString(schedule));
  }

  /** A long run has each kind of healing, whatever its seed draws. */
  private Schedule withHealings(Schedule drawn, int size, long own) {
    List<Fault> healed = Faults.healed().stream().filter(each -> size >= each.nodesMin()).toList();
    return mode == Mode.QUICK || changesMembers || !faults.isEmpty()
        ? drawn
        : drawn.with(healed, ROUNDS_BEFORE_HEALINGS, own);
  }

  /** Long modes divide their time evenly among runs. */
  private Duration timeOfRun(Duration duration) {
    if (scaling != null && scaling != Scaling.STAY) {
      return Duration.ofDays(1); // the schedule ends it
    }
    Duration longest = scaling == null ? mode.run : STAY_RUN_MAX;
    if (duration.compareTo(longest) <= 0) {
      return duration;
    }
    return mode == Mode.QUICK
        ? longest
        : duration.dividedBy(Math.ceilDiv(duration.toNanos(), longest.toNanos()));
  }

  /** For a run with --members that begins now, in a session that should end at {@code endNs}. */
  private static long lastRoundNs(long endNs) {
    long nowNs = System.nanoTime();
    long runsLeft = Math.max(1, Math.ceilDiv(endNs - nowNs, MEMBERS_RUN_MAX.toNanos()));
    return nowNs + (endNs - nowNs) / runsLeft - MEMBERS_RUN_END.toNanos();
  }

  /** Says which faults this machine can't make, and why. False if there is nothing to run. */
  private boolean reportMissing(Machine machine) throws IOException {
    List<String> names =
        schedule == null
            ? faults
            : Schedule.parse(Files.readString(schedule)).faults().stream()
                .map(Schedule.Planned::fault)
                .distinct()
                .toList();
    List<Fault> wanted = wanted(names);
    Map<String, List<String>> byReason = new TreeMap<>();
    for (Fault fault : wanted) {
      machine
          .lacks(fault.means())
          .ifPresent(
              why -> byReason.computeIfAbsent(why, _ -> new ArrayList<>()).add(fault.name()));
    }
    byReason.forEach(
        (why, left) -> print.println("left out (" + why + "): " + String.join(", ", left)));
    if (schedule != null && !byReason.isEmpty()) {
      print.println("this machine can't follow the schedule");
      return false;
    }
    if (wanted.stream().noneMatch(fault -> machine.has(fault.means()))) {
      print.println("this machine can't inject any of the requested faults");
      return false;
    }
    return true;
  }

  /** The faults with these names; without names, those of the mode. */
  private List<Fault> wanted(List<String> names) {
    if (names.isEmpty() && changesMembers) {
      return MemberChanges.all();
    }
    if (names.isEmpty()) {
      return mode == Mode.QUICK || scaling != null ? Faults.brief() : Faults.all();
    }
    return names.stream().map(Faults::named).toList();
  }

  /** What happens in a run. */
  @FunctionalInterface
  private interface Work {
    RunResult execute(Run run) throws Exception;
  }

  /**
   * Executes a run and rewrites the reports of all runs so far. An aborted run counts as failed.
   */
  private void run(String name, long own, int size, int groups, Site site, Work work)
      throws IOException {
    print.printf("%s: %d nodes, shards: %d, seed %d%n", name, size, groups, own);
    RunResult result;
    try {
      result =
          work.execute(new Run(name, own, size, groups, out.toAbsolutePath().resolve(name), site));
    } catch (Exception | AssertionError e) {
      e.printStackTrace(print);
      result = RunResult.brokenOff(name, own, size, groups, e.toString());
    }
    runs.add(result);
    if (result.failed() == 0) {
      deleteData(out.resolve(name));
    }
    for (int i = 0; i < runs.size() - RUNS_SHOWN; i++) {
      if (runs.get(i).failed() == 0) {
        runs.set(i, runs.get(i).withoutOperations());
      }
    }
    printVerdicts(result);
    Picture.write(out.resolve(name + ".png"), result);
    Summary.write(out.resolve("summary.json"), sandbox.name(), skipped, runs);
    Page.write(out.resolve("report.html"), sandbox.name(), runs);
  }

  /** Deletes the nodes' data, which is only useful after a failure. */
  private static void deleteData(Path run) {
    List<String> command = new ArrayList<>(List.of("find", run.toString(), "-mindepth", "2"));
    command.addAll(List.of("!", "-name", "*.log", "!", "-name", "*.conf", "-type", "f", "-delete"));
    Shell.run("", command);
  }

  private List<Fault> possible(Machine machine, int size) {
    List<Fault> possible = new ArrayList<>();
    for (Fault fault : wanted(faults)) {
      Optional<String> lacking = machine.lacks(fault.means());
      if (lacking.isPresent()) {
        skipped.put(fault.name(), lacking.get());
      } else if (size < fault.nodesMin()) {
        print.printf(
            "not in the next run: %s, which needs %d nodes%n", fault.name(), fault.nodesMin());
      } else {
        possible.add(fault);
      }
    }
    return possible;
  }

  private void printVerdicts(RunResult run) {
    print.println("  features: " + run.featuresText());
    for (Verdict verdict : run.verdicts()) {
      print.printf(
          "%s %s (%d checked%s)%n",
          verdict.isKept() ? "  kept:  " : "  BROKEN:",
          verdict.promise(),
          verdict.checked(),
          verdict.undecided() == 0 ? "" : ", " + verdict.undecided() + " undecided");
      verdict.violations().stream()
          .limit(5)
          .forEach(each -> print.printf("      %.3f s: %s%n", each.atNs() / 1e9, each.text()));
    }
  }
}
