package io.rafttsdb.node.rules;

import io.rafttsdb.node.rules.state.Carryover.Gap;
import io.rafttsdb.node.rules.state.GroupKey;
import io.rafttsdb.node.rules.state.GroupStatus;
import io.rafttsdb.node.rules.state.SlotPlan;
import io.rafttsdb.node.rules.state.SlotPlan.Next;
import io.rafttsdb.node.rules.state.SlotStore.Slot;
import io.rafttsdb.node.rules.state.StoredGroup;
import io.rafttsdb.node.settings.RuleSettings;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The slot that a group evaluates next: the following one, or the present if it has fallen behind.
 *
 * @param missed slots before it that nobody will evaluate
 * @param skipped slots before it that are left to the {@link GapFiller}
 * @param isAfterOutage the group stood still for so long that senders may have a backlog
 */
record SlotChoice(long slotMs, long missed, @Nullable Gap skipped, boolean isAfterOutage) {

  /** After a shorter outage, the senders' retries arrive about as soon as the rules run. */
  static final long OUTAGE_MS = 30_000;

  /**
   * The choice; its slot may not be due yet.
   *
   * @param earlier null for a new group
   * @param resumedMs when the cluster last came back; a group that is late otherwise is overloaded
   * @param mayCatchUp whether the group may still spend time on past slots
   */
  static SlotChoice next(
      SlotPlan plan,
      @Nullable GroupStatus earlier,
      long nowMs,
      long resumedMs,
      boolean mayCatchUp) {
    if (earlier == null) {
      return new SlotChoice(plan.presentMs(nowMs), 0, null, false);
    }
    long delayedMs = nowMs - earlier.carryover().delayMs(); // the group's present
    Next due = plan.next(earlier.slotMs(), delayedMs);
    long presentMs = plan.presentMs(delayedMs);
    if (due.slotMs() > delayedMs) { // an extra slot, if any
      return new SlotChoice(
          plan.dueMs(earlier) <= nowMs ? delayedMs : due.slotMs(), 0, null, false);
    }
    long dueMs = Math.max(plan.dueMs(earlier), earlier.finishedMs());
    long runningMs = 2 * earlier.nanos() / 1_000_000; // another member may still be at the slot
    boolean isAfterOutage = resumedMs > dueMs && nowMs - dueMs >= OUTAGE_MS + runningMs;
    if (due.slotMs() >= presentMs) {
      return new SlotChoice(due.slotMs(), due.missed(), null, isAfterOutage);
    }
    Gap skipped = new Gap(due.slotMs(), plan.lastMs(presentMs - 1));
    if (earlier.carryover().isSlow() && !isAfterOutage) { // it could never fill them
      long missed = due.missed() + plan.count(skipped.firstMs(), skipped.lastMs());
      return new SlotChoice(presentMs, missed, null, false);
    }
    // With a long interval, even the last slot may be the past.
    return mayCatchUp && !isAfterOutage && presentMs == plan.lastMs(delayedMs)
        ? new SlotChoice(due.slotMs(), due.missed(), null, false)
        : new SlotChoice(presentMs, due.missed(), skipped, isAfterOutage);
  }

  /**
   * Whether the last slots show that the cluster was down. A tenant's group may be late because of
   * the tenant's other rules, so it counts only if no evaluation at all has begun.
   */
  static boolean showOutage(
      List<StoredGroup> groups,
      Map<GroupKey, Slot> slots,
      RuleSettings settings,
      long nowMs,
      long resumedMs) {
    boolean isQuiet =
        slots.values().stream()
            .allMatch(slot ->
                slot.status().isAheadOf(nowMs) || nowMs - slot.status().evaluatedMs() >= OUTAGE_MS);
    for (StoredGroup each : groups) {
      Slot last = slots.get(each.key());
      if (last != null
          && (isQuiet || !each.key().isOfTenant())
          && next(each.plan(settings), last.status(), nowMs, resumedMs, true).isAfterOutage) {
        return true;
      }
    }
    return false;
  }

  /** The same choice at a later time. */
  SlotChoice at(long laterMs) {
    return new SlotChoice(laterMs, missed, skipped, isAfterOutage);
  }
}
