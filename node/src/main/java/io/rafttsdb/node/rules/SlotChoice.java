package io.rafttsdb.node.rules;

import io.rafttsdb.node.rules.Carryover.Gap;
import io.rafttsdb.node.rules.SlotPlan.Next;
import org.jspecify.annotations.Nullable;

/**
 * The slot that a group evaluates next: the following one, or the present if it has fallen behind.
 *
 * @param missed slots before it that nobody will evaluate
 * @param skipped slots before it that are left to the {@link GapFiller}
 * @param isAfterOutage the group stood still for so long that senders may have a backlog
 * @param isPresent no later slot is needed to reach the present
 */
record SlotChoice(
    long slotMs, long missed, @Nullable Gap skipped, boolean isAfterOutage, boolean isPresent) {

  /** A failover takes less. */
  private static final long OUTAGE_MS = SlotPlan.PRESENT_MS;

  /**
   * The choice; its slot may not be due yet.
   *
   * @param earlier null for a new group
   * @param mayCatchUp whether the group may still spend time on past slots
   */
  static SlotChoice next(
      SlotPlan plan, @Nullable GroupStatus earlier, long nowMs, boolean mayCatchUp) {
    Next due = plan.next(earlier == null ? null : earlier.slotMs(), nowMs);
    long presentMs = plan.presentMs(nowMs);
    if (earlier == null || due.slotMs() >= presentMs) {
      return new SlotChoice(due.slotMs(), due.missed(), null, due.missed() > 0, true);
    }
    Gap skipped = new Gap(due.slotMs(), plan.lastMs(presentMs - 1));
    if (earlier.carryover().isSlow()) { // it could never fill them
      long missed = due.missed() + plan.count(skipped.firstMs(), skipped.lastMs());
      boolean isAfterOutage = nowMs - Math.max(due.slotMs(), earlier.finishedMs()) >= OUTAGE_MS;
      return new SlotChoice(presentMs, missed, null, isAfterOutage, true);
    }
    boolean isAfterOutage = nowMs - due.slotMs() >= OUTAGE_MS;
    // With a long interval there may be no slot to catch up with, and the late one is the past.
    return mayCatchUp && due.slotMs() < plan.lastMs(nowMs) && presentMs == plan.lastMs(nowMs)
        ? new SlotChoice(due.slotMs(), due.missed(), null, isAfterOutage, false)
        : new SlotChoice(presentMs, due.missed(), skipped, isAfterOutage, true);
  }

  /** The same choice at a later time. */
  SlotChoice at(long laterMs) {
    return new SlotChoice(laterMs, missed, skipped, isAfterOutage, isPresent);
  }
}
