package io.rafttsdb.node.rules;

import io.rafttsdb.node.config.RuleSettings;
import io.rafttsdb.node.monitor.MemoryPool.MemoryRefused;
import io.rafttsdb.node.monitor.ScopedBudget;
import io.rafttsdb.node.query.ApiError;
import io.rafttsdb.node.query.RuleQueries.View;
import io.rafttsdb.node.rules.AlertingRule.Context;
import io.rafttsdb.node.rules.GroupStatus.RuleStatus;
import io.rafttsdb.node.rules.Recorded.Result;
import io.rafttsdb.node.rules.Rule.RuleFailure;
import io.rafttsdb.promql.PromQl.SeriesSource;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.QueryResult;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.promql.value.Value.Element;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SeriesView;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evaluates the rules of a group at one slot, in order. A rule's alerts and samples stay charged to
 * the group's budget, with the memory to commit them; a rule that fails leaves nothing charged. Not
 * thread-safe.
 */
final class GroupEvaluation {
  private static final Logger log = LoggerFactory.getLogger(GroupEvaluation.class);

  /** What a rule's status takes in the log entry, without its name and error. */
  private static final long STATUS_BYTES = 128;

  /** An entry of a map from labels to a time, without the labels' bytes. */
  private static final long RESTORED_BYTES = 128;

  /**
   * A rule leaves one part in this many of the room for alerts to the other rules. A flood that has
   * grown to the limit keeps its alerts, and would otherwise silence the whole group.
   */
  private static final int OTHER_RULES_SHARE = 16;

  /**
   * A slot to evaluate.
   *
   * @param slotMs the time that drives alert states
   * @param sampleMs the time at which rules query and record
   * @param shards how many the cluster has
   * @param watched wraps the storage to observe what is read
   * @param mayWait whether an unavailable storage makes the group retry; otherwise the rule fails
   */
  record Slot(
      long slotMs,
      long sampleMs,
      int shards,
      UnaryOperator<SeriesSource> watched,
      boolean mayWait) {}

  private final View storage;
  private final InstantSource clock;
  private final RuleSettings settings;
  private final RuleGroup group;
  private final Slot slot;
  private final boolean hasSeveralAlertingRules;
  private final Recorded recorded;
  private final List<Alert> alerts = new ArrayList<>();

  /**
   * The stored length of the group's active alerts: the new ones of the rules evaluated so far, and
   * the previous ones of the others. So a rule with a flood of alerts leaves room for the later
   * rules.
   */
  private long activeLength;

  /** Metrics of recording rules that failed; their series get no stale markers. */
  private final Set<String> failed = new HashSet<>();

  /** The ids of alerting rules that failed, and so keep their alerts as they are. */
  private final Set<String> unchanged = new HashSet<>();

  GroupEvaluation(
      View storage, InstantSource clock, RuleSettings settings, RuleGroup group, Slot slot) {
    this.storage = storage;
    this.clock = clock;
    this.settings = settings;
    this.group = group;
    this.slot = slot;
    this.hasSeveralAlertingRules = group.rules().stream().filter(Rule::isAlert).count() > 1;
    this.recorded = new Recorded(slot.sampleMs, slot.shards);
  }

  /** The samples to store, once {@link #evaluate} has returned. */
  Recorded recorded() {
    return recorded;
  }

  /** The group's alerts, once {@link #evaluate} has returned. */
  List<Alert> alerts() {
    return alerts;
  }

  /**
   * Evaluates all rules; a rule's error goes into its status.
   *
   * @param earlier the status at the previous slot; null for a new group
   * @param before the alerts at the previous slot
   * @param own metrics whose series at the previous slot belong to this group; those that have
   *     disappeared get stale markers
   */
  List<RuleStatus> evaluate(@Nullable GroupStatus earlier, List<Alert> before, Set<String> own)
      throws ApiError {
    Map<String, List<Alert>> byRule = before.stream().collect(Collectors.groupingBy(Alert::rule));
    List<String> ids = group.ruleIds();
    List<List<Alert>> had = new ArrayList<>();
    for (int place = 0; place < ids.size(); place++) {
      boolean isAlert = group.rules().get(place).isAlert();
      had.add(isAlert ? byRule.getOrDefault(ids.get(place), List.of()) : List.of());
      activeLength += activeLength(had.getLast());
    }
    List<RuleStatus> statuses = new ArrayList<>();
    for (int place = 0; place < ids.size(); place++) {
      Rule rule = group.rules().get(place);
      statuses.add(evaluate(rule, ids.get(place), had.get(place), earlier == null));
    }
    StoredAlerts.dropResolvedToFit(alerts);
    Set<String> metrics = new HashSet<>(own);
    metrics.removeAll(failed);
    markStale(earlier, before, metrics, statuses);
    return statuses;
  }

