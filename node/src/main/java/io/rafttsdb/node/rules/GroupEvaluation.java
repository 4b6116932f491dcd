package io.rafttsdb.node.rules;

import io.rafttsdb.node.config.RuleSettings;
import io.rafttsdb.node.query.ApiError;
import io.rafttsdb.node.query.RuleQueries.View;
import io.rafttsdb.node.rules.GroupStatus.RuleStatus;
import io.rafttsdb.node.rules.Recorded.Result;
import io.rafttsdb.node.rules.Rule.RuleFailure;
import io.rafttsdb.node.template.Template.AlertValues.Sample;
import io.rafttsdb.promql.PromQl.SeriesSource;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.promql.value.Value.Element;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SeriesView;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Evaluates the rules of a group at one slot, in order. Not thread-safe. */
final class GroupEvaluation {

  /**
   * Limit on the characters in the labels and annotations of a group's alerts: they go into the
   * Raft log.
   */
  private static final long ALERTS_LENGTH_MAX = 1 << 20;

  /**
   * A slot to evaluate.
   *
   * @param slotMs the time that drives alert states
   * @param sampleMs the time at which rules query and record
   * @param watched wraps the storage to observe what is read
   * @param mayWait whether an unavailable storage makes the group retry; otherwise the rule fails
   */
  record Slot(long slotMs, long sampleMs, UnaryOperator<SeriesSource> watched, boolean mayWait) {}

  private final View storage;
  private final InstantSource clock;
  private final RuleSettings settings;
  private final RuleGroup group;
  private final Slot slot;
  private final Recorded recorded;
  private final List<Alert> alerts = new ArrayList<>();
  private long alertsLength;

  /** Metrics of recording rules that failed; their series get no stale markers. */
  private final Set<String> failed = new HashSet<>();

  private final Set<Labels> present = new HashSet<>();

