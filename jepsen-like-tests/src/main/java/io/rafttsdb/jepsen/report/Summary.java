package io.rafttsdb.jepsen.report;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.checker.Checker.Verdict.Violation;
import io.rafttsdb.jepsen.report.RunResult.Round;
import io.rafttsdb.jepsen.report.RunResult.Totals;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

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
    try (Writer writer = Files.newBufferedWriter(file);
        JsonGenerator json = new JsonFactory().createGenerator(writer).useDefaultPrettyPrinter()) {
      json.writeStartObject();
      json.writeStringField("environment", environment);
      json.writeNumberField("passed", runs.stream().mapToLong(RunResult::passed).sum());
      json.writeNumberField("failed", runs.stream().mapToLong(RunResult::failed).sum());
      json.writeObjectFieldStart("skipped");
      for (Map.Entry<String, String> each : skipped.entrySet()) {
        json.writeStringField(each.getKey(), each.getValue());
      }
      json.writeEndObject();
      write(json, Totals.of(runs));
      json.writeArrayFieldStart("faults");
      for (FaultFigures each : FaultFigures.of(runs)) {
        json.writeStartObject();
        json.writeStringField("fault", each.fault());
        json.writeStringField("group", each.group());
        json.writeNumberField("times", each.outagesNs().size());
        json.writeNumberField("failed", each.failed());
        json.writeNumberField("secondsWithoutWritesP50", each.outageSeconds(0.5));
        json.writeNumberField("secondsWithoutWritesP99", each.outageSeconds(0.99));
        json.writeEndObject();
      }
      json.writeEndArray();
      json.writeArrayFieldStart("runs");
      for (RunResult run : runs) {
        write(json, run);
      }
      json.writeEndArray();
      json.writeEndObject();
    }
  }

  private static void write(JsonGenerator json, Totals totals) throws IOException {
    json.writeObjectFieldStart("totals");
    json.writeNumberField("seconds", totals.seconds());
    json.writeNumberField("operations", totals.operations());
    json.writeNumberField("ok", totals.ok());
    json.writeNumberField("fail", totals.fail());
    json.writeNumberField("info", totals.info());
    json.writeNumberField("samplesAcknowledged", totals.acknowledgedSamples());
    json.writeEndObject();
  }

  private static void write(JsonGenerator json, RunResult run) throws IOException {
    json.writeStartObject();
    json.writeStringField("name", run.name());
    json.writeNumberField("seed", run.seed());
    json.writeNumberField("nodes", run.nodes());
    write(json, run.totals());
    json.writeArrayFieldStart("rounds");
    for (Round round : run.rounds()) {
      json.writeStartObject();
      json.writeStringField("fault", round.fault());
      json.writeStringField("group", round.group());
      json.writeNumberField("startSeconds", round.startNs() / 1e9);
      json.writeNumberField("healedSeconds", round.healedNs() / 1e9);
      json.writeNumberField("recoveredSeconds", round.recoveredNs() / 1e9);
      json.writeNumberField("secondsWithoutWrites", round.outageNs() / 1e9);
      json.writeStringField("failure", round.failure());
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeArrayFieldStart("promises");
    for (Verdict verdict : run.verdicts()) {
      json.writeStartObject();
      json.writeStringField("promise", verdict.promise());
      json.writeBooleanField("kept", verdict.isKept());
      json.writeNumberField("checked", verdict.checked());
      json.writeNumberField("undecided", verdict.undecided());
      json.writeNumberField("violations", verdict.violations().size());
      json.writeArrayFieldStart("firstViolations");
      for (Violation each : verdict.violations().stream().limit(VIOLATIONS_SHOWN).toList()) {
        json.writeString(String.format(Locale.ROOT, "%.3f s: %s", each.atNs() / 1e9, each.text()));
      }
      json.writeEndArray();
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeEndObject();
  }

  /**
   * Statistics of one kind of fault across all runs.
   *
   * @param outagesNs longest time without an acknowledged write in each round, ascending
   */
  public record FaultFigures(String group, String fault, long failed, List<Long> outagesNs) {

    private record Kind(String group, String fault) implements Comparable<Kind> {
      @Override
      public int compareTo(Kind other) {
        int byGroup = group.compareTo(other.group);
        return byGroup != 0 ? byGroup : fault.compareTo(other.fault);
      }
    }

    /** Sums up the faults of all runs, sorted by group and name. */
    public static List<FaultFigures> of(List<RunResult> runs) {
      Map<Kind, List<Round>> kinds = new TreeMap<>();
      for (RunResult run : runs) {
        run.rounds().stream()
            .filter(Round::isFault)
            .forEach(round ->
                kinds
                    .computeIfAbsent(new Kind(round.group(), round.fault()), k -> new ArrayList<>())
                    .add(round));
      }
      List<FaultFigures> figures = new ArrayList<>();
      kinds.forEach((kind, rounds) -> {
        List<Long> outages = new ArrayList<>(rounds.stream().map(Round::outageNs).toList());
        Collections.sort(outages);
        long failed = rounds.stream().filter(round -> !round.isPassed()).count();
        figures.add(new FaultFigures(kind.group(), kind.fault(), failed, outages));
      });
      return figures;
    }

    /** The given quantile of the outages, by nearest rank. */
    public double outageSeconds(double share) {
      int place = (int) Math.ceil(share * outagesNs.size()) - 1;
      return outagesNs.get(Math.max(0, place)) / 1e9;
    }
  }
}
