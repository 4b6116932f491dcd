package io.rafttsdb.node.rules;

import io.rafttsdb.node.admission.ScopedBudget;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.query.RuleQueries.View;
import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.state.Alert;
import io.rafttsdb.node.rules.state.GroupKey;
import io.rafttsdb.node.rules.state.GroupStatus;
import io.rafttsdb.node.rules.state.SlotPlan;
import io.rafttsdb.node.rules.state.SlotStore.Slot;
import io.rafttsdb.node.rules.state.StoredGroup;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Temporality;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds out which inputs of a group's rules come late: deltas, and after an outage the recorded
 * metrics. It goes by the selectors of the expressions. Tenants choose the names and the kinds of
 * their series freely, so theirs never hold up an operator's alert on raw series. For one attempt
 * at a slot.
 */
final class RuleInputs {

  /**
   * A sender may report a minute's delta until the next minute is over, and then has to send it.
   */
  private static final long DELTAS_OFFSET_MS = 70_000;

  /** An idle sender sends nothing, so the deltas of rare events lie far apart. */
  private static final Duration DELTAS_WITHIN = Duration.ofDays(7);

  /** The selectors of so many rules are looked up together. */
  private static final int RULES_AT_ONCE = 100;

  private static final Matcher IS_DELTA =
      new Matcher(Matcher.Type.EQUAL, Temporality.LABEL, Temporality.DELTA);

  private static final Matcher IS_NO_DELTA =
      new Matcher(Matcher.Type.NOT_EQUAL, Temporality.LABEL, Temporality.DELTA);

  private static final Set<String> OF_ALERTS = Set.of(Alert.SERIES, Alert.SINCE_SERIES);

  private final RuleContext context;
  private final View storage;
  private final StoredGroup group;
  private final long sinceMs;

  RuleInputs(RuleContext context, View storage, StoredGroup group) {
    this.context = context;
    this.storage = storage;
    this.group = group;
    this.sinceMs = context.clock().millis() - DELTAS_WITHIN.toMillis();
  }

  /**
   * How long after their time the group's slots are to be evaluated. Unlike a counter's, a rate of
   * deltas is not extrapolated, so it would stay too low by each delta that has not arrived.
   *
   * @param beforeMs the answer for the last slot, which stands if the storage can't tell
   */
  long delayMs(SlotPlan plan, long beforeMs) {
    // A member of an earlier release would take the group over as overdue.
    if (plan.offsetMs() >= DELTAS_OFFSET_MS
        || context.store().clusterVersion() < ClusterVersions.LATE_SAMPLES) {
      return 0;
    }
    storage.beginRule();
    try {
      return waitsForDeltas() ? DELTAS_OFFSET_MS - plan.offsetMs() : 0;
    } catch (ApiError e) { // the rules meet the same trouble, and show it
      return beforeMs;
    } finally {
      storage.endRule();
    }
  }

  private boolean waitsForDeltas() throws ApiError {
    if (!hasDeltas(List.of(recent(List.of(), IS_DELTA))) || !readsDeltas(true)) {
      return false;
    }
    return !seesTenants() || readsDeltas(false) || !hasAlertOnRawSeries();
  }

  private boolean seesTenants() {
    return group.tenant().isEmpty() && storage.owner().settings().isOn();
  }

  private Matcher ofTenant(String tenant) {
    return new Matcher(Matcher.Type.EQUAL, tenantLabel(), tenant);
  }

  private String tenantLabel() {
    return storage.owner().settings().label();
  }

  /**
   * The results of another group that waits for deltas are as late as those. A group's own offset
   * says how late its senders are, and nothing about such results. The delayed groups are followed
   * to one that reads deltas itself, or those that read each other would stay delayed for good.
   */
  private boolean readsDeltas(boolean countsTenants) throws ApiError {
    Set<GroupKey> seen = new HashSet<>(Set.of(group.key()));
    Queue<StoredGroup> inputs = new ArrayDeque<>();
    boolean isFound = readsDeltasItself(countsTenants, seen, inputs);
    while (!isFound && !inputs.isEmpty()) {
      isFound =
          new RuleInputs(context, storage, inputs.remove()).readsDeltasItself(true, seen, inputs);
    }
    return isFound;
  }

  /**
   * Another owner's delayed results count as deltas, since that owner sees other series.
   *
   * @param inputs gets the owner's delayed groups that this one reads, unless they have been seen
   */
  private boolean readsDeltasItself(
      boolean countsTenants, Set<GroupKey> seen, Queue<StoredGroup> inputs) throws ApiError {
    Predicate<StoredGroup> ofOwner = other -> other.tenant().equals(group.tenant());
    Predicate<StoredGroup> foreign =
        other -> countsTenants && !ofOwner.test(other) && isDelayed(other);
    Predicate<StoredGroup> unseen =
        other -> ofOwner.test(other) && !seen.contains(other.key()) && isDelayed(other);
    List<Rule> rules = group.group().rules();
    for (int from = 0; from < rules.size(); from += RULES_AT_ONCE) {
      try (ScopedBudget memory = new ScopedBudget(storage.budget())) {
        List<Selection> selections = new ArrayList<>();
        for (Rule rule : rules.subList(from, Math.min(rules.size(), from + RULES_AT_ONCE))) {
          for (VectorSelector each : storage.selectors(rule.expr(), memory)) {
            if (reads(each, foreign)) {
              return true;
            }
            for (StoredGroup input : readAmong(each, unseen)) {
              seen.add(input.key());
              inputs.add(input);
            }
            if (group.group().queryOffsetMs() < 0) {
              selections.add(
                  countsTenants
                      ? recent(each.matchers(), IS_DELTA)
                      : recent(each.matchers(), IS_DELTA, ofTenant("")));
            }
          }
        }
        if (!selections.isEmpty() && hasDeltas(selections)) {
          return true;
        }
      }
    }
    return false;
  }