  /** Stale markers are not worth the slot: without them, series end after the lookback. */
  private void markStale(
      @Nullable GroupStatus earlier,
      List<Alert> before,
      Set<String> metrics,
      List<RuleStatus> statuses)
      throws ApiError {
    long stateBytes = EntrySize.KEYS_BYTES + alerts.stream().mapToLong(Alert::storedLength).sum();
    for (int place = 0; place < statuses.size(); place++) {
      stateBytes += STATUS_BYTES + group.rules().get(place).name().length();
      stateBytes += statuses.get(place).error().length();
    }
    try {
      recorded.end(seriesOfChanged(before), stateBytes, storage.budget());
      if (earlier != null && !metrics.isEmpty()) {
        recorded.end(storage.seriesAt(metrics, earlier.sampleMs()), stateBytes, storage.budget());
      }
    } catch (ApiError | MemoryRefused e) {
      log.warn("group {}: stale markers were left out: {}", group.name(), reason(e));
    }
  }

  /** The series of these alerts, except for those that an alert of a failed rule has too. */
  private Set<Labels> seriesOfChanged(List<Alert> before) {
    Map<Boolean, List<Alert>> isKept =
        before.stream().collect(Collectors.partitioningBy(each -> unchanged.contains(each.rule())));
    Set<Labels> series = new HashSet<>();
    isKept.getOrDefault(false, List.of()).forEach(each -> series.addAll(each.series()));
    isKept.getOrDefault(true, List.of()).forEach(each -> each.series().forEach(series::remove));
    return series;
  }

  private RuleStatus evaluate(Rule rule, String id, List<Alert> before, boolean isNew)
      throws ApiError {
    long atMs = clock.millis();
    long beginNanos = System.nanoTime();
    String error = "";
    int count = 0;
    int read = -1;
    storage.beginRule();
    try (ScopedBudget inputs = new ScopedBudget(storage.budget());
        ScopedBudget results = new ScopedBudget(storage.budget())) {
      FoundSeries found = new FoundSeries();
      List<Element> elements = value(rule.expr(), found::over, inputs);
      read = found.count;
      if (rule.isAlert()) {
        boolean restores = isNew && rule.forMs() > 0 && !elements.isEmpty();
        Map<Labels, Long> since = restores ? restoredActiveTimes(rule, inputs) : Map.of();
        count = alert(rule, id, before, elements, since, results);
      } else {
        count = record(rule, elements, results);
      }
      results.keep();
    } catch (ApiError | RuleFailure | RuntimeException e) { // even a bug must not stop the others
      error = reason(e);
      fail(rule, id, before);
    } finally {
      storage.endRule();
    }
    return new RuleStatus(error, atMs, System.nanoTime() - beginNanos, count, read);
  }

  /** The text of a failure; throws instead if the slot is to be tried again. */
  private String reason(Exception failure) throws ApiError {
    Exception known = failure instanceof RuntimeException e ? storage.error(e) : failure;
    if (known instanceof ApiError error
        && (error.type() == ApiError.Type.CANCELED
            || (error.type() == ApiError.Type.UNAVAILABLE && slot.mayWait))) {
      throw error;
    }
    return String.valueOf(known.getMessage());
  }

  /** Counts the series that an expression's selectors match; -1 if it has no selector. */
  private static final class FoundSeries {
    private int count = -1;

    SeriesSource over(SeriesSource source) {
      return selections -> {
        List<List<SeriesView>> series = source.select(selections);
        if (!selections.isEmpty()) {
          count = series.stream().mapToInt(List::size).sum();
        }
        return series;
      };
    }
  }

  /** A failed rule keeps its alerts, and its series get no stale markers. */
  private void fail(Rule rule, String id, List<Alert> before) {
    if (rule.isAlert()) {
      alerts.addAll(before);
      unchanged.add(id);
    } else {
      failed.add(rule.name());
    }
  }

  private List<Element> value(String expr, RequestBudget holder) throws ApiError, RuleFailure {
    return value(expr, source -> source, holder);
  }

