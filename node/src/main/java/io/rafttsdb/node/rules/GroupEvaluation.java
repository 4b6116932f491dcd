package io.rafttsdb.node.rules;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.admission.ScopedBudget;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.query.RuleQueries.View;
import io.rafttsdb.node.rules.AlertingRule.Context;
import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.file.Rule.RuleFailure;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.Alert;
import io.rafttsdb.node.rules.state.Recorded;
import io.rafttsdb.node.rules.state.Recorded.Result;
import io.rafttsdb.node.rules.state.RuleStatus;
import io.rafttsdb.node.settings.RuleSettings;
import io.rafttsdb.promql.SeriesSource;
import io.rafttsdb.promql.ast.Printer;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.QueryResult;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.promql.value.Value.Element;
import io.rafttsdb.storage.api.AppendResult.Reason;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.Samples;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evaluates the rules of a group at one slot, in order. A rule's alerts and samples stay charged to
 * the group's budget, with the memory to commit them; a rule that fails leaves nothing charged. Not
 * thread-safe.
 */
final class GroupEvaluation {
  private static final Logger log = LoggerFactory.getLogger(GroupEvaluation.class);

  /** The size of an entry in a map from labels to a time, without the labels' bytes. */
  private static final long RESTORED_BYTES = 128;

  /**
   * A rule that lacks memory is tried again with less room for alerts. Below this size it fails.
   */
  private static final long ALERT_ROOM_MIN = 64 << 10;

  /** How long an alert may go unevaluated and still keep its time when its group moves here. */
  private static final Duration RESTORED_WITHIN = Duration.ofHours(1);

  /**
   * The key under which the start time of omitted alerts is restored. They were only counted, and
   * so have no series of their own.
   */
  private static final Labels OMITTED = Labels.of(Alert.OMITTED_LABEL, "true");

  /** What a slot does with a rule. */
  enum Step {
    EVALUATE,
    /** The recording rule runs and later rules see its results, but they are not stored. */
    WITHHOLD,
    /** The rule's query does not run. It records nothing, or its alerts go on as they are. */
    SKIP
  }

  /**
   * A slot to evaluate.
   *
   * @param slotMs the time that drives alert states
   * @param sampleMs the time at which rules query and record
   * @param mayWait whether an unavailable storage makes the group retry; otherwise the rule fails
   */
  record Slot(long slotMs, long sampleMs, Function<Rule, Step> steps, boolean mayWait) {}

  /**
   * What the group did before.
   *
   * @param recordedAt by timestamp, the metrics whose series at that time belong to this group;
   *     those that have disappeared get stale markers
   * @param isNew whether alerts take their time from ALERTS_FOR_STATE
   * @param outageMs the end of an outage whose samples are not all there yet; otherwise 0
   * @param alertRoom limit on the {@link Alert#size} of the group's alerts
   */
  record Past(
      List<Alert> alerts,
      Map<Long, Set<String>> recordedAt,
      boolean isNew,
      long outageMs,
      long alertRoom) {}

  private final View storage;
  private final InstantSource clock;
  private final RuleSettings settings;
  private final RuleGroup group;
  private final Slot slot;
  private final Past past;
  private final AlertRoom room;
  private final Recorded recorded;
  private final List<Alert> alerts = new ArrayList<>();

  /** The outputs of rules that failed or were left out; their series get no stale markers. */
  private final Set<Output> failed = new HashSet<>();

  private boolean lacksStorage;

  /** A metric, or the alerts of one name. Several rules may produce it. */
  private record Output(boolean isAlert, String name) {
    static Output of(Rule rule) {
      return new Output(rule.isAlert(), rule.name());
    }

    static Output of(Alert alert) {
      return new Output(true, alert.labels().getOrDefault(Alert.NAME, ""));
    }
  }

