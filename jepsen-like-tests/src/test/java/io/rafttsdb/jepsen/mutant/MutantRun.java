package io.rafttsdb.jepsen.mutant;

import io.rafttsdb.jepsen.mutant.DetectorProcess.Outcome;
import io.rafttsdb.jepsen.mutant.DetectorProcess.Result;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** What {@code jepsen-like-tests/mutants} starts. */
@Command(
    name = "jepsen-like-tests/mutants",
    description = "Makes one mistake after the other in the product; a test has to see each.",
    mixinStandardHelpOptions = true,
    sortOptions = false)
final class MutantRun implements Callable<Integer> {

  /** The tests wait most of the time, for elections and for each other. */
  private static final int AT_ONCE = 2;

  private static final String ROW = "%-20s %-80s %8s  %s%n";

  @Option(names = "--out", required = true, paramLabel = "DIR", description = "gets all output")
  private Path out = Path.of("");

  @Option(names = "--only", split = ",", paramLabel = "NAME", description = "only these mutants")
  private List<String> only = List.of();

  @Option(names = "--home", hidden = true, required = true)
  private Path home = Path.of("");

  private final PrintStream print = System.out;

  public static void main(String[] arguments) {
    System.exit(new CommandLine(new MutantRun()).execute(arguments));
  }

  /** The product as it is, and with a mistake, before the same tests. */
  private record Trial(Mutant mutant, Future<Result> sound, Future<Result> changed) {

    boolean lacksHistory() throws InterruptedException {
      try {
        return sound.get().outcome() == Outcome.NO_HISTORY;
      } catch (ExecutionException e) {
        return false; // problem() reports it
      }
    }

    /** Why nobody can say that the mistake is seen; empty where it is. */
    String problem() throws InterruptedException {
      try {
        Outcome without = sound.get().outcome();
        return without == Outcome.ALL_PASSED
            ? problem(changed.get().outcome())
            : "the product as it is: " + without.words();
      } catch (ExecutionException e) {
        return String.valueOf(e.getCause());
      }
    }

    private static String problem(Outcome outcome) {
      return outcome == Outcome.ONE_FAILED ? "" : outcome.words();
    }
  }

  @Override
  public Integer call() throws InterruptedException {
    List<String> unknown = new ArrayList<>(only);
    unknown.removeAll(Mutants.ALL.stream().map(Mutant::name).toList());
    if (!unknown.isEmpty()) {
      print.println("no such mutants: " + unknown + "; Mutants.java has the names");
      return CommandLine.ExitCode.USAGE;
    }
    int caught = 0;
    int skipped = 0;
    List<Trial> trials = new ArrayList<>();
    try (ExecutorService workers = Executors.newFixedThreadPool(AT_ONCE)) {
      Map<Detector, Future<Result>> sound = new HashMap<>();
      for (Mutant mutant : Mutants.ALL) {
        if (only.isEmpty() || only.contains(mutant.name())) {
          Path directory = out.toAbsolutePath().resolve(mutant.name());
          Future<Result> unchanged =
              sound.computeIfAbsent(
                  mutant.detector(),
                  detector -> workers.submit(run(detector, directory.resolve("sound"))));
          trials.add(new Trial(mutant, unchanged, workers.submit(run(mutant, directory))));
        }
      }
      print.printf(Locale.ROOT, ROW, "mutant", "what it does", "after", "seen by");
      for (Trial trial : trials) {
        if (trial.lacksHistory()) {
          print.println("skipped: " + trial.mutant.name() + ": " + Outcome.NO_HISTORY.words());
          skipped++;
        } else if (tell(trial)) {
          caught++;
        }
      }
    }
    int failed = trials.size() - caught - skipped;
    print.printf(Locale.ROOT, "%d passed, %d failed, %d skipped%n", caught, failed, skipped);
    return failed == 0 && !trials.isEmpty() ? 0 : 1;
  }

  private Callable<Result> run(Detector detector, Path directory) {
    return () -> DetectorProcess.run(detector, home, directory, directory.resolve("classes"));
  }

  private Callable<Result> run(Mutant mutant, Path directory) {
    Callable<Result> detection = run(mutant.detector(), directory);
    return () -> {
      mutant.change().write(home, directory.resolve("classes"));
      return detection.call();
    };
  }

  private boolean tell(Trial trial) throws InterruptedException {
    String problem = trial.problem();
    Mutant mutant = trial.mutant;
    if (problem.isEmpty()) {
      tell(mutant, seconds(trial.changed.resultNow()), mutant.detector().toString());
    } else {
      tell(mutant, "NOT SEEN", mutant.detector() + ": " + problem);
    }
    return problem.isEmpty();
  }

  private void tell(Mutant mutant, String after, String seenBy) {
    print.printf(Locale.ROOT, ROW, mutant.name(), mutant.mistake(), after, seenBy);
  }

  private static String seconds(Result result) {
    return String.format(Locale.ROOT, "%.1f s", result.took().toMillis() / 1e3);
  }
}
