package io.rafttsdb.node.rules;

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

  private final RuleContext context;
  private final Backlog backlog;

  /** From System.nanoTime: the first attempt after the last one that had all its storage. */
  private volatile @Nullable Long waitingSinceNanos;

  /** The groups whose failure has been logged since the last time without gaps. */
  private final Set<GroupKey> warned = ConcurrentHashMap.newKeySet();

  GapFiller(RuleContext context, Backlog backlog) {
    this.context = context;
    this.backlog = backlog;
  }

  private record Due(StoredGroup group, Gap gap, boolean isSlow) {}

  /** A slow group comes last, since all others would have to keep its pace. */
  private static final Comparator<Due> ORDER =
      Comparator.comparing(Due::isSlow).thenComparingLong(due -> due.gap.firstMs());

  boolean isDue(List<StoredGroup> groups, Map<GroupKey, Slot> slots) {
    return oldest(groups, slots) != null;
  }

  /** Null without gaps, and while the senders' backlog is expected. */
  private @Nullable Due oldest(List<StoredGroup> groups, Map<GroupKey, Slot> slots) {
    Due oldest = null;
    if (backlog.isExpected(context.clock().millis())) {
      return null;
    }
    for (StoredGroup group : groups) {
      Slot slot = slots.get(group.key());
      Carryover carryover = slot == null ? Carryover.NONE : slot.status().carryover();
      if (carryover.gap() == null) {
        continue;
      }
      Gap gap =
          carryover.gapAfter(
              context.state().filledMs(group.key()), group.plan(context.store().settings()));
      Due due = gap == null ? null : new Due(group, gap, carryover.isSlow());
      if (due != null && (oldest == null || ORDER.compare(due, oldest) < 0)) {
        oldest = due;
      }
    }
    return oldest;
  }

  void fill(BooleanSupplier goesOn) throws ApiError, InterruptedException {
    while (goesOn.getAsBoolean()) {
      Due due = oldest(context.store().applied(), context.state().slots());
      if (due == null) {
        warned.clear();
        return;
      }
      try {
        boolean _ = context.run(due.group, () -> 0, storage -> fill(storage, due));
      } catch (IllegalArgumentException e) { // the store is full, which the group's health shows
        throw new ApiError(ApiError.Type.UNAVAILABLE, e.getMessage());
      }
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
      context.counters().missed.add(plan.count(slotMs, lastMs));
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
    RefusedResults refusals = context.state().write(evaluation.recorded());
    context.state().filled(due.group, slotMs);
    context.counters().slot(rules);
    rules.stream()
        .filter(rule -> !rule.isOk())
        .findFirst()
        .ifPresent(rule -> {
          context.counters().missed.increment();
          if (warned.add(due.group.key())) {
            log.warn(
                "rule group {}: backfilling missed evaluations failed, so its series may"
                    + " have a gap: {}",
                due.group.key(),
                rule.problem());
          }
        });
    if (refusals.leaveHoles()) {
      context.counters().resultsRefused.add(refusals.samples());
    }
    return true;
  }
}