  GroupEvaluation(View storage, RuleContext context, RuleGroup group, Slot slot, Past past)
      throws ApiError {
    this.storage = storage;
    this.clock = context.clock();
    this.settings = context.store().settings();
    this.group = group;
    this.slot = slot;
    this.past = past;
    this.room = new AlertRoom(past.alertRoom, group, past.alerts);
    this.recorded = new Recorded(slot.sampleMs, context.state().routes());
  }

  /** The samples to store, once {@link #evaluate} has returned. */
  Recorded recorded() {
    return recorded;
  }

  /** The group's alerts, once {@link #evaluate} has returned. */
  List<Alert> alerts() {
    return alerts;
  }

  /** Whether a rule of this metric failed or was left out. */
  boolean lacks(String metric) {
    return failed.contains(new Output(false, metric));
  }

  /** Whether a recording rule failed only because the storage was unavailable. */
  boolean lacksStorage() {
    return lacksStorage;
  }

  /**
   * Evaluates the rules; a rule's error goes into its status. Series that have disappeared end
   * right after their rule, so that later rules no longer see them.
   */
  List<RuleStatus> evaluate() throws ApiError {
    Map<String, List<Alert>> byRule =
        past.alerts.stream().collect(Collectors.groupingBy(Alert::rule));
    Map<Output, List<Alert>> byName =
        past.alerts.stream().collect(Collectors.groupingBy(Output::of));
    List<String> ids = group.ruleIds();
    Map<Output, Integer> lastPlaces = new HashMap<>();
    for (int place = 0; place < ids.size(); place++) {
      lastPlaces.put(Output.of(group.rules().get(place)), place);
    }
    Set<Output> removed = new HashSet<>(byName.keySet());
    past.recordedAt
        .values()
        .forEach(all -> all.forEach(each -> removed.add(new Output(false, each))));
    removed.removeAll(lastPlaces.keySet());
    for (Output each : removed) {
      markStale(each, byName);
    }
    List<RuleStatus> statuses = new ArrayList<>();
    for (int place = 0; place < ids.size(); place++) {
      Rule rule = group.rules().get(place);
      Output output = Output.of(rule);
      List<Alert> had = rule.isAlert() ? byRule.getOrDefault(ids.get(place), List.of()) : List.of();
      statuses.add(evaluate(place, ids.get(place), had));
      if (lastPlaces.getOrDefault(output, place) == place && !failed.contains(output)) {
        markStale(output, byName);
      }
    }
    recorded.withdraw(place -> slot.steps.apply(group.rules().get(place)) == Step.WITHHOLD);
    return statuses;
  }

  /**
   * Adds the stale markers of those {@code present} alerts that were resolved in a slot whose
   * samples are missing. Call it before {@link #continueAlerts}.
   */
  void endResolved(List<Alert> present, long previousSlotMs) throws ApiError {
    Map<Output, List<Alert>> resolved =
        present.stream()
            .filter(each -> each.resolvedMs() > previousSlotMs && each.resolvedMs() <= slot.slotMs)
            .filter(each -> !each.isActive())
            .map(Alert::asItFired)
            .collect(Collectors.groupingBy(Output::of));
    for (Output each : resolved.keySet()) {
      markStale(each, resolved);
    }
  }