  GroupEvaluation(
      View storage, InstantSource clock, RuleSettings settings, RuleGroup group, Slot slot) {
    this.storage = storage;
    this.clock = clock;
    this.settings = settings;
    this.group = group;
    this.slot = slot;
    this.recorded = new Recorded(slot.sampleMs);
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
      throws ApiError, InterruptedException {
    List<RuleStatus> statuses = new ArrayList<>();
    for (int place = 0; place < group.rules().size(); place++) {
      String name = Alert.ruleOf(group, place);
      List<Alert> had =
          group.rules().get(place).isAlert()
              ? before.stream().filter(each -> each.rule().equals(name)).toList()
              : List.of();
      statuses.add(evaluate(place, had, earlier == null));
    }
    Set<Labels> gone = new HashSet<>();
    before.forEach(each -> gone.addAll(each.series()));
    Set<String> metrics = new HashSet<>(own);
    metrics.removeAll(failed);
    if (earlier != null && !metrics.isEmpty()) {
      gone.addAll(storage.seriesAt(metrics, earlier.sampleMs()));
    }
    gone.removeAll(present);
    recorded.end(gone);
    return statuses;
  }

  private RuleStatus evaluate(int place, List<Alert> before, boolean isNew)
      throws ApiError, InterruptedException {
    Rule rule = group.rules().get(place);
    long atMs = clock.millis();
    long beginNanos = System.nanoTime();
    String error = "";
    int count = 0;
    int read = -1;
    try {
      FoundSeries found = new FoundSeries();
      List<Element> elements = value(rule.expr(), found::over);
      read = found.count;
      count = rule.isAlert() ? alert(place, before, elements, isNew) : record(rule, elements);
    } catch (ApiError e) {
      if (slot.mayWait && e.type() == ApiError.Type.UNAVAILABLE) {
        throw e;
      }
      error = fail(rule, before, String.valueOf(e.getMessage()));
    } catch (RuleFailure e) {
      error = fail(rule, before, String.valueOf(e.getMessage()));
    } catch (RuntimeException e) { // a bug in one rule must not stop the others
      error = fail(rule, before, e.toString());
    }
    return new RuleStatus(error, atMs, System.nanoTime() - beginNanos, count, read);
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
  private String fail(Rule rule, List<Alert> before, String reason) {
    if (rule.isAlert()) {
      keep(before);
    } else {
      failed.add(rule.name());
    }
    return reason;
  }

  private void keep(List<Alert> ofRule) {
    alerts.addAll(ofRule);
    ofRule.forEach(each -> present.addAll(each.series()));
  }

  private List<Element> value(String expr) throws ApiError, RuleFailure, InterruptedException {
    return value(expr, source -> source);
  }

  private List<Element> value(String expr, UnaryOperator<SeriesSource> seen)
      throws ApiError, RuleFailure, InterruptedException {
    UnaryOperator<SeriesSource> overlay =
        source -> seen.apply(recorded.over(slot.watched.apply(source)));
    return switch (storage.instant(expr, slot.sampleMs, overlay).value()) {
      case Value.Vector(long _, List<Element> elements) -> elements;
      case Value.Scalar(long _, double value) -> List.of(new Element(Labels.EMPTY, value));
      case Value.StringValue _, Value.Matrix _ ->
          throw new RuleFailure("rule result is not a vector or scalar");
    };
  }

  private int alert(int place, List<Alert> before, List<Element> elements, boolean isNew)
      throws ApiError, RuleFailure, InterruptedException {
    Rule rule = group.rules().get(place);
    Map<SortedMap<String, String>, Long> since =
        isNew && rule.forMs() > 0 && !elements.isEmpty() ? restoredActiveTimes(rule) : Map.of();
    List<Alert> next =
        new AlertingRule(group, place, settings, this::samples, slot.slotMs)
            .next(before, elements, labels -> since.getOrDefault(labels, slot.slotMs));
    long length = alertsLength + next.stream().mapToLong(GroupEvaluation::length).sum();
    if (length > ALERTS_LENGTH_MAX) {
      throw new RuleFailure(
          "expected alerts of at most " + ALERTS_LENGTH_MAX + " characters in a group, got more");
    }
    alertsLength = length;
    keep(next);
    for (Alert each : next) {
      for (Labels series : each.series()) {
        double value = series.metricName().equals(Alert.SINCE_SERIES) ? each.activeMs() / 1000 : 1;
        boolean _ = recorded.add(series, Result.of(value));
      }
    }
    return (int) next.stream().filter(Alert::isActive).count();
  }

  private static long length(Alert alert) {
    long length = alert.rule().length();
    for (SortedMap<String, String> texts : List.of(alert.labels(), alert.annotations())) {
      for (Map.Entry<String, String> each : texts.entrySet()) {
        length += each.getKey().length() + each.getValue().length();
      }
    }
    return length;
  }

  /**
   * Restores activation times from ALERTS_FOR_STATE, so that alerts don't start over when their
   * group moves here from Prometheus.
   */
  private Map<SortedMap<String, String>, Long> restoredActiveTimes(Rule rule)
      throws ApiError, RuleFailure, InterruptedException {
    Map<SortedMap<String, String>, Long> since = new HashMap<>();
    String selector = "{" + Alert.NAME + "=" + Quoting.quote(rule.name()) + "}";
    for (Element each : value("last_over_time(" + Alert.SINCE_SERIES + selector + "[1h])")) {
      long sinceMs = (long) (each.value() * 1000);
      if (sinceMs > 0 && sinceMs <= slot.slotMs) {
        since.put(Alert.texts(each.labels().without(Labels.METRIC_NAME)), sinceMs);
      }
    }
    return since;
  }

  /** Implements {@code query} in templates. */
  private List<Sample> samples(String expr) {
    try {
      return value(expr).stream()
          .map(each -> new Sample(Alert.texts(each.labels()), each.value()))
          .toList();
    } catch (ApiError | RuleFailure e) {
      throw new EvaluationError(String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new EvaluationError("interrupted");
    }
  }

  /** Records all results of a rule, or none. */
  private int record(Rule rule, List<Element> elements) throws RuleFailure {
    if (group.limit() > 0 && elements.size() > group.limit()) {
      throw new RuleFailure(
          "exceeded limit of " + group.limit() + " with " + elements.size() + " series");
    }
    Map<Labels, Result> results = new LinkedHashMap<>();
    for (Element each : elements) {
      Histogram histogram = each.histogram();
      Result result =
          histogram == null ? Result.of(each.value()) : new Result(0, histogram.toStored());
      if (results.put(group.recorded(rule, each.labels()), result) != null) {
        throw new RuleFailure(
            "vector contains metrics with the same labelset after applying rule labels");
      }
    }
    results.forEach((labels, result) -> {
      present.add(labels);
      boolean _ = recorded.add(labels, result);
    });
    return results.size();
  }
}
