package io.rafttsdb.bench;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.io.StringWriter;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Figures of queries as a table with ratios, and as JSON. */
record QueriesReport(Map<Workload, List<QueryFigures>> byWorkload) {

  /** One row per query. In brackets: the first system's median divided by this system's. */
  String table() {
    StringBuilder table = new StringBuilder();
    byWorkload.forEach((workload, all) -> table(table, workload, all));
    return table
        .append("p50 / p90 ms, CPU ms; in brackets the first system's p50 divided by this one's.\n")
        .toString();
  }

  private static void table(StringBuilder table, Workload workload, List<QueryFigures> all) {
    Set<String> systems = new LinkedHashSet<>();
    Set<String> queries = new LinkedHashSet<>();
    all.forEach(figures -> {
      systems.add(figures.system());
      queries.add(figures.query());
    });
    table.append("\n| ").append(workload.name()).append(" |");
    systems.forEach(system -> table.append(' ').append(system).append(" |"));
    table.append("\n|---|").append("---:|".repeat(systems.size())).append('\n');
    for (String query : queries) {
      table.append("| ").append(query).append(" |");
      double first = 0;
      for (String system : systems) {
        QueryFigures figures =
            all.stream()
                .filter(f -> f.query().equals(query) && f.system().equals(system))
                .findFirst()
                .orElseThrow();
        table.append(
            String.format(
                Locale.ROOT,
                " %.2f / %.2f, %.1f",
                figures.p50Ms(),
                figures.p90Ms(),
                figures.cpuMs()));
        if (first == 0) {
          first = figures.p50Ms();
        } else {
          table.append(String.format(Locale.ROOT, " (%.2f)", first / figures.p50Ms()));
        }
        table.append(" |");
      }
      table.append('\n');
    }
  }

  String json() throws IOException {
    StringWriter text = new StringWriter();
    try (JsonGenerator json = new JsonFactory().createGenerator(text)) {
      json.useDefaultPrettyPrinter();
      json.writeStartObject();
      json.writeNumberField("processors", Runtime.getRuntime().availableProcessors());
      json.writeArrayFieldStart("queries");
      for (Map.Entry<Workload, List<QueryFigures>> entry : byWorkload.entrySet()) {
        for (QueryFigures figures : entry.getValue()) {
          json.writeStartObject();
          json.writeStringField("workload", entry.getKey().name());
          json.writeStringField("system", figures.system());
          json.writeStringField("query", figures.query());
          json.writeNumberField("p50_ms", figures.p50Ms());
          json.writeNumberField("p90_ms", figures.p90Ms());
          json.writeNumberField("cpu_ms", figures.cpuMs());
          json.writeNumberField("bytes", figures.bytes());
          json.writeEndObject();
        }
      }
      json.writeEndArray();
      json.writeEndObject();
    }
    return text + "\n";
  }
}
