package io.rafttsdb.node.overload;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.rules.file.RuleFile;
import io.rafttsdb.node.rules.template.Template;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The rows of rules, templates and the routes that manage them. */
final class RuleRows {

  private static final String YAML = "application/yaml";
  private static final List<String> PATHS = List.of("/config/v1/rules", "/rules");

  // As in the manual.
  static final int ENTRY_BYTES_MAX = 4 << 20;
  private static final int STORE_LENGTH_MAX = 32 << 20;

  private static final Pattern ERROR =
      Pattern.compile("\"lastError\":\"([^\"].*)|error expanding template: (.*)");

  private final List<Row> rows = new ArrayList<>();

  private RuleRows() {}

  static List<Row> all() {
    RuleRows table = new RuleRows();
    table.recordingRules();
    table.alertingRules();
    table.templates();
    table.files();
    table.listings();
    return table.rows;
  }

  private void recordingRules() {
    evaluated(
        "recording rule: a long subquery",
        limits ->
            record("quantile_over_time(0.5, vector(time())[" + QueryRows.longRange(limits) + "])"));
    evaluated(
        "recording rule: many selectors",
        limits ->
            record(
                QueryRows.sum(
                    QueryRows.selectorCount(limits),
                    i -> "count(" + QueryRows.selector(i) + at(limits) + ")")));
    evaluated(
        "recording rule: long labels",
        limits ->
            "{record: r, expr: 'm" + at(limits) + "', labels: {big: " + Setup.longValue() + "}}");
    evaluated(
        "recording rule: results for ten log entries",
        limits -> {
          String value = "x".repeat(Limits.tenTimes(ENTRY_BYTES_MAX, Setup.seriesCount(limits)));
          return "{record: r, expr: 'm" + at(limits) + "', labels: {big: " + value + "}}";
        });
    rows.set(rows.size() - 1, rows.getLast().filling());
  }

  private static String record(String expr) {
    return "{record: r, expr: '" + expr + "'}";
  }

  private void alertingRules() {
    // Two texts of this length for each alert take ten times the memory for reads.
    String half = "{{ printf \"%" + Setup.longValue().length() / 2 + "s\" $labels.id }}";
    evaluated(
        "alerting rule: long annotations",
        limits -> alert("m" + at(limits), "annotations: {a: '" + half + "', b: '" + half + "'}"));
    evaluated(
        "alerting rule: long labels",
        limits -> alert("m" + at(limits), "labels: {a: '" + half + "', b: '" + half + "'}"));
  }

  private static String alert(String expr, String fields) {
    return "{alert: a, expr: '" + expr + "', " + fields + "}";
  }

  private void templates() {
    evaluated(
        "template: a query for each alert",
        limits ->
            alert(
                "m" + at(limits), "annotations: {a: '{{ query \"m" + at(limits) + "\" | len }}'}"));
    template(
        "a large query",
        limits ->
            "{{ query \"quantile_over_time(0.5, vector(time())["
                + QueryRows.longRange(limits)
                + "])\" }}");
    template(
        "many query results in variables",
        limits -> {
          int count = limits.tenTimesReadMemory(200L * Setup.seriesCount(limits));
          StringBuilder text = new StringBuilder();
          for (int i = 0; i < count; i++) {
            text.append("{{ $v%d := query \"m%s + %1$d\" }}".formatted(i, at(limits)));
          }
          return text.toString();
        });
    template(
        "nested loops",
        limits -> {
          String all = "query \"m" + at(limits) + "\"";
          return "{{ $all := " + all + " }}" + "{{ range $all }}".repeat(3) + "{{ end }}".repeat(3);
        });
    template(
        "a wide printf", limits -> "{{ printf \"%" + limits.tenTimesReadMemory(1) + "d\" 1 }}");
    template(
        "a text that doubles",
        _ -> "{{ $a := \"x\" }}" + "{{ $a = print $a $a }}".repeat(Integer.SIZE) + "{{ $a }}");
    template(
        "a long replacement for each character",
        _ -> {
          String text = "(printf \"%" + (Template.LENGTH_MAX - 1) + "d\" 1)";
          return "{{ reReplaceAll \".\" " + text + " " + text + " }}";
        });
    template(
        "long texts in a recursion",
        _ ->
            "{{ define \"t\" }}"
                + ("{{ $a := printf \"%" + (Template.LENGTH_MAX - 1) + "d\" 1 }}").repeat(1_000)
                + "{{ template \"t\" }}{{ end }}{{ template \"t\" }}");
  }

  private void template(String name, Function<Limits, String> text) {
    evaluated(
        "template: " + name,
        limits -> alert("vector(1)", "annotations: {a: '" + text.apply(limits) + "'}"));
  }

  /**
   * The rules are evaluated at a time of their own, so their selectors name that of the samples.
   */
  private static String at(Limits limits) {
    return " @ " + limits.timeSeconds();
  }

  private void evaluated(String name, Function<Limits, String> rule) {
    rows.add(
        Row.ofEach(
            name,
            Setup.MORE_SERIES,
            (limits, client) -> {
              // A new group is evaluated at once, and at this interval only once.
              String group =
                  "{name: g, interval: 30m, labels: {client: '"
                      + client
                      + "'}, rules: ["
                      + rule.apply(limits)
                      + "]}";
              return node -> evaluate(node, group);
            }));
  }

