package io.rafttsdb.node.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.admission.RequestTimedOut;
import io.rafttsdb.node.admission.ScopedBudget;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.JsonOutput;
import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.api.ReadToken;
import io.rafttsdb.node.api.ReadyShards;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.query.ReadParameters;
import io.rafttsdb.node.query.RuleQueries;
import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.notify.Alertmanager;
import io.rafttsdb.node.rules.state.Alert;
import io.rafttsdb.node.rules.state.GroupStatus;
import io.rafttsdb.node.rules.state.RuleStatus;
import io.rafttsdb.node.rules.state.RuleStore;
import io.rafttsdb.node.rules.state.SlotStore;
import io.rafttsdb.node.rules.state.SlotStore.Slot;
import io.rafttsdb.node.rules.state.StoredGroup;
import io.rafttsdb.node.shard.Leaderless;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.ast.NumberText;
import io.rafttsdb.promql.ast.Printer;
import io.rafttsdb.promql.value.QueryException.InvalidQuery;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Sha256;
import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * {@code GET /api/v1/rules}, {@code /alerts} and {@code /alertmanagers}, in Prometheus's format.
 * The alerts are parsed and written one group at a time, so a request needs the memory of the
 * largest.
 */
record RuleListing(
    ShardTable table,
    RuleStore store,
    SlotStore state,
    GroupHealth health,
    RuleQueries queries,
    PromQl engine) {

  /** The spellings that Go's ParseBool accepts. */
  private static final Set<String> TRUE = Set.of("1", "t", "T", "true", "True", "TRUE");

  private static final Set<String> FALSE = Set.of("", "0", "f", "F", "false", "False", "FALSE");

  private static final String NEVER = "0001-01-01T00:00:00Z";

  /** What a request holds for each group that it lists. */
  private static final int GROUP_BYTES = 128;

  /** Prometheus's order. */
  private static final Comparator<StoredGroup> BY_NAMES =
      Comparator.comparing(StoredGroup::namespace).thenComparing(each -> each.group().name());

  /**
   * The request's filter on rules.
   *
   * @param type {@code alert}, {@code record}, or empty for both
   * @param files names, as are {@code groups} and {@code rules}; empty: all
   * @param matchers at least one set must match the labels; empty: no restriction
   */
  private record Filter(
      String type,
      Set<String> files,
      Set<String> groups,
      Set<String> rules,
      List<List<Matcher>> matchers) {

    boolean takes(StoredGroup group) {
      return isIn(files, group.namespace()) && isIn(groups, group.group().name());
    }

    boolean takes(RuleGroup group, Rule rule) {
      return (type.isEmpty() || type.equals(rule.isAlert() ? "alert" : "record"))
          && isIn(rules, rule.name())
          && (matchers.isEmpty() || matchers.stream().anyMatch(each -> fits(each, group, rule)));
    }

    private static boolean isIn(Set<String> names, String name) {
      return names.isEmpty() || names.contains(name);
    }

    private static boolean fits(List<Matcher> matchers, RuleGroup group, Rule rule) {
      return matchers.stream()
          .allMatch(matcher -> {
            String ofGroup = group.labels().getOrDefault(matcher.name(), "");
            return matcher.matches(rule.labels().getOrDefault(matcher.name(), ofGroup));
          });
    }
  }

  /** A rule with the labels of its group. */
  private record ShownRule(
      Rule rule,
      SortedMap<String, String> labels,
      List<Alert> alerts,
      @Nullable RuleStatus status,
      GroupHealth.Verdict ofGroup) {

    /** Its own error, or else that of a group that stands still. */
    String problem() {
      String own = status == null ? "" : status.problem();
      return own.isEmpty() && ofGroup.isOverdue() ? ofGroup.reason() : own;
    }

    /** The state of its most advanced alert. */
    String state() {
      return status == null
          ? "unknown"
          : alerts.stream()
              .map(Alert::state)
              .min(Comparator.comparing(state -> state != Alert.State.FIRING))
              .orElse(Alert.State.INACTIVE)
              .text();
    }
  }

  /** {@code places} are the indexes of the rules that the filter takes. */
  private record ShownGroup(StoredGroup stored, BitSet places) {}

  private List<StoredGroup> groups(HttpRequest request) throws ApiError, InterruptedException {
    List<StoredGroup> groups = new ArrayList<>();
    String tenant = request.tenant();
    // The operator's rules would reveal other users' series.
    if (request.userLabel() == null || !tenant.isEmpty()) {
      var _ = ReadyShards.of(table);
      try {
        groups.addAll(isStale(request) ? store.applied(tenant) : store.read(tenant));
      } catch (StoreUnavailable e) {
        throw ApiError.unavailable(e.getMessage() + Leaderless.STALE_HINT);
      }
    }
    groups.sort(BY_NAMES);
    return groups;
  }

  /** A read that bounds its staleness is a linearizable one here. */
  private static boolean isStale(HttpRequest request) {
    ReadParameters parameters = new ReadParameters(request);
    return parameters.text("consistency").equals("stale")
        && parameters.text("max_staleness").isEmpty()
        && request.header(ReadToken.HEADER) == null;
  }

  private HttpReply success(HttpRequest request, PrometheusApi.JsonWriter data) {
    Optional<String> age =
        isStale(request) ? Leaderless.warning(table.home().stream().toList()) : Optional.empty();
    return PrometheusApi.success(data, age.stream().toList(), List.of());
  }

  HttpReply alerts(HttpRequest request) throws ApiError, InterruptedException {
    List<StoredGroup> groups = groups(request);
    return queries.reply(
        request.tenant(),
        writingBytes(groups),
        _ ->
            success(
                request,
                json -> {
                  json.open().key("alerts").raw("[");
                  String separator = "";
                  for (StoredGroup group : groups) {
                    for (Alert alert : activeAlerts(group)) {
                      json.raw(separator);
                      write(json, alert);
                      separator = ",";
                    }
                  }
                  json.raw("]");
                  json.close();
                }));
  }

  /** The memory for writing the largest of these groups. */
  private long writingBytes(List<StoredGroup> groups) {
    long bytes = 0;
    for (StoredGroup each : groups) {
      long ofRules = RuleGroup.memoryBytes(List.of(each.group()));
      bytes = Math.max(bytes, ofRules + state.alerts(each.key()).parsedBytes());
    }
    return bytes + (long) GROUP_BYTES * groups.size();
  }

  private List<Alert> activeAlerts(StoredGroup group) {
    return state.alerts(group.key()).parse().stream().filter(Alert::isActive).toList();
  }

  /** The configured Alertmanagers; every node that evaluates a group sends to all of them. */
  HttpReply alertmanagers(HttpRequest request) {
    List<URI> addresses =
        request.userLabel() == null ? store.settings().alertmanagers() : List.of();
    return PrometheusApi.success(json -> {
      json.open().key("activeAlertmanagers");
      json.array(addresses, url -> json.open().field("url", url + Alertmanager.PATH).close());
      json.key("droppedAlertmanagers").strings(List.of());
      json.close();
    });
  }

  HttpReply rules(HttpRequest request) throws ApiError, InterruptedException {
    ReadParameters parameters = new ReadParameters(request);
    boolean excludesAlerts = excludesAlerts(parameters);
    int limit = groupLimit(parameters);
    List<StoredGroup> groups = from(parameters.text("group_next_token"), groups(request));
    return queries.reply(
        request.tenant(),
        writingBytes(groups),
        budget -> {
          List<ShownGroup> shown = shown(groups, filter(parameters, budget), budget);
          List<ShownGroup> now = shown.subList(0, Math.min(shown.size(), limit));
          return success(
              request,
              json -> {
                json.open().key("groups");
                json.array(now, group -> write(json, group, excludesAlerts, budget));
                if (now.size() < shown.size()) {
                  json.field("groupNextToken", token(shown.get(now.size()).stored));
                }
                json.close();
              });
        });
  }

  private Filter filter(ReadParameters parameters, RequestBudget budget) throws ApiError {
    HttpRequest request = parameters.request();
    String type = parameters.text("type").toLowerCase(Locale.ROOT);
    if (!Set.of("", "alert", "record").contains(type)) {
      throw ApiError.badParameter("type", "not supported value \"" + type + "\"");
    }
    return new Filter(
        type,
        names(request, "file"),
        names(request, "rule_group"),
        names(request, "rule_name"),
        parameters.matcherSets(engine, budget));
  }

  /** Prometheus's parameters end in brackets. Mimir's don't, and Grafana takes a node for Mimir. */
  private static Set<String> names(HttpRequest request, String parameter) {
    Set<String> names = new HashSet<>(request.parameterValues(parameter));
    names.remove("");
    names.addAll(request.parameterValues(parameter + "[]"));
    return names;
  }

  private static boolean excludesAlerts(ReadParameters parameters) throws ApiError {
    String text = parameters.text("exclude_alerts");
    if (!TRUE.contains(text) && !FALSE.contains(text)) {
      throw ApiError.badParameter("exclude_alerts", "expected true or false, got \"" + text + "\"");
    }
    return TRUE.contains(text);
  }

  /** The groups from the one with this token on; all for an empty token. */
  private static List<StoredGroup> from(String first, List<StoredGroup> groups) throws ApiError {
    List<StoredGroup> rest =
        groups.stream().dropWhile(each -> !first.isEmpty() && !token(each).equals(first)).toList();
    if (rest.isEmpty() && !first.isEmpty()) {
      throw ApiError.badParameter(
          "group_next_token",
          "invalid group_next_token '" + first + "'. were rule groups changed?");
    }
    return rest;
  }

  private static int groupLimit(ReadParameters parameters) throws ApiError {
    String name = "group_limit";
    if (parameters.text(name).isEmpty() && !parameters.text("group_next_token").isEmpty()) {
      throw ApiError.badParameter(
          "group_next_token",
          "group_limit needs to be present in order to paginate over the groups");
    }
    String noNumber = "group_limit needs to be a valid number, got \"";
    long limit =
        parameters.number(
            name, Long.MAX_VALUE, text -> ApiError.badParameter(name, noNumber + text + "\""));
    if (limit <= 0) {
      throw ApiError.badParameter(name, "group_limit needs to be greater than 0");
    }
    return (int) Math.min(limit, Integer.MAX_VALUE);
  }

  /** Computed as in recent Prometheus versions; opaque to clients. */
  private static String token(StoredGroup group) {
    byte[] names = (group.namespace() + ";" + group.group().name()).getBytes(UTF_8);
    return HexFormat.of().formatHex(Sha256.newDigest().digest(names));
  }

  /** The groups of which the filter takes a rule. */
  private static List<ShownGroup> shown(
      List<StoredGroup> groups, Filter filter, RequestBudget budget) {
    List<ShownGroup> shown = new ArrayList<>();
    for (StoredGroup stored : groups) {
      List<Rule> rules = filter.takes(stored) ? stored.group().rules() : List.of();
      BitSet places = new BitSet();
      for (int place = 0; place < rules.size(); place++) {
        budget.checkDeadline();
        places.set(place, filter.takes(stored.group(), rules.get(place)));
      }
      if (!places.isEmpty()) {
        shown.add(new ShownGroup(stored, places));
      }
    }
    return shown;
  }

  private void write(
      JsonOutput json, ShownGroup shown, boolean excludesAlerts, RequestBudget budget)
      throws IOException {
    RuleGroup group = shown.stored.group();
    Slot last = state.slot(shown.stored.key());
    GroupStatus status = last == null ? null : last.status();
    // If the group has changed since its last evaluation, the statuses belong to other rules.
    List<RuleStatus> known =
        status == null || status.rules().size() != group.rules().size()
            ? List.of()
            : status.rules();
    Map<String, List<Alert>> alerts =
        activeAlerts(shown.stored).stream().collect(Collectors.groupingBy(Alert::rule));
    List<String> ids = alerts.isEmpty() ? List.of() : group.ruleIds();
    GroupHealth.Verdict verdict = health.of(shown.stored);
    json.open().field("name", group.name()).field("file", shown.stored.namespace());
    json.key("rules");
    json.array(
        shown.places.stream().boxed().toList(),
        place -> {
          Rule rule = group.rules().get(place);
          SortedMap<String, String> labels = new TreeMap<>(group.labels());
          labels.putAll(rule.labels());
          List<Alert> active =
              alerts.isEmpty() ? List.of() : alerts.getOrDefault(ids.get(place), List.of());
          RuleStatus ofRule = known.isEmpty() ? null : known.get(place);
          write(json, new ShownRule(rule, labels, active, ofRule, verdict), excludesAlerts, budget);
        });
    json.key("interval").raw(seconds(shown.stored.plan(store.settings()).intervalMs()));
    if (status != null && status.carryover().delayMs() > 0) {
      json.key("delay").raw(seconds(status.carryover().delayMs()));
    }
    if (status != null) {
      json.field("lastQueryTime", Instant.ofEpochMilli(status.sampleMs()).toString());
    }
    json.field("limit", group.limit());
    json.field("health", verdict.health().text());
    if (!verdict.reason().isEmpty()) {
      json.field("lastError", verdict.reason());
    }
    writeTimes(
        json, status == null ? 0 : status.nanos(), status == null ? null : status.evaluatedMs());
    json.close();
  }

  /** {@code lastMs} is null if never evaluated. */
  private static void writeTimes(JsonOutput json, long nanos, @Nullable Long lastMs)
      throws IOException {
    json.key("evaluationTime").raw(NumberText.plain(nanos / 1e9));
    json.field("lastEvaluation", lastMs == null ? NEVER : Instant.ofEpochMilli(lastMs).toString());
  }

  private void write(JsonOutput json, ShownRule shown, boolean excludesAlerts, RequestBudget budget)
      throws IOException {
    Rule rule = shown.rule;
    RuleStatus status = shown.status;
    json.open();
    if (rule.isAlert()) {
      json.field("state", shown.state());
    }
    json.field("name", rule.name()).field("query", query(rule, budget));
    if (rule.isAlert()) {
      json.key("duration").raw(seconds(rule.forMs()));
      json.key("keepFiringFor").raw(seconds(rule.keepFiringForMs()));
    }
    json.key("labels").object(shown.labels, json::string);
    if (rule.isAlert()) {
      json.key("annotations").object(rule.annotations(), json::string);
      if (excludesAlerts) {
        json.key("alerts").raw("null");
      } else {
        json.key("alerts").array(shown.alerts, alert -> write(json, alert));
      }
    }
    if (shown.problem().isEmpty()) {
      json.field("health", status == null ? "unknown" : "ok");
    } else {
      json.field("health", "err").field("lastError", shown.problem());
    }
    if (status != null && status.read() >= 0) { // vmalert's field
      json.field("lastSeriesFetched", status.read());
    }
    writeTimes(
        json, status == null ? 0 : status.nanos(), status == null ? null : status.evaluatedMs());
    json.field("type", rule.isAlert() ? "alerting" : "recording").close();
  }

  private static void write(JsonOutput json, Alert alert) throws IOException {
    json.open().key("labels").object(alert.labels(), json::string);
    json.key("annotations").object(alert.annotations(), json::string);
    json.field("state", alert.state().text());
    json.field("activeAt", Instant.ofEpochMilli(alert.activeMs()).toString());
    if (alert.keptMs() > 0) {
      json.field("keepFiringSince", Instant.ofEpochMilli(alert.keptMs()).toString());
    }
    json.field("value", alert.valueText()).close();
  }

  /**
   * The expression as Prometheus prints it, or as written if it needs a feature that this node
   * lacks, or more memory or time than the request has left.
   */
  private String query(Rule rule, RequestBudget budget) {
    try (ScopedBudget tree = new ScopedBudget(budget)) {
      return Printer.print(engine.parse(rule.expr(), tree), tree);
    } catch (InvalidQuery | MemoryRefused | RequestTimedOut e) {
      return rule.expr();
    }
  }

  private static String seconds(long ms) {
    return NumberText.plain(ms / 1000.0);
  }
}