  /**
   * Continues the alerts' series from the previous slot through a slot that the group has missed,
   * since its alerts stayed as they were. Call it before {@link #evaluate}. A series that has a
   * sample of this slot, or has ended meanwhile, is left alone.
   */
  void continueAlerts(long previousMs) throws ApiError {
    Set<String> names = new HashSet<>();
    for (int place = 0; place < group.rules().size(); place++) {
      Rule rule = group.rules().get(place);
      if (!rule.isAlert() || !names.add(rule.name())) {
        continue;
      }
      storage.beginRule();
      try (ScopedBudget memory = new ScopedBudget(storage.budget())) {
        Map<Labels, Long> values = new HashMap<>();
        List<Labels> found =
            storage.seriesAt(
                List.of(Alert.SERIES, Alert.SINCE_SERIES),
                List.of(new Matcher(Matcher.Type.EQUAL, Alert.NAME, rule.name())),
                previousMs,
                slot.sampleMs,
                (series, samples) -> {
                  long bits = continuedBits(samples);
                  return bits != Samples.STALE
                      && !recorded.has(series)
                      && values.putIfAbsent(series, bits) == null;
                });
        Recorded.Draft draft = recorded.new Draft(place, memory);
        for (Labels series : found) {
          boolean _ = draft.add(series, new Result(requireNonNull(values.get(series)), null));
        }
        int _ = draft.record();
        memory.keep();
      } catch (ApiError | RuntimeException e) {
        log.warn(
            "rule group {}: a gap in its series {} stays: {}",
            group.name(),
            Alert.SERIES,
            reason(e));
        return;
      } finally {
        storage.endRule();
      }
    }
  }

  /** The last value before the slot, from the cursor's sample on; stale if none is to be added. */
  private long continuedBits(SampleCursor samples) {
    long bits;
    do {
      if (samples.timestampMs() == slot.sampleMs || samples.kind() != SampleKind.FLOAT) {
        return Samples.STALE;
      }
      bits = samples.valueBits();
    } while (samples.next() && samples.timestampMs() <= slot.sampleMs);
    return bits;
  }

  /**
   * Marks the series that have disappeared as stale. The slot does not fail for lack of these
   * markers, since series also end after the lookback.
   */
  private void markStale(Output output, Map<Output, List<Alert>> before) throws ApiError {
    try {
      for (Alert each : before.getOrDefault(output, List.of())) {
        recorded.end(
            each.series().stream()
                .filter(series -> storage.owner().refusal(series).isEmpty())
                .toList(),
            storage.budget());
      }
      for (Map.Entry<Long, Set<String>> each : past.recordedAt.entrySet()) {
        if (!output.isAlert && each.getValue().contains(output.name)) {
          long timeMs = each.getKey();
          recorded.end(
              storage.seriesAt(
                  List.of(output.name), timeMs, timeMs, (series, _) -> !recorded.has(series)),
              storage.budget());
        }
      }
    } catch (ApiError | RuntimeException e) {
      log.warn(
          "rule group {}: skipped the stale markers of {}, so vanished series end only"
              + " after the lookback period: {}",
          group.name(),
          output.name,
          reason(e));
    }
  }

  /** What a rule produced; {@code problem} is empty unless it has lost some of that. */
  private record Outcome(int results, int omitted, String problem) {}

  private RuleStatus evaluate(int place, String id, List<Alert> before) throws ApiError {
    Rule rule = group.rules().get(place);
    long atMs = clock.millis();
    Step step = slot.steps.apply(rule);
    if (step != Step.EVALUATE && !rule.isAlert()) {
      fail(rule, before);
    }
    if (step == Step.SKIP && before.isEmpty()) {
      return new RuleStatus("", atMs, 0, 0, -1, 0, "");
    }
    long beginNanos = System.nanoTime();
    Outcome outcome;
    int read = -1;
    storage.beginRule();
    try (ScopedBudget inputs = new ScopedBudget(storage.budget());
        ScopedBudget results = new ScopedBudget(storage.budget())) {
      if (step == Step.SKIP) {
        outcome = alert(place, id, before, List.of(), Map.of(), results);
      } else {
        QueryResult result = query(rule.expr(), settings.lookback(), inputs);
        List<Element> elements = elements(result);
        read = Math.toIntExact(result.stats().series());
        if (rule.isAlert()) {
          boolean restores = past.isNew && rule.forMs() > 0 && !elements.isEmpty();
          Map<Labels, Long> since = restores ? restoredActiveTimes(rule, inputs) : Map.of();
          outcome = alert(place, id, before, elements, since, results);
        } else {
          outcome = record(place, elements, results);
        }
      }
      results.keep();
    } catch (ApiError | RuleFailure | RuntimeException e) { // even a bug must not stop the others
      outcome = new Outcome(0, 0, reason(e));
      lacksStorage |= !rule.isAlert() && isUnavailable(e);
      fail(rule, before);
    } finally {
      storage.endRule();
    }
    long nanos = System.nanoTime() - beginNanos;
    return new RuleStatus(outcome.problem, atMs, nanos, outcome.results, read, outcome.omitted, "");
  }

