package io.rafttsdb.node.rules;

import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.admission.ScopedBudget;
import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.Alert;
import io.rafttsdb.node.rules.state.Carryover.Gap;
import io.rafttsdb.node.rules.state.GroupKey;
import io.rafttsdb.node.rules.state.GroupStatus;
import io.rafttsdb.node.rules.state.SlotPlan;
import io.rafttsdb.node.rules.state.SlotStore.Slot;
import io.rafttsdb.node.rules.state.StoredAlerts;
import io.rafttsdb.node.rules.state.StoredGroup;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a new group takes over from the groups of its tenant that it may be a renamed copy of:
 * deleted ones, and those that have some of the same rules and may be deleted next.
 *
 * @param slotMs the last slot of any of them; 0 if there is none
 * @param gap what they have still to record of the same metrics
 * @param unmarked for those metrics, the timestamp of a deleted group's last samples
 */
record Predecessors(
    List<Alert> alerts, long slotMs, @Nullable Gap gap, Map<String, Long> unmarked) {

  static Predecessors of(
      StoredGroup group, long delayMs, RuleContext context, RequestBudget budget) {
    Map<GroupKey, RuleGroup> live = new HashMap<>();
    context.store().applied(group.tenant()).forEach(each -> live.put(each.key(), each.group()));
    Map<Rule, String> own = alertIds(group.group());
    Map<List<Object>, Alert> taken = new HashMap<>();
    // Of two groups with the same rule id, each would resolve the alerts that the other continues.
    Set<String> unique = new HashSet<>(own.values());
    live.forEach((key, other) -> {
      if (!unique.isEmpty() && !key.equals(group.key())) {
        alertIds(other).values().forEach(unique::remove);
      }
    });
    long slotMs = 0;
    Gap gap = null;
    Map<String, Long> unmarked = new HashMap<>();
    Set<String> records = Set.copyOf(group.group().records());
    SlotPlan plan = group.plan(context.store().settings());
    // The latest state of an alert wins.
    List<Map.Entry<GroupKey, Slot>> slots =
        new ArrayList<>(context.state().slots(group.tenant()).entrySet());
    slots.sort(Comparator.comparingLong(each -> each.getValue().status().slotMs()));
    for (Map.Entry<GroupKey, Slot> each : slots) {
      RuleGroup other = live.get(each.getKey());
      Set<String> ids = other == null ? unique : sameIds(own, group.group(), other);
      GroupStatus status = each.getValue().status();
      if (other != null && status.carryover().delayMs() < delayMs) {
        ids = Set.of(); // it stays ahead of the new group, which would wait for it for ever
      }
      if (other == null || !ids.isEmpty()) {
        slotMs = status.slotMs();
      }
      for (String metric : other == null ? status.records() : List.<String>of()) {
        if (records.contains(metric)) {
          unmarked.put(
              metric, status.carryover().unmarked().getOrDefault(metric, status.sampleMs()));
        }
      }
      if (status.carryover().gap() != null && !Collections.disjoint(records, status.records())) {
        Gap open = status.carryover().gapAfter(context.state().filledMs(each.getKey()), plan);
        gap = open == null ? gap : open.after(gap);
      }
      if (!ids.isEmpty()) {
        for (Alert alert : alerts(context.state().alerts(each.getKey()), ids, budget)) {
          taken.put(List.of(alert.rule(), alert.labels()), alert);
        }
      }
    }
    return new Predecessors(List.copyOf(taken.values()), slotMs, gap, unmarked);
  }

  /** Without the memory for them, the new group starts from ALERTS_FOR_STATE. */
  private static List<Alert> alerts(StoredAlerts stored, Set<String> ids, RequestBudget budget) {
    try (ScopedBudget memory = new ScopedBudget(budget)) {
      memory.charge(stored.parsedBytes());
      List<Alert> alerts =
          stored.parse().stream().filter(each -> ids.contains(each.rule())).toList();
      if (!alerts.isEmpty()) {
        memory.keep();
      }
      return alerts;
    } catch (MemoryRefused e) {
      return List.of();
    }
  }

  /** Only equal rules count: the new group would resolve the alerts of a similar one. */
  private static Set<String> sameIds(Map<Rule, String> own, RuleGroup group, RuleGroup other) {
    Set<String> ids = new HashSet<>();
    if (other.labels().equals(group.labels())
        && other.rules().stream().anyMatch(own::containsKey)) {
      alertIds(other)
          .forEach((rule, id) -> {
            if (id.equals(own.get(rule))) {
              ids.add(id);
            }
          });
    }
    return ids;
  }

  private static Map<Rule, String> alertIds(RuleGroup group) {
    Map<Rule, String> alerting = new HashMap<>();
    List<String> ids = group.ruleIds();
    for (int place = 0; place < ids.size(); place++) {
      if (group.rules().get(place).isAlert()) {
        alerting.put(group.rules().get(place), ids.get(place));
      }
    }
    return alerting;
  }
}