  private List<StoredGroup> readAmong(VectorSelector selector, Predicate<StoredGroup> recorders)
      throws ApiError {
    List<StoredGroup> read = new ArrayList<>();
    if (reads(selector, recorders)) {
      for (StoredGroup each : context.store().overlapping(group.tenant())) {
        if (mayRecordFor(selector, each)
            && recorders.test(each)
            && reads(selector, other -> other.key().equals(each.key()))) {
          read.add(each);
        }
      }
    }
    return read;
  }

  private boolean hasAlertOnRawSeries() throws ApiError {
    for (Rule rule : group.group().rules()) {
      if (rule.isAlert() && isOnRawSeries(rule)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Such an alert has a selector with series, and none that reads a recorded metric or nothing but
   * deltas. A series counts for days after its end, so an alert on its absence stays raw.
   */
  private boolean isOnRawSeries(Rule alert) throws ApiError {
    boolean hasRaw = false;
    try (ScopedBudget memory = new ScopedBudget(storage.budget())) {
      for (VectorSelector each : storage.selectors(alert.expr(), memory)) {
        if (reads(each, _ -> true)) {
          return false;
        }
        if (hasSeries(recent(each.matchers(), IS_NO_DELTA))) {
          hasRaw = true;
        } else if (hasSeries(recent(each.matchers(), IS_DELTA))) {
          return false;
        }
      }
    }
    return hasRaw;
  }

  private Selection recent(List<Matcher> matchers, Matcher... more) {
    List<Matcher> all = new ArrayList<>(matchers);
    all.addAll(List.of(more));
    return new Selection(all, sinceMs, Long.MAX_VALUE);
  }

  private boolean hasSeries(Selection selection) throws ApiError {
    return hasAny(Labels.METRIC_NAME, List.of(selection));
  }

  private boolean hasDeltas(List<Selection> selections) throws ApiError {
    return hasAny(Temporality.LABEL, selections);
  }

  private boolean hasAny(String label, List<Selection> selections) throws ApiError {
    List<Selection> ofOneValue =
        selections.stream()
            .map(each -> new Selection(each.matchers(), sinceMs, Long.MAX_VALUE, 1))
            .toList();
    return storage.hasLabelValue(label, ofOneValue, _ -> true);
  }

  private boolean isDelayed(StoredGroup other) {
    Slot last = context.state().slot(other.key());
    return last != null && last.status().carryover().delayMs() > 0;
  }

  /** The group's rules that read a metric which another group has not recorded since an outage. */
  Set<Rule> waitingForOthers(long outageMs) {
    return reading(_ -> true, other -> !other.key().equals(group.key()) && owes(other, outageMs));
  }

  private boolean owes(StoredGroup other, long outageMs) {
    Slot last = context.state().slot(other.key());
    if (last == null) {
      return false;
    }
    GroupStatus status = last.status();
    SlotPlan plan = other.plan(context.store().settings());
    return plan.dueMs(status) <= outageMs
        || (status.carryover().outageMs() != 0
            && status.carryover().gapAfter(context.state().filledMs(other.key()), plan) != null);
  }

  /** Whether a rule reads what the group records, or a recording rule reads the group's alerts. */
  boolean readsItself() {
    Predicate<StoredGroup> itself = other -> other.key().equals(group.key());
    return !reading(_ -> true, itself).isEmpty() || recordsFromAlerts(itself);
  }

  /** The group's alerts that read a metric which one of these groups records. */
  Set<Rule> alertsReading(Predicate<StoredGroup> recorders) {
    return reading(Rule::isAlert, recorders);
  }

  /**
   * Whether one of the group's recording rules reads a metric which one of these groups records.
   */
  boolean recordsFrom(Predicate<StoredGroup> recorders) {
    return !reading(rule -> !rule.isAlert(), recorders).isEmpty();
  }

  /**
   * Whether one of the group's recording rules reads the series of one of these groups' alerts.
   * Alerts that read such series never wait for them.
   */
  boolean recordsFromAlerts(Predicate<StoredGroup> among) {
    return !rulesWith(rule -> !rule.isAlert(), each -> readsAlerts(each, among)).isEmpty();
  }

  /** Whether a recording rule reads the series of alerts that still lack an outage's samples. */
  boolean lacksAlertsOfOthers(long outageMs) {
    return recordsFromAlerts(other -> !other.key().equals(group.key()) && owes(other, outageMs));
  }

  private boolean readsAlerts(VectorSelector selector, Predicate<StoredGroup> among)
      throws ApiError {
    String metric = selector.metricName();
    if (metric != null && !OF_ALERTS.contains(metric)) {
      return false;
    }
    List<Matcher> ofName =
        selector.matchers().stream().filter(each -> each.name().equals(Alert.NAME)).toList();
    Predicate<Rule> isRead =
        rule -> rule.isAlert() && ofName.stream().allMatch(each -> each.matches(rule.name()));
    return context.store().overlapping(group.tenant()).stream()
            .anyMatch(other -> other.group().rules().stream().anyMatch(isRead) && among.test(other))
        && (metric != null || hasEver(selector, OF_ALERTS));
  }

  private interface SelectorTest {
    boolean holdsFor(VectorSelector selector) throws ApiError;
  }

  private Set<Rule> reading(Predicate<Rule> among, Predicate<StoredGroup> recorders) {
    return rulesWith(among, each -> reads(each, recorders));
  }

  private Set<Rule> rulesWith(Predicate<Rule> among, SelectorTest test) {
    Set<Rule> readers = new HashSet<>();
    for (Rule rule : group.group().rules().stream().filter(among).toList()) {
      storage.beginRule();
      try (ScopedBudget memory = new ScopedBudget(storage.budget())) {
        for (VectorSelector each : storage.selectors(rule.expr(), memory)) {
          if (test.holdsFor(each)) {
            readers.add(rule);
            break;
          }
        }
      } catch (ApiError e) { // in doubt it waits
        readers.add(rule);
      } finally {
        storage.endRule();
      }
    }
    return readers;
  }

  private boolean reads(VectorSelector selector, Predicate<StoredGroup> among) throws ApiError {
    Predicate<StoredGroup> recorders = among.and(other -> mayRecordFor(selector, other));
    if (!mayRead(selector, recorders)) {
      return false;
    }
    return !seesTenants()
        || mayRead(selector, other -> other.tenant().isEmpty() && recorders.test(other))
        || readsOnlyResultsOfTenants(selector, recorders);
  }

  /** Whether a group has a recording rule whose name and fixed labels the selector allows. */
  private boolean mayRecordFor(VectorSelector selector, StoredGroup other) {
    String metric = selector.metricName();
    return other.group().rules().stream()
        .filter(rule -> !rule.isAlert() && (metric == null || metric.equals(rule.name())))
        .anyMatch(rule -> selector.matchers().stream().allMatch(each -> allows(each, other, rule)));
  }

  private boolean allows(Matcher matcher, StoredGroup other, Rule rule) {
    String name = matcher.name();
    String value = rule.labels().getOrDefault(name, other.group().labels().get(name));
    return value == null
        || (other.key().isOfTenant() && name.equals(tenantLabel())) // its rules can't choose that
        || matcher.matches(value);
  }

  /** Whether each series is recorded by its own tenant, and some by one of these groups. */
  private boolean readsOnlyResultsOfTenants(
      VectorSelector selector, Predicate<StoredGroup> recorders) throws ApiError {
    List<Matcher> matchers = selector.matchers();
    if (hasSeries(recent(matchers, ofTenant("")))) {
      return false;
    }
    String metric = selector.metricName();
    boolean isRead = false;
    try (BudgetScope memory = new BudgetScope(storage.budget())) {
      for (String tenant : storage.labelValues(tenantLabel(), List.of(recent(matchers)), memory)) {
        Collection<String> names =
            metric != null
                ? List.of(metric)
                : storage.labelValues(
                    Labels.METRIC_NAME, List.of(recent(matchers, ofTenant(tenant))), memory);
        for (String name : names) {
          if (!TenantSettings.isName(tenant)
              || !context.store().isRecordedByOwner(tenant, name, _ -> true)) {
            return false;
          }
          isRead |= context.store().isRecordedByOwner(tenant, name, recorders);
        }
      }
    }
    return isRead;
  }

  /** Goes by metric names alone. Without one, the stored series show what a selector reads. */
  private boolean mayRead(VectorSelector selector, Predicate<StoredGroup> recorders)
      throws ApiError {
    String metric = selector.metricName();
    if (metric != null) {
      return isRecordedBy(metric, recorders);
    }
    Set<String> recorded =
        context.store().overlapping(group.tenant()).stream()
            .filter(recorders)
            .flatMap(each -> each.group().records().stream())
            .collect(Collectors.toSet());
    return !recorded.isEmpty() && hasEver(selector, recorded);
  }

  private boolean hasEver(VectorSelector selector, Set<String> metrics) throws ApiError {
    Selection ever = new Selection(selector.matchers(), Long.MIN_VALUE, Long.MAX_VALUE);
    return storage.hasLabelValue(Labels.METRIC_NAME, List.of(ever), metrics::contains);
  }

  private boolean isRecordedBy(String metric, Predicate<StoredGroup> recorders) {
    return context.store().isRecordedBy(group.tenant(), metric, recorders);
  }
}