  private boolean isUnavailable(Exception failure) {
    return (failure instanceof RuntimeException e ? storage.error(e) : failure)
            instanceof ApiError error
        && error.type() == ApiError.Type.UNAVAILABLE;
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

  /** A failed rule keeps its alerts, and its series get no stale markers. */
  private void fail(Rule rule, List<Alert> before) {
    alerts.addAll(before);
    failed.add(Output.of(rule));
  }

  private List<Element> value(String expr, RequestBudget holder) throws ApiError, RuleFailure {
    return elements(query(expr, settings.lookback(), holder));
  }

  private QueryResult query(String expr, Duration lookback, RequestBudget holder) throws ApiError {
    UnaryOperator<SeriesSource> overlay = source -> recorded.over(source, storage.budget());
    return storage.instant(expr, slot.sampleMs, lookback, overlay, holder);
  }

  private static List<Element> elements(QueryResult result) throws RuleFailure {
    return switch (result.value()) {
      case Value.Vector(long _, List<Element> elements) -> elements;
      case Value.Scalar(long _, double value) -> List.of(new Element(Labels.EMPTY, value));
      case Value.StringValue _, Value.Matrix _ ->
          throw new RuleFailure("rule result is not a vector or scalar");
    };
  }

  private Outcome alert(
      int place,
      String id,
      List<Alert> before,
      List<Element> elements,
      Map<Labels, Long> since,
      RequestBudget budget)
      throws RuleFailure {
    Rule rule = group.rules().get(place);
    long sizeMax = room.of(before);
    List<Alert> next = null;
    int omitted = 0;
    while (next == null) {
      try (ScopedBudget attempt = new ScopedBudget(budget);
          TemplateQueries queries = new TemplateQueries(this::value, storage.budget())) {
        Context context =
            new Context(
                settings,
                slot.slotMs,
                queries,
                labels -> activeSinceMs(labels, since),
                sizeMax,
                slot.steps.apply(rule) == Step.SKIP ? Long.MAX_VALUE : past.outageMs,
                attempt,
                storage::halveTimeLeft);
        AlertingRule alerting = new AlertingRule(storage.owner(), group, rule, id, context);
        next = alerting.next(before, elements);
        omitted = alerting.omitted();
        attempt.keep();
      } catch (MemoryRefused e) {
        if (sizeMax < ALERT_ROOM_MIN || (slot.mayWait && isUnavailable(e))) {
          throw e;
        }
        sizeMax = AlertRoom.less(sizeMax, before); // some alerts are better than none
      }
    }
    String problem = recordSeries(place, next, budget);
    alerts.addAll(next);
    room.replace(before, next);
    if (omitted > 0) {
      problem =
          omitted
              + " of "
              + elements.size()
              + " alerts are only counted, by one with the label "
              + Alert.OMITTED_LABEL
              + ", because they exceed the limit of "
              + sizeMax
              + " characters: aggregate the expression, shorten the annotations, split the group or"
              + " give the nodes more heap (-Xmx)";
    }
    return new Outcome((int) next.stream().filter(Alert::isActive).count(), omitted, problem);
  }

  /** Alerts fire even if there is no memory for their series; returns that error, if any. */
  private String recordSeries(int place, List<Alert> next, RequestBudget budget) {
    try (ScopedBudget memory = new ScopedBudget(budget)) {
      Recorded.Draft draft = recorded.new Draft(place, memory);
      String problem = "";
      for (Alert each : next) {
        for (Labels series : each.series()) {
          double value =
              series.metricName().equals(Alert.SINCE_SERIES) ? each.activeMs() / 1000 : 1;
          String refusal = storage.owner().refusal(series);
          if (refusal.isEmpty()) {
            boolean _ = draft.add(series, Result.of(value));
          } else {
            problem = "some series " + Alert.SERIES + " were not stored: " + refusal;
          }
        }
      }
      int _ = draft.record();
      memory.keep();
      return problem;
    } catch (MemoryRefused e) {
      failed.add(Output.of(group.rules().get(place)));
      return "the series " + Alert.SERIES + " were not stored: " + e.getMessage();
    }
  }

  /** A Prometheus that wrote ALERTS_FOR_STATE has added its external labels to the alert's. */
  private long activeSinceMs(SortedMap<String, String> labels, Map<Labels, Long> restored) {
    if (restored.isEmpty()) {
      return slot.slotMs;
    }
    SortedMap<String, String> written = new TreeMap<>(settings.externalLabels());
    written.putAll(labels);
    long otherwiseMs = restored.getOrDefault(OMITTED, slot.slotMs);
    return restored.getOrDefault(
        Alert.builder(labels).build(),
        restored.getOrDefault(Alert.builder(written).build(), otherwiseMs));
  }

  /**
   * Restores activation times from ALERTS_FOR_STATE, so that alerts don't start over when their
   * group moves here from Prometheus. An episode that a stale marker has ended is not found.
   */
  private Map<Labels, Long> restoredActiveTimes(Rule rule, RequestBudget budget)
      throws ApiError, RuleFailure {
    Map<Labels, Long> since = new HashMap<>();
    String selector =
        Printer.selector(
            List.of(
                new Matcher(Matcher.Type.EQUAL, Labels.METRIC_NAME, Alert.SINCE_SERIES),
                new Matcher(Matcher.Type.EQUAL, Alert.NAME, rule.name())));
    for (Element each : elements(query(selector, RESTORED_WITHIN, budget))) {
      long sinceMs = (long) (each.value() * 1000);
      if (sinceMs > 0 && sinceMs <= slot.slotMs) {
        budget.charge(RESTORED_BYTES + each.labels().canonical().length);
        since.put(each.labels().without(Labels.METRIC_NAME), sinceMs);
        if (each.labels().has(Alert.OMITTED_LABEL)) {
          since.merge(OMITTED, sinceMs, Math::min);
        }
      }
    }
    return since;
  }

  /** Records all results of a rule, or none. */
  private Outcome record(int place, List<Element> elements, RequestBudget budget)
      throws RuleFailure {
    Rule rule = group.rules().get(place);
    if (group.limit() > 0 && elements.size() > group.limit()) {
      throw new RuleFailure(
          "exceeded limit of " + group.limit() + " with " + elements.size() + " series");
    }
    Recorded.Draft draft = recorded.new Draft(place, budget);
    for (Element each : elements) {
      budget.checkDeadline();
      Histogram histogram = each.histogram();
      if (histogram != null) {
        budget.charge(histogram.memoryBytes());
      }
      Result result =
          histogram == null ? Result.of(each.value()) : new Result(0, histogram.toStored());
      Labels series = storage.owner().claim(group.recorded(rule, each.labels()));
      String refusal = storage.owner().refusal(series);
      if (!refusal.isEmpty()) {
        throw new RuleFailure(refusal);
      }
      if (!draft.add(series, result)) {
        throw new RuleFailure(
            "vector contains metrics with the same labelset after applying rule labels");
      }
    }
    int conflicts = draft.record();
    String problem =
        conflicts
            + " of "
            + elements.size()
            + " results were not stored: "
            + Reason.DUPLICATE.words()
            + " (an earlier rule of the group records the same series)";
    return new Outcome(elements.size(), 0, conflicts == 0 ? "" : problem);
  }
}
