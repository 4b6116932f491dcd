package io.rafttsdb.node.rules.state;

import io.rafttsdb.node.text.JsonObject;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What a slot leaves for later slots to do. It is replicated with the group's status.
 *
 * @param slowSlots how many slots in a row took longer than the interval
 * @param outageMs when the group resumed after an outage, while it waits for the senders' backlog
 *     or for its gap to be filled; otherwise 0
 * @param gap slots whose samples are still to be recorded
 * @param isWriting the slot's samples take several entries, which are not all committed yet
 * @param unmarked for each metric whose rule is failing, the timestamp of its last samples
 */
public record Carryover(
    int slowSlots,
    long outageMs,
    @Nullable Gap gap,
    boolean isWriting,
    Map<String, Long> unmarked) {

  public static final Carryover NONE = new Carryover(0, 0, null, false, Map.of());

  /** A single slow slot may be due to a pause of the node. */
  public static final int SLOW_SLOTS = 2;

  public Carryover {
    unmarked = Collections.unmodifiableSortedMap(new TreeMap<>(unmarked));
  }

  /** The times of two slots, both included. */
  public record Gap(long firstMs, long lastMs) {

    /** Covers the slots between the two as well; recording those again changes nothing. */
    public Gap after(@Nullable Gap earlier) {
      return earlier == null
          ? this
          : new Gap(Math.min(firstMs, earlier.firstMs), Math.max(lastMs, earlier.lastMs));
    }
  }

  public boolean isSlow() {
    return slowSlots >= SLOW_SLOTS;
  }

  public Carryover writing(boolean isStillWriting) {
    return new Carryover(slowSlots, outageMs, gap, isStillWriting, unmarked);
  }

  /** Leaves one more slot to be recorded again. */
  public Carryover withGapAt(long slotMs) {
    return new Carryover(
        slowSlots, outageMs, new Gap(slotMs, slotMs).after(gap), isWriting, unmarked);
  }

  public Carryover withSlowSlots(int count) {
    return new Carryover(count, outageMs, gap, isWriting, unmarked);
  }

  /** The part of the gap after a slot; null if there is none. */
  public @Nullable Gap gapAfter(long filledMs, SlotPlan plan) {
    if (gap == null || filledMs < gap.firstMs) {
      return gap;
    }
    long nextMs = Math.min(plan.lastMs(filledMs) + plan.intervalMs(), gap.lastMs);
    return filledMs < gap.lastMs ? new Gap(nextMs, gap.lastMs) : null;
  }

  JsonObject json() {
    JsonObject json =
        new JsonObject()
            .with("slowSlots", slowSlots)
            .with("outageMs", outageMs)
            .with("writing", isWriting)
            .with("unmarked", unmarked);
    return gap == null ? json : json.with("gapFirstMs", gap.firstMs).with("gapLastMs", gap.lastMs);
  }

  static Carryover of(JsonObject json) throws IOException {
    Map<String, Long> unmarked = new HashMap<>();
    json.object("unmarked").texts().forEach((metric, ms) -> unmarked.put(metric, Long.valueOf(ms)));
    return new Carryover(
        (int) json.number("slowSlots"),
        json.number("outageMs"),
        json.has("gapFirstMs")
            ? new Gap(json.number("gapFirstMs"), json.number("gapLastMs"))
            : null,
        json.bool("writing"),
        unmarked);
  }
}
