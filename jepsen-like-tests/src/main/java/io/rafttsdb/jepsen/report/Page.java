package io.rafttsdb.jepsen.report;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.checker.Checker.Verdict.Violation;
import io.rafttsdb.jepsen.history.History.NodeState;
import io.rafttsdb.jepsen.history.History.Operation;
import io.rafttsdb.jepsen.report.RunResult.Round;
import io.rafttsdb.jepsen.report.RunResult.Totals;
import io.rafttsdb.jepsen.report.Summary.FaultFigures;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A self-contained HTML report of all operations, node roles, faults and verdicts. */
public final class Page {

  private static final String TEMPLATE = "page.html";
  private static final String PLACE_OF_DATA = "\"DATA\"";
  private static final int VIOLATIONS_MAX = 50;
  private static final int TEXT_MAX = 200;

  private Page() {}

  public static void write(Path file, String environment, List<RunResult> runs) throws IOException {
    StringWriter data = new StringWriter();
    try (JsonGenerator json = new JsonFactory().createGenerator(data)) {
      Totals totals = Totals.of(runs);
      json.writeStartObject();
      json.writeStringField("environment", environment);
      json.writeNumberField("operations", totals.operations());
      json.writeNumberField("samples", totals.acknowledgedSamples());
      json.writeNumberField("seconds", totals.seconds());
      json.writeArrayFieldStart("faults");
      for (FaultFigures each : FaultFigures.of(runs)) {
        writeArray(
            json,
            each.group(),
            each.fault(),
            each.outagesNs().size(),
            each.failed(),
            each.outageSeconds(0.5),
            each.outageSeconds(0.99));
      }
      json.writeEndArray();
      json.writeArrayFieldStart("runs");
      for (RunResult run : runs) {
        write(json, run);
      }
      json.writeEndArray();
      json.writeEndObject();
    }
    try (InputStream template = Page.class.getResourceAsStream(TEMPLATE)) {
      if (template == null) {
        throw new IOException("no resource " + TEMPLATE);
      }
      String text = new String(template.readAllBytes(), UTF_8);
      Files.writeString(file, text.replace(PLACE_OF_DATA, data.toString().replace("</", "<\\/")));
    }
  }

  private static void write(JsonGenerator json, RunResult run) throws IOException {
    json.writeStartObject();
    json.writeStringField("name", run.name());
    json.writeStringField("seed", Long.toString(run.seed()));
    json.writeNumberField("nodes", run.nodes());
    json.writeArrayFieldStart("rounds");
    for (Round round : run.rounds()) {
      writeArray(
          json,
          round.fault(),
          millis(round.startNs()),
          millis(round.healedNs()),
          millis(round.recoveredNs()),
          round.failure());
    }
    json.writeEndArray();
    json.writeArrayFieldStart("promises");
    for (Verdict verdict : run.verdicts()) {
      json.writeStartObject();
      json.writeStringField("text", verdict.promise());
      json.writeBooleanField("kept", verdict.isKept());
      json.writeNumberField("checked", verdict.checked());
      json.writeNumberField("undecided", verdict.undecided());
      json.writeNumberField("broken", verdict.violations().size());
      json.writeArrayFieldStart("violations");
      for (Violation each : verdict.violations().stream().limit(VIOLATIONS_MAX).toList()) {
        writeArray(json, millis(each.atNs()), each.text());
      }
      json.writeEndArray();
      json.writeEndObject();
    }
    json.writeEndArray();
    writeStates(json, run.states());
    json.writeNumberField("shownOneOf", run.shownOneOf());
    writeOperations(json, run.shown());
    json.writeEndObject();
  }

  /** Writes only the states in which a node's role changed. */
  private static void writeStates(JsonGenerator json, List<NodeState> states) throws IOException {
    Map<String, String> last = new HashMap<>();
    json.writeArrayFieldStart("states");
    for (NodeState state : states) {
      String shown = state.ready() || state.term() < 0 ? state.role() : "starting";
      if (!shown.equals(last.put(state.node(), shown))) {
        writeArray(json, state.node(), millis(state.atNs()), shown, state.term());
      }
    }
    json.writeEndArray();
  }

  private static void writeOperations(JsonGenerator json, List<Operation> operations)
      throws IOException {
    json.writeArrayFieldStart("operations");
    for (Operation each : operations) {
      String text = each.action() + (each.note().isEmpty() ? "" : ": " + each.note());
      writeArray(
          json,
          each.client(),
          millis(each.startNs()),
          millis(each.endNs()),
          each.outcome().name(),
          each.node(),
          text.substring(0, Math.min(TEXT_MAX, text.length())));
    }
    json.writeEndArray();
  }

  private static long millis(long ns) {
    return ns / 1_000_000;
  }

  private static void writeArray(JsonGenerator json, Object... values) throws IOException {
    json.writeStartArray();
    for (Object value : values) {
      json.writePOJO(value);
    }
    json.writeEndArray();
  }
}
