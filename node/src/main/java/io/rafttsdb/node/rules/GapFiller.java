package io.rafttsdb.node.rules;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.query.RuleQueries.View;
import io.rafttsdb.node.rules.state.Carryover;
import io.rafttsdb.node.rules.state.Carryover.Gap;
import io.rafttsdb.node.rules.state.GroupKey;
import io.rafttsdb.node.rules.state.RefusedResults;
import io.rafttsdb.node.rules.state.RuleStatus;
import io.rafttsdb.node.rules.state.RuleStore.StoredGroup;
import io.rafttsdb.node.rules.state.SlotPlan;
import io.rafttsdb.node.rules.state.SlotStore.Slot;
import io.rafttsdb.node.shard.StoreUnavailable;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the slots that groups skipped on their way to the present. One node fills one slot at a
 * time, the oldest first: so it takes little from the present, and a rule finds what the rules of
 * other groups recorded before it. {@link #fill} is for one thread at a time.
 */
final class GapFiller {
  private static final Logger log = LoggerFactory.getLogger(GapFiller.class);

  /** How long filling stands still for an unavailable storage; then rules that need it fail. */
  private static final Duration STORAGE_WAIT = Duration.ofMinutes(1);

  /** How long the order of the gaps is kept before new gaps join it. */
  private static final Duration ORDER_TIME = Duration.ofSeconds(1);

  private final RuleContext context;
  private final Backlog backlog;

  /** From System.nanoTime: the first attempt after the last one that had all its storage. */
  private volatile @Nullable Long waitingSinceNanos;

  /** The groups whose failure has been logged since the last time without gaps. */
  private final Set<GroupKey> warned = ConcurrentHashMap.newKeySet();

  /** The groups that had a gap when the scheduler last looked at them. */
  private final Map<GroupKey, StoredGroup> withGaps = new ConcurrentHashMap<>();

  GapFiller(RuleContext context, Backlog backlog) {
    this.context = context;
    this.backlog = backlog;
  }

  private record Due(StoredGroup group, Gap gap, boolean isSlow) {}

  /** A slow group comes last, since all others would have to keep its pace. */
  private static final Comparator<Due> ORDER =
      Comparator.comparing(Due::isSlow).thenComparingLong(due -> due.gap.firstMs());

  /** Takes note of a group's last slot. */
  void see(StoredGroup group, @Nullable Slot last) {
    if (due(group, last) == null) {
      withGaps.remove(group.key());
    } else {
      withGaps.put(group.key(), group);
    }
  }

  /** Forgets all other groups. */
  void retain(Set<GroupKey> groups) {
    withGaps.keySet().retainAll(groups);
  }

  /** False without gaps, and while the senders' backlog is expected. */
  boolean isDue() {
    return !withGaps.isEmpty() && !backlog.isExpected(context.clock().millis());
  }

  private @Nullable Due due(StoredGroup group, @Nullable Slot last) {
    Carryover carryover = last == null ? Carryover.NONE : last.status().carryover();
    if (carryover.gap() == null) {
      return null;
    }
    Gap gap =
        carryover.gapAfter(
            context.state().filledMs(group.key()), group.plan(context.store().settings()));
    return gap == null ? null : new Due(group, gap, carryover.isSlow());
  }

  private void enqueue(StoredGroup group, Queue<Due> queue) {
    Due due = due(group, context.state().slot(group.key()));
    if (due == null) {
      withGaps.remove(group.key());
    } else {
      queue.add(due);
    }
  }

  void fill(BooleanSupplier goesOn) throws ApiError, InterruptedException {
    Queue<Due> queue = new PriorityQueue<>(ORDER);
    Deadline ordered = Deadline.after(ORDER_TIME);
    while (goesOn.getAsBoolean() && isDue()) {
      if (queue.isEmpty() || ordered.isOver()) {
        queue.clear();
        withGaps.values().forEach(group -> enqueue(group, queue));
        ordered = Deadline.after(ORDER_TIME);
      }
      Due due = queue.poll();
      if (due == null) {
        break;
      }
      if (!context.store().has(due.group)) {
        withGaps.remove(due.group.key(), due.group); // the scheduler brings what has replaced it
        continue;
      }
      try {
        boolean _ = context.run(due.group, () -> 0, storage -> fill(storage, due));
      } catch (IllegalArgumentException e) { // the store is full, which the group's health shows
        throw new ApiError(ApiError.Type.UNAVAILABLE, e.getMessage());
      }
      enqueue(due.group, queue);
    }
    if (withGaps.isEmpty()) {
      warned.clear();
    }
  }

  private boolean fill(View storage, Due due)
      throws ApiError, StoreUnavailable, InterruptedException {
    SlotPlan plan = due.group.plan(context.store().settings());
    long slotMs = due.gap.firstMs();
    long tooOldMs =
        plan.lastMs(context.clock().millis() - Math.max(plan.catchUpMs(), plan.intervalMs()));
    if (slotMs <= tooOldMs) {
      long lastMs = Math.min(tooOldMs, due.gap.lastMs());
      context.state().filled(due.group, lastMs);
      context.counters().of(due.group.key()).missed.add(plan.count(slotMs, lastMs));
      return true;
    }
    long sinceNanos = Objects.requireNonNullElse(waitingSinceNanos, System.nanoTime());
    waitingSinceNanos = sinceNanos;
    long previousMs = plan.sampleMs(plan.lastMs(slotMs - 1));
    Set<String> own =
        context.store().ownMetrics(due.group.key(), due.group.group().records(), previousMs);
    GroupEvaluation evaluation =
        new GroupEvaluation(
            storage,
            context,
            due.group.group(),
            new GroupEvaluation.Slot(
                slotMs,
                plan.sampleMs(slotMs),
                rule -> !rule.isAlert(),
                System.nanoTime() - sinceNanos < STORAGE_WAIT.toNanos()),
            new GroupEvaluation.Past(List.of(), Map.of(previousMs, own), false, 0, 0));
    List<RuleStatus> rules = evaluation.evaluate();
    if (!evaluation.lacksStorage()) {
      waitingSinceNanos = null;
    }
    if (!context.store().has(due.group)) { // its tenant may have been removed meanwhile
      return false;
    }
    RefusedResults refusals = context.state().write(evaluation.recorded());
    context.state().filled(due.group, slotMs);
    context.counters().of(due.group.key()).slot(rules);
    rules.stream()
        .filter(rule -> !rule.isOk())
        .findFirst()
        .ifPresent(rule -> {
          context.counters().of(due.group.key()).missed.increment();
          if (warned.add(due.group.key())) {
            log.warn(
                "rule group {}: backfilling missed evaluations failed, so its series may"
                    + " have a gap: {}",
                due.group.key(),
                rule.problem());
          }
        });
    if (refusals.leaveHoles()) {
      context.counters().of(due.group.key()).resultsRefused.add(refusals.samples());
    }
    return true;
  }
}