  private List<Element> value(String expr, UnaryOperator<SeriesSource> seen, RequestBudget holder)
      throws ApiError, RuleFailure {
    UnaryOperator<SeriesSource> overlay =
        source -> seen.apply(recorded.over(slot.watched.apply(source), storage.budget()));
    QueryResult result = storage.instant(expr, slot.sampleMs, settings.lookback(), overlay, holder);
    return switch (result.value()) {
      case Value.Vector(long _, List<Element> elements) -> elements;
      case Value.Scalar(long _, double value) -> List.of(new Element(Labels.EMPTY, value));
      case Value.StringValue _, Value.Matrix _ ->
          throw new RuleFailure("rule result is not a vector or scalar");
    };
  }

  /** The entry's size is not checked: if it is too large, samples are dropped, not alerts. */
  private int alert(
      Rule rule,
      String id,
      List<Alert> before,
      List<Element> elements,
      Map<Labels, Long> since,
      RequestBudget budget)
      throws RuleFailure {
    long beforeLength = activeLength(before);
    long room = StoredAlerts.LENGTH_MAX - (activeLength - beforeLength);
    long forOthers = hasSeveralAlertingRules ? room / OTHER_RULES_SHARE : 0;
    // A rule whose alerts don't grow always has room, whatever an earlier release has stored.
    long lengthMax = Math.max(beforeLength, room - forOthers);
    ToLongFunction<SortedMap<String, String>> sinceMs =
        labels ->
            since.isEmpty()
                ? slot.slotMs
                : since.getOrDefault(Alert.builder(labels).build(), slot.slotMs);
    List<Alert> next;
    try (TemplateQueries queries = new TemplateQueries(this::value, storage.budget())) {
      Context context =
          new Context(
              settings, slot.slotMs, queries, sinceMs, lengthMax, budget, storage::halveTimeLeft);
      next = new AlertingRule(group, rule, id, context).next(before, elements);
    }
    Recorded.Draft draft = recorded.new Draft(budget);
    for (Alert each : next) {
      for (Labels series : each.series()) {
        double value = series.metricName().equals(Alert.SINCE_SERIES) ? each.activeMs() / 1000 : 1;
        boolean _ = draft.add(series, Result.of(value));
      }
    }
    draft.record();
    alerts.addAll(next);
    activeLength += activeLength(next) - beforeLength;
    return (int) next.stream().filter(Alert::isActive).count();
  }

  private static long activeLength(List<Alert> alerts) {
    return alerts.stream().filter(Alert::isActive).mapToLong(Alert::storedLength).sum();
  }

  /**
   * Restores activation times from ALERTS_FOR_STATE, so that alerts don't start over when their
   * group moves here from Prometheus.
   */
  private Map<Labels, Long> restoredActiveTimes(Rule rule, RequestBudget budget)
      throws ApiError, RuleFailure {
    Map<Labels, Long> since = new HashMap<>();
    String selector =
        Alert.SINCE_SERIES + "{" + Alert.NAME + "=" + Quoting.quote(rule.name()) + "}";
    for (Element each : value("last_over_time(" + selector + "[1h])", budget)) {
      long sinceMs = (long) (each.value() * 1000);
      if (sinceMs > 0 && sinceMs <= slot.slotMs) {
        budget.charge(RESTORED_BYTES + each.labels().canonical().length);
        since.put(each.labels().without(Labels.METRIC_NAME), sinceMs);
      }
    }
    return since;
  }

  /** Records all results of a rule, or none. */
  private int record(Rule rule, List<Element> elements, RequestBudget budget) throws RuleFailure {
    if (group.limit() > 0 && elements.size() > group.limit()) {
      throw new RuleFailure(
          "exceeded limit of " + group.limit() + " with " + elements.size() + " series");
    }
    Recorded.Draft draft = recorded.new Draft(budget);
    for (Element each : elements) {
      budget.checkDeadline();
      Histogram histogram = each.histogram();
      if (histogram != null) {
        budget.charge(histogram.memoryBytes());
      }
      Result result =
          histogram == null ? Result.of(each.value()) : new Result(0, histogram.toStored());
      if (!draft.add(group.recorded(rule, each.labels()), result)) {
        throw new RuleFailure(
            "vector contains metrics with the same labelset after applying rule labels");
      }
      if (!draft.total().fits(0)) {
        throw new RuleFailure(draft.total().excess());
      }
    }
    draft.record();
    return elements.size();
  }
}
