package io.rafttsdb.node.rules.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.settings.RuleSettings;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The schedule of a group: when its slots are due and which member evaluates them. The same on
 * every node.
 *
 * @param intervalMs between two slots
 * @param offsetMs how far before the slot's time the rules query
 * @param catchUpMs older slots are skipped
 */
public record SlotPlan(GroupKey key, long intervalMs, long offsetMs, long catchUpMs) {

  /** A slot that is this old no longer stands for the present. */
  static final long PRESENT_MS = 60_000;

  /** While a backlog arrives, a long interval must not put off the alerts that it brings. */
  private static final long BACKLOG_INTERVAL_MS = 30_000;

  static final long TENANT_INTERVAL_MIN_MS = 10_000;

  static SlotPlan of(GroupKey key, RuleGroup group, RuleSettings settings) {
    long intervalMs = group.intervalMs() == 0 ? settings.interval().toMillis() : group.intervalMs();
    return new SlotPlan(
        key,
        key.isOfTenant() ? Math.max(intervalMs, TENANT_INTERVAL_MIN_MS) : intervalMs,
        group.queryOffsetMs() < 0 ? settings.queryOffset().toMillis() : group.queryOffsetMs(),
        settings.catchUp().toMillis());
  }

  /** The timestamp of the samples that a slot records. */
  public long sampleMs(long slotMs) {
    return slotMs - offsetMs;
  }

  /** Whether some slot of the group records samples with this timestamp. */
  public boolean recordsAt(long timeMs) {
    return Math.floorMod(timeMs + offsetMs - phaseMs(), intervalMs) == 0;
  }

  /** Staggers groups that have the same interval. */
  private long phaseMs() {
    return hash("") % intervalMs;
  }

  private long hash(String member) {
    CRC32C hash = new CRC32C();
    hash.update((member + "\n" + key.slotKey()).getBytes(UTF_8));
    return hash.getValue();
  }

  /** The last slot at or before a time. */
  public long lastMs(long timeMs) {
    return Math.floorDiv(timeMs - phaseMs(), intervalMs) * intervalMs + phaseMs();
  }

  /** Whether a slot lies outside the schedule. */
  public boolean isExtra(long slotMs) {
    return lastMs(slotMs) != slotMs;
  }

  /**
   * The time at which to evaluate the present: the last slot, or if that is old, as it can be with
   * a long interval, an extra one right now.
   */
  public long presentMs(long nowMs) {
    return nowMs - lastMs(nowMs) < PRESENT_MS ? lastMs(nowMs) : nowMs;
  }

  /** When the slot after this one is due. */
  public long dueMs(GroupStatus last) {
    long followingMs = lastMs(last.slotMs()) + intervalMs;
    long slotMs =
        last.carryover().outageMs() == 0
            ? followingMs
            : Math.min(followingMs, last.slotMs() + BACKLOG_INTERVAL_MS);
    return slotMs + last.carryover().delayMs();
  }

  /** The number of slots from one to another, both included. */
  public long count(long firstMs, long lastMs) {
    return lastMs < firstMs ? 0 : (lastMs(lastMs) - lastMs(firstMs)) / intervalMs + 1;
  }

  /** A slot to evaluate, and how many slots before it were skipped. */
  public record Next(long slotMs, long missed) {}

  /**
   * The slot after {@code beforeMs}, due or not.
   *
   * @param beforeMs null if the group was never evaluated
   */
  public Next next(@Nullable Long beforeMs, long nowMs) {
    if (beforeMs == null) {
      return new Next(presentMs(nowMs), 0);
    }
    long followingMs = lastMs(beforeMs) + intervalMs;
    long oldestMs = lastMs(nowMs - Math.max(catchUpMs, intervalMs)) + intervalMs;
    return oldestMs <= followingMs
        ? new Next(followingMs, 0)
        : new Next(oldestMs, (oldestMs - followingMs) / intervalMs);
  }

  /** The group's failover order. It is hashed, so that groups spread evenly over the members. */
  public List<String> order(List<String> members) {
    List<String> order = new ArrayList<>(members);
    order.sort(Comparator.comparingLong(this::hash).thenComparing(Comparator.naturalOrder()));
    return order;
  }

  /**
   * How many members of an order a member waits for before it tries a slot. The first always
   * counts, since it may have begun the slot; the others only if they are ready to take it over.
   */
  public static long turnOf(String member, List<String> order, Set<String> ready) {
    return order.subList(0, order.indexOf(member)).stream()
        .filter(each -> each.equals(order.getFirst()) || ready.contains(each))
        .count();
  }

  /** The times at which the cluster evaluates a group of a namespace. */
  public static RuleGroup.SampleTimes sampleTimes(
      RuleGroup group, String tenant, String namespace, RuleSettings settings, long nowMs) {
    SlotPlan plan = of(new GroupKey(tenant, namespace, group.name()), group, settings);
    return new RuleGroup.SampleTimes(plan.sampleMs(plan.lastMs(nowMs)), plan.intervalMs());
  }
}
