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
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Sends the firing alerts of overdue groups again, so that they don't expire at the Alertmanagers.
 * Every voter does, but only while the cluster can commit: a cut-off node would repeat alerts that
 * have ended, and the watchdog alert must expire when the cluster is down. Thread-safe.
 */
final class AlertResender {

  /** A group whose slot is this late may not send in time itself. */
  private static final long OVERDUE_MS = 20_000;

  private final RuleContext context;
  private final Notifier notifier;

  /** From System.nanoTime: when this node last resent the alerts of each overdue group. */
  private final Map<GroupKey, Long> resentNanos = new ConcurrentHashMap<>();

  AlertResender(RuleContext context, Notifier notifier) {
    this.context = context;
    this.notifier = notifier;
  }

  /** Those of these groups whose alerts are to be sent again. */
  List<StoredGroup> due(List<StoredGroup> groups, Map<GroupKey, Slot> slots) {
    long nowNanos = System.nanoTime();
    resentNanos.values().removeIf(nanos -> (nowNanos - nanos) / 1_000_000 >= Alert.RESEND_MS);
    return groups.stream().filter(group -> isDue(group, slots.get(group.key()))).toList();
  }

  private boolean isDue(StoredGroup group, @Nullable Slot last) {
    if (last == null || resentNanos.containsKey(group.key())) {
      return false;
    }
    SlotPlan plan = group.plan(context.store().settings());
    long dueMs = plan.dueMs(last.status());
    return context.clock().millis() - dueMs >= OVERDUE_MS
        && context.state().alerts(group.key()).length() > 0;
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
        if (context.store().has(group) && isDue(group, context.state().slot(group.key()))) {
          resend(group);
        }
      } catch (ApiError e) { // the others may need less memory
        failure = e;
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  private void resend(StoredGroup group) throws ApiError, InterruptedException {
    StoredAlerts stored = context.state().alerts(group.key());
    try (PooledBudget _ = context.queries().urgentBudget(group.tenant(), stored.parsedBytes())) {
      List<Alert> firing =
          stored.parse().stream().filter(each -> each.state() == Alert.State.FIRING).toList();
      // If the group has gone on meanwhile, these might overtake its resolutions.
      if (stored.equals(context.state().alerts(group.key()))) {
        RuleSettings settings = context.store().settings();
        notifier.send(group, firing, settings, group.plan(settings).intervalMs());
        resentNanos.put(group.key(), System.nanoTime());
      }
    }
  }
}
