package io.rafttsdb.node.rules;

import io.rafttsdb.node.admission.PooledBudget;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.rules.notify.Notifier;
import io.rafttsdb.node.rules.state.Alert;
import io.rafttsdb.node.rules.state.GroupKey;
import io.rafttsdb.node.rules.state.SlotPlan;
import io.rafttsdb.node.rules.state.SlotStore.Slot;
import io.rafttsdb.node.rules.state.StoredAlerts;
import io.rafttsdb.node.rules.state.StoredGroup;
import io.rafttsdb.node.settings.RuleSettings;
import io.rafttsdb.node.shard.StoreUnavailable;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends alerts again between the slots of a group, but only while the cluster can commit: a cut-off
 * node would repeat alerts that have ended, and the watchdog alert must expire when the cluster is
 * down. Thread-safe.
 *
 * <ul>
 *   <li>Every voter sends the firing alerts of overdue groups, so that they don't expire at the
 *       Alertmanagers.
 *   <li>The node that is to evaluate a group next sends the alerts of the last slot, unless it has
 *       done so. Their sender may have stopped, or missed the answer to its commit, and by the next
 *       slot they may be hours late or resolved.
 * </ul>
 */
final class AlertResender {

  /** A group whose slot is this late may not send in time itself. */
  private static final long OVERDUE_MS = 20_000;

  /** A slot that is due this soon is left to send the alerts of the one before. */
  private static final long IMMINENT_MS = 2_000;

  private final RuleContext context;
  private final Notifier notifier;
  private final NotifiedSlots notified;

  /** Kept apart, since the next slot must still send the alerts of the slots before these. */
  private final NotifiedSlots resent = new NotifiedSlots();

  /** From System.nanoTime: when this node last resent the alerts of each overdue group. */
  private final Map<GroupKey, Long> resentNanos = new ConcurrentHashMap<>();

  AlertResender(RuleContext context, Notifier notifier, NotifiedSlots notified) {
    this.context = context;
    this.notifier = notifier;
    this.notified = notified;
  }

  /** Those of these groups whose alerts are to be sent again because they are overdue. */
  List<StoredGroup> overdue(List<StoredGroup> groups, Map<GroupKey, Slot> slots) {
    long nowNanos = System.nanoTime();
    resentNanos.values().removeIf(nanos -> (nowNanos - nanos) / 1_000_000 >= Alert.RESEND_MS);
    return groups.stream().filter(group -> isOverdue(group, slots.get(group.key()))).toList();
  }

  private boolean isOverdue(StoredGroup group, @Nullable Slot last) {
    return last != null
        && !resentNanos.containsKey(group.key())
        && untilDueMs(group, last) <= -OVERDUE_MS
        && hasAlerts(group);
  }

  /** Whether this node can't tell that the alerts of a group's last slot were sent. */
  boolean mayBeUnsent(StoredGroup group, Slot last) {
    return !notified.contains(group.key(), last.status().slotMs())
        && !resent.contains(group.key(), last.status().slotMs())
        && !last.status().isAheadOf(context.clock().millis())
        && untilDueMs(group, last) > IMMINENT_MS
        && hasAlerts(group);
  }

  private long untilDueMs(StoredGroup group, Slot last) {
    SlotPlan plan = group.plan(context.store().settings());
    return plan.dueMs(last.status()) - context.clock().millis();
  }

  private boolean hasAlerts(StoredGroup group) {
    return context.state().alerts(group.key()).length() > 0;
  }

  void resend(List<StoredGroup> groups) throws ApiError, InterruptedException {
    try {
      context.state().confirm();
    } catch (StoreUnavailable e) {
      throw new ApiError(ApiError.Type.UNAVAILABLE, e.getMessage());
    }
    ApiError failure = null;
    for (StoredGroup group : groups) {
      try {
        Slot last = context.state().slot(group.key());
        if (last != null && context.store().has(group)) {
          resend(group, last);
        }
      } catch (ApiError e) { // the others may need less memory
        failure = e;
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  private void resend(StoredGroup group, Slot last) throws ApiError, InterruptedException {
    if (isOverdue(group, last)) {
      if (send(group, last, each -> each.state() == Alert.State.FIRING)) {
        resentNanos.put(group.key(), System.nanoTime());
      }
    } else if (mayBeUnsent(group, last)) {
      // A slot does not repeat what was queued less than a minute before it. Older alerts are
      // stored only if the log refused the slot's own. The group may have lost rules since.
      long slotMs = last.status().slotMs();
      long sinceMs = slotMs - Alert.RESEND_MS;
      Set<String> rules = Set.copyOf(group.group().ruleIds());
      if (send(group, last, each -> each.sentMs() > sinceMs && rules.contains(each.rule()))) {
        resent.add(group.key(), slotMs);
      }
    }
  }

  /** Forgets all other groups. */
  void retain(Set<GroupKey> groups) {
    resent.retain(groups);
  }

  /**
   * These alerts must not overtake the news of a later slot, which another node may send. So they
   * wait in the queues only until then, and this returns false if the group has gone on already.
   */
  private boolean send(StoredGroup group, Slot last, Predicate<Alert> isSent)
      throws ApiError, InterruptedException {
    StoredAlerts stored = context.state().alerts(group.key());
    try (PooledBudget _ = context.queries().urgentBudget(group.tenant(), stored.parsedBytes())) {
      List<Alert> alerts = stored.parse().stream().filter(isSent).toList();
      if (!stored.equals(context.state().alerts(group.key()))) {
        return false;
      }
      RuleSettings settings = context.store().settings();
      GroupKey key = group.key();
      long slotMs = last.status().slotMs();
      notifier.send(
          group, alerts, settings, group.plan(settings).intervalMs(), () -> hasGoneOn(key, slotMs));
      return true;
    }
  }

  private boolean hasGoneOn(GroupKey key, long slotMs) {
    Slot last = context.state().slot(key);
    return last != null && last.status().slotMs() != slotMs;
  }
}
