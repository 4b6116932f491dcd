package io.rafttsdb.node.rules;

import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.state.Carryover;
import io.rafttsdb.node.rules.state.Carryover.Gap;
import io.rafttsdb.node.rules.state.GroupKey;
import io.rafttsdb.node.rules.state.GroupStatus;
import io.rafttsdb.node.rules.state.RuleStatus;
import io.rafttsdb.node.rules.state.RuleStore;
import io.rafttsdb.node.rules.state.SlotPlan;
import io.rafttsdb.node.rules.state.SlotStore;
import io.rafttsdb.node.rules.state.SlotStore.Slot;
import io.rafttsdb.node.rules.state.StoredGroup;
import io.rafttsdb.promql.ast.DurationText;
import io.rafttsdb.storage.api.TenantSettings;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Judges whether rule groups keep up and store their results. The reason why a group stands still
 * can't be replicated, but every voter tries an overdue group, and so has its own. Thread-safe.
 */
final class GroupHealth implements MetricSource {

  /** More than a takeover and a catch-up take together. */
  private static final long OVERDUE_MS = 20_000;

  enum Health {
    UNKNOWN,
    OK,
    LATE,
    ERR;

    String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** {@code isOverdue}: the group stands still, so what its rules show is out of date. */
  record Verdict(Health health, String reason, boolean isOverdue) {}

  /** This node's attempts at a group have failed since {@code sinceMs}. */
  private record Failure(long sinceMs, long lastMs, String reason) {}

  private final RuleStore store;
  private final SlotStore state;
  private final InstantSource clock;
  private final Map<GroupKey, Failure> failures = new ConcurrentHashMap<>();

  GroupHealth(RuleStore store, SlotStore state, InstantSource clock) {
    this.store = store;
    this.state = state;
    this.clock = clock;
  }

  void failed(GroupKey key, String reason) {
    long nowMs = clock.millis();
    failures.merge(
        key,
        new Failure(nowMs, nowMs, reason),
        (first, _) -> new Failure(first.sinceMs, nowMs, reason));
  }

  void retain(Set<GroupKey> groups) {
    failures.keySet().retainAll(groups);
  }

  Verdict of(StoredGroup group) {
    Slot slot = state.slot(group.key());
    return judge(group, slot == null ? null : slot.status(), state.filledMs(group.key()));
  }

  private Verdict judge(StoredGroup group, @Nullable GroupStatus status, long filledMs) {
    long nowMs = clock.millis();
    Failure failure = failures.get(group.key());
    if (status == null) {
      return failure != null && nowMs - failure.sinceMs >= OVERDUE_MS
          ? new Verdict(Health.ERR, "the group was never evaluated: " + failure.reason, true)
          : new Verdict(Health.UNKNOWN, "", false);
    }
    SlotPlan plan = group.plan(store.settings());
    long dueMs = Math.max(plan.dueMs(status), status.finishedMs());
    if (nowMs - dueMs >= OVERDUE_MS + status.nanos() / 1_000_000) {
      String late = "the group is " + seconds(nowMs - dueMs) + " late: ";
      return failure != null && failure.lastMs >= dueMs
          ? new Verdict(Health.ERR, late + failure.reason, true)
          : new Verdict(
              Health.LATE,
              late + "its evaluation is still running, or waits for other groups",
              true);
    }
    List<Rule> rules = group.group().rules();
    for (int place = 0; rules.size() == status.rules().size() && place < rules.size(); place++) {
      if (!status.rules().get(place).isOk()) {
        return new Verdict(
            Health.ERR,
            rules.get(place).name() + ": " + status.rules().get(place).problem(),
            false);
      }
    }
    String lateness = lateness(status, plan, filledMs);
    return new Verdict(lateness.isEmpty() ? Health.OK : Health.LATE, lateness, false);
  }

  private static String lateness(GroupStatus status, SlotPlan plan, long filledMs) {
    Carryover carryover = status.carryover();
    if (carryover.isSlow()) {
      return "the group takes "
          + DurationText.format(status.nanos() / 1_000_000)
          + ", longer than its interval of "
          + DurationText.format(plan.intervalMs())
          + ", and skips evaluations: raise the interval, split the group or make its"
          + " rules cheaper";
    }
    Gap gap = carryover.gapAfter(filledMs, plan);
    if (gap == null || status.records().isEmpty()) { // the history of alerts is not urgent
      return "";
    }
    return plan.count(gap.firstMs(), gap.lastMs())
        + " missed evaluations are still to be recorded"
        + (carryover.outageMs() == 0 ? "" : ", once the senders have delivered their backlog");
  }

  private static String seconds(long ms) {
    return DurationText.format(ms / 1000 * 1000);
  }

  @Override
  public void collect(MetricSink sink) {
    Map<Health, Integer> counts = new EnumMap<>(Health.class);
    Map<Health, Integer> ofTenants = new EnumMap<>(Health.class);
    Map<String, Integer> failing = new TreeMap<>();
    long omitted = 0;
    for (StoredGroup group : store.appliedOfAll()) {
      if (group.key().isOfTenant()) { // apart, so that a team's mistake does not page the operator
        Health health = of(group).health;
        ofTenants.merge(health, 1, Integer::sum);
        if (health == Health.ERR) {
          failing.merge(group.tenant(), 1, Integer::sum);
        }
        continue;
      }
      counts.merge(of(group).health, 1, Integer::sum);
      Slot slot = state.slot(group.key());
      omitted +=
          slot == null ? 0 : slot.status().rules().stream().mapToLong(RuleStatus::omitted).sum();
    }
    for (Health each : Health.values()) {
      sink.with("health", each.text())
          .gauge(
              "raft_tsdb_rule_groups",
              "The cluster's rule groups, as this node sees them.",
              counts.getOrDefault(each, 0));
    }
    for (Health each : ofTenants.isEmpty() ? new Health[0] : Health.values()) {
      sink.with("health", each.text())
          .gauge(
              "raft_tsdb_tenant_rule_groups",
              "The rule groups of all tenants, as this node sees them.",
              ofTenants.getOrDefault(each, 0));
    }
    failing.forEach((tenant, count) ->
        sink.with(TenantSettings.METRIC_LABEL, tenant)
            .gauge(
                "raft_tsdb_tenant_rule_groups_failing",
                "A tenant's rule groups that fail; absent if none does.",
                (long) count));
    sink.gauge(
        "raft_tsdb_rule_alerts_omitted",
        "Active alerts that are only counted, because their groups have no room for them.",
        omitted);
  }
}