  private static Outcome evaluate(NodeProcess node, String group)
      throws IOException, InterruptedException {
    // A new namespace, which can't have the status of an earlier one.
    String namespace = "n" + Thread.currentThread().threadId();
    String path = "/rules/" + namespace;
    Outcome stored = Request.post(path, YAML, group.getBytes(UTF_8)).run(node);
    if (stored.kind() != Outcome.Kind.ANSWERED) {
      return stored;
    }
    String target = "/api/v1/rules?file%5B%5D=" + namespace;
    AtomicReference<String> listing = new AtomicReference<>("");
    node.waitUntil(
        "the rule is evaluated",
        () -> {
          listing.set(node.send(Request.get(target + "&exclude_alerts=true")).text());
          return listing.get().matches("(?s).*\"health\":\"(ok|err)\".*");
        });
    // Only the start of a long reply is kept, and a rule's alerts come before its health.
    String withAlerts = node.send(Request.get(target)).text();
    node.require(Request.of("DELETE", path));
    Matcher error = ERROR.matcher(listing.get() + "\n" + withAlerts);
    return error.find()
        ? Outcome.ofError(error.group().replaceFirst("\",\".*", ""))
        : Outcome.answered("ok");
  }

  private void files() {
    for (String path : PATHS) {
      for (String method : List.of("POST", "PUT")) {
        rows.add(
            file(method, path, "too long", _ -> "a".repeat(Limits.TIMES * RuleFile.LENGTH_MAX))
                .covering(method + " " + path + "/{names...}"));
      }
    }
    String restore = "/api/v1/cluster/tenant-rules";
    rows.add(
        file("PUT", restore + "/t", "too long", _ -> "a".repeat(Limits.TIMES * RuleFile.LENGTH_MAX))
            .covering("PUT " + restore + "/{names...}"));
    String path = PATHS.getFirst();
    rows.add(
        file(
            "PUT",
            path,
            "many YAML nodes",
            _ ->
                "groups: [{name: g, rules: ["
                    + "{},".repeat(RuleFile.LENGTH_MAX / 3 - 20)
                    + "{}]}]"));
    rows.add(
        file(
            "POST",
            path,
            "many regular expressions",
            limits -> "{name: g, rules: [" + record(QueryRows.regexSelector(limits)) + "]}"));
    rows.add(
        file(
            "POST",
            path,
            "many aliases of a long rule",
            limits ->
                "{name: g, rules: [&r {record: r, expr: small, labels: {a: "
                    + "x".repeat(RuleFile.LENGTH_MAX / 2)
                    + "}}"
                    + ", *r".repeat(limits.tenTimesReadMemory(RuleFile.LENGTH_MAX / 2))
                    + "]}"));
  }

  private static Row file(String method, String path, String what, Function<Limits, String> text) {
    return Row.of(
            method + " " + path + "/{names...}: " + what,
            Setup.EMPTY,
            limits ->
                Request.of(method, path + "/n").withBody(YAML, text.apply(limits).getBytes(UTF_8)))
        .inFamily("rule file");
  }

  /** Offers ten times the rules that the cluster stores, up to the first refusal. */
  static void fillStore(NodeProcess node) throws IOException, InterruptedException {
    String rule = "{alert: a%d, expr: nothing, annotations: {a: " + "x".repeat(10_000) + "}}";
    List<String> rules = new ArrayList<>();
    for (int i = 0; i < RuleFile.LENGTH_MAX / rule.length() - 10; i++) {
      rules.add(rule.formatted(i));
    }
    byte[] group = ("{name: g, interval: 30m, rules: " + rules + "}").getBytes(UTF_8);
    Outcome outcome = Outcome.answered("");
    for (int i = 0; i < Limits.tenTimes(STORE_LENGTH_MAX, group.length); i++) {
      outcome = Request.post("/rules/n" + i, YAML, group).run(node);
      if (outcome.kind() != Outcome.Kind.ANSWERED) {
        break;
      }
    }
    if (outcome.kind() != Outcome.Kind.REFUSED) {
      throw new AssertionError("expected a limit on the stored rules, got " + outcome);
    }
  }

  private void listings() {
    listing("GET /api/v1/rules", "/api/v1/rules");
    listing("GET /api/v1/alerts", "/api/v1/alerts");
    for (String path : PATHS) {
      listing("GET " + path, path);
      listing("GET " + path + "/{names...}", path + "/n0");
    }
    for (String path : PATHS) {
      String route = "DELETE " + path + "/{names...}";
      rows.add(
          Row.of(
                  route + ": of a full store",
                  Setup.MANY_RULES,
                  _ ->
                      node -> {
                        NodeProcess.Reply reply =
                            node.send(
                                Request.of("DELETE", path + "/n" + (1 + PATHS.indexOf(path))));
                        return reply.status() == 404 ? Outcome.answered("gone") : Outcome.of(reply);
                      })
              .covering(route));
    }
  }

  private void listing(String route, String target) {
    rows.add(
        Row.of(route + ": of a full store", Setup.MANY_RULES, _ -> Request.get(target))
            .covering(route));
  }
}
