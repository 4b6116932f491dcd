package io.rafttsdb.jepsen.report;

import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.report.RunResult.Round;
import io.rafttsdb.jepsen.report.RunResult.Totals;
import io.rafttsdb.node.text.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** The figures of all runs as JSON. */
public final class Summary {

  private static final int VIOLATIONS_SHOWN = 20;

  private Summary() {}

  /**
   * Writes the summary file.
   *
   * @param skipped what could not run on this machine, with the reason
   */
  public static void write(
      Path file, String environment, Map<String, String> skipped, List<RunResult> runs)
      throws IOException {
    JsonObject reasons = new JsonObject();
    skipped.forEach(reasons::with);
    JsonObject summary =
        new JsonObject()
            .with("environment", environment)
            .with("passed", runs.stream().mapToLong(RunResult::passed).sum())
            .with("failed", runs.stream().mapToLong(RunResult::failed).sum())
            .with("skipped", reasons)
            .with("totals", json(Totals.of(runs)))
            .with("faults", FaultFigures.of(runs).stream().map(Summary::json).toList())
            .with("runs", runs.stream().map(Summary::json).toList());
    Files.write(file, summary.toBytes());
  }

  private static JsonObject json(FaultFigures figures) {
    return new JsonObject()
        .with("fault", figures.fault())
        .with("group", figures.group())
        .with("times", figures.outagesNs().size())
        .with("failed", figures.failed())
        .with("secondsWithoutWritesP50", figures.outageSeconds(0.5))
        .with("secondsWithoutWritesP99", figures.outageSeconds(0.99));
  }

  private static JsonObject json(Totals totals) {
    return new JsonObject()
        .with("seconds", totals.seconds())
        .with("operations", totals.operations())
        .with("ok", totals.ok())
        .with("fail", totals.fail())
        .with("info", totals.info())
        .with("samplesAcknowledged", totals.acknowledgedSamples());
  }

  private static JsonObject json(RunResult run) {
    JsonObject features = new JsonObject();
    run.features().forEach((feature, uses) -> features.with(feature, uses.longValue()));
    return new JsonObject()
        .with("name", run.name())
        .with("seed", run.seed())
        .with("nodes", run.nodes())
        .with("shards", run.shards())
        .with("features", features)
        .with("totals", json(run.totals()))
        .with("rounds", run.rounds().stream().map(Summary::json).toList())
        .with("promises", run.verdicts().stream().map(Summary::json).toList());
  }

  private static JsonObject json(Round round) {
    return new JsonObject()
        .with("fault", round.fault())
        .with("group", round.group())
        .with("startSeconds", round.startNs() / 1e9)
        .with("healedSeconds", round.healedNs() / 1e9)
        .with("recoveredSeconds", round.recoveredNs() / 1e9)
        .with("secondsWithoutWrites", round.outageNs() / 1e9)
        .with("failure", round.failure());
  }

  private static JsonObject json(Verdict verdict) {
    List<String> first =
        verdict.violations().stream()
            .limit(VIOLATIONS_SHOWN)
            .map(each -> String.format(Locale.ROOT, "%.3f s: %s", each.atNs() / 1e9, each.text()))
            .toList();
    return new JsonObject()
        .with("promise", verdict.promise())
        .with("kept", verdict.isKept())
        .with("checked", verdict.checked())
        .with("undecided", verdict.undecided())
        .with("violations", verdict.violations().size())
        .with("firstViolations", first);
  }

  /**
   * Statistics of one kind of fault across all runs.
   *
   * @param outagesNs longest time without an acknowledged write in each round, ascending
   */
  public record FaultFigures(String group, String fault, long failed, List<Long> outagesNs) {

    /** Sums up the faults of all runs, sorted by group and name. */
    public static List<FaultFigures> of(List<RunResult> runs) {
      Map<String, List<Round>> byFault =
          runs.stream()
              .flatMap(run -> run.rounds().stream())
              .filter(Round::isFault)
              .collect(Collectors.groupingBy(Round::fault));
      return byFault.values().stream()
          .map(FaultFigures::ofRounds)
          .sorted(Comparator.comparing(FaultFigures::group).thenComparing(FaultFigures::fault))
          .toList();
    }

    private static FaultFigures ofRounds(List<Round> rounds) {
      long failed = rounds.stream().filter(round -> !round.isPassed()).count();
      List<Long> outagesNs = rounds.stream().map(Round::outageNs).sorted().toList();
      return new FaultFigures(
          rounds.getFirst().group(), rounds.getFirst().fault(), failed, outagesNs);
    }

    /** The given quantile of the outages, by nearest rank. */
    public double outageSeconds(double share) {
      int place = (int) Math.ceil(share * outagesNs.size()) - 1;
      return outagesNs.get(Math.max(0, place)) / 1e9;
    }
  }
}
