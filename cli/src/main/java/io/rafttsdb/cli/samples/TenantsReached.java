package io.rafttsdb.cli.samples;

import io.rafttsdb.cli.command.Answer;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.ProgramName;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.node.diagnosis.DiagnosisEndpoints;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.ast.Printer;
import io.rafttsdb.storage.model.Matcher;
import java.io.IOException;
import java.net.http.HttpClient;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The part of a delete's preview that says whose series a selector reaches. */
record TenantsReached(
    ClusterClient cluster,
    CommandConsole console,
    HttpClient client,
    String selector,
    @Nullable Instant start,
    @Nullable Instant end) {

  private static final int LISTED_MAX = 25;

  /** The series that are fetched to count them tenant by tenant, divided among the tenants. */
  private static final int FETCHED_MAX = 500_000;

  private record Count(String tenant, int series, boolean isExact) {}

  record Label(String label) {}

  /** {@code series} are those that match, or only the first ones unless {@code areAll}. */
  void show(List<Map<String, String>> series, boolean areAll)
      throws IOException, InterruptedException {
    String label = label();
    if (label.isEmpty()) {
      return;
    }
    List<Count> counts = new ArrayList<>(areAll ? counted(series, label) : fetched(label));
    counts.sort(Comparator.comparingInt((Count each) -> -each.series).thenComparing(Count::tenant));
    TextTable table = new TextTable(List.of("TENANT", "SERIES"));
    for (Count each : counts.subList(0, Math.min(counts.size(), LISTED_MAX))) {
      table.add(
          List.of(
              each.tenant.isEmpty() ? "(no tenant)" : Terminal.escaped(each.tenant),
              (each.isExact ? "" : "over ") + Humanize.count(each.series)));
    }
    table.print(console.out());
    if (counts.size() > LISTED_MAX) {
      console.say("and " + Humanize.count(counts.size() - LISTED_MAX) + " more");
    }
    if (counts.size() > 1) {
      warn(label, counts);
    }
  }

  private void warn(String label, List<Count> counts) {
    List<String> tenants =
        counts.stream().map(Count::tenant).filter(name -> !name.isEmpty()).toList();
    console.say(
        "warning: this reaches "
            + Humanize.count(tenants.size(), "tenant")
            + (tenants.size() < counts.size() ? ", and series of no tenant" : "")
            + ". To delete only the series of "
            + tenants.getFirst()
            + ":");
    console.say(
        "  "
            + ProgramName.calledAs()
            + " delete "
            + Terminal.shellWord(narrowed(label, tenants.getFirst()))
            + (start == null ? "" : " --start " + start)
            + (end == null ? "" : " --end " + end)
            + " --url "
            + cluster.url());
  }

  /** Empty without tenants. A tenant may read this report, but not the settings. */
  private String label() throws IOException, InterruptedException {
    Answer answer = cluster.request("GET", DiagnosisEndpoints.TENANTS).with("local", true).send();
    if (answer.statusCode() == 200) {
      return JsonRecords.read(answer.body(), Label.class).label;
    }
    console.say("warning: can't tell which tenants this reaches: " + answer.readable());
    return "";
  }

  private static List<Count> counted(List<Map<String, String>> series, String label) {
    Map<String, Integer> counts = new HashMap<>();
    series.forEach(each -> counts.merge(each.getOrDefault(label, ""), 1, Integer::sum));
    return counts.entrySet().stream()
        .map(each -> new Count(each.getKey(), each.getValue(), true))
        .toList();
  }

  /** The first series may all be one tenant's, so the others are asked for by name. */
  private List<Count> fetched(String label) throws IOException, InterruptedException {
    List<String> tenants = new ArrayList<>(List.of(""));
    tenants.addAll(
        request("/api/v1/label/" + label + "/values", selector)
            .send()
            .read(DeleteCommand.Names.class)
            .data());
    int max = Math.clamp(FETCHED_MAX / tenants.size(), 1, DeleteCommand.COUNTED_MAX);
    List<Count> counts = new ArrayList<>();
    for (String tenant : tenants) {
      byte[] answer =
          request("/api/v1/series", narrowed(label, tenant))
              .with("limit", max + 1)
              .sendWithRetries(client);
      int found = JsonRecords.read(answer, DeleteCommand.Found.class).data().size();
      if (found > 0) {
        counts.add(new Count(tenant, Math.min(found, max), found <= max));
      }
    }
    return counts;
  }

  private ClusterClient.Request request(String path, String matching) {
    return cluster
        .request("GET", path)
        .with("match[]", matching)
        .with("lookup", true)
        .with("start", start)
        .with("end", end);
  }

  /**
   * Adds the tenant's matcher to the selector. Parsing can't fail, since the node has accepted it.
   */
  private String narrowed(String label, String tenant) {
    VectorSelector parsed = (VectorSelector) new PromQl(QueryLimits.DEFAULT).parse(selector);
    List<Matcher> matchers = new ArrayList<>(parsed.matchers());
    matchers.add(new Matcher(Matcher.Type.EQUAL, label, tenant));
    return Printer.selector(matchers);
  }
}
