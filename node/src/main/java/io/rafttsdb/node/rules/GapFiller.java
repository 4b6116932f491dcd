package io.rafttsdb.node.rules;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.query.RuleQueries.View;
import io.rafttsdb.node.rules.GroupEvaluation.Step;
import io.rafttsdb.node.rules.state.Carryover;
import io.rafttsdb.node.rules.state.Carryover.Gap;
import io.rafttsdb.node.rules.state.GroupKey;
import io.rafttsdb.node.rules.state.RefusedResults;
import io.rafttsdb.node.rules.state.RuleStatus;
import io.rafttsdb.node.rules.state.SlotPlan;
import io.rafttsdb.node.rules.state.SlotStore.Slot;
import io.rafttsdb.node.rules.state.StoredGroup;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.shard.StoreUnavailable;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the slots that groups skipped on their way to the present. One node fills one slot of an
 * owner at a time, the oldest first: so it takes little from the present, and a rule finds what the
 * owner's other groups recorded before it. The operator comes first, since tenants may read its
 * results; then tenants take turns. After an outage, a group also lets those go first whose results
 * it reads. {@link #fill} is for one thread at a time for each owner.
 */
final class GapFiller {
  private static final Logger log = LoggerFactory.getLogger(GapFiller.class);

  /** How long filling stands still for an unavailable storage; then rules that need it fail. */
  private static final Duration STORAGE_WAIT = Duration.ofMinutes(1);

  /** How long the order of the gaps is kept before new gaps join it. */
  private static final Duration ORDER_TIME = Duration.ofSeconds(1);

  private static final int TENANTS_AT_ONCE = 2;

  /** A tenant's failure may have cost a long wait, during which it had one of the turns. */
  private static final Duration TENANT_PAUSE = Duration.ofSeconds(30);

  private final RuleContext context;
  private final Backlog backlog;
  private final Semaphore turns = new Semaphore(TENANTS_AT_ONCE, true);

  /** From System.nanoTime: the first attempt after the last one that had all its storage. */
  private final Map<String, Long> waitingSinceNanos = new ConcurrentHashMap<>();

  /** The groups whose failure has been logged since their owner's last time without gaps. */
  private final Set<GroupKey> warned = ConcurrentHashMap.newKeySet();

  /** By owner, the groups that had a gap when they were last looked at. No map in it is empty. */
  private final Map<String, Map<GroupKey, Due>> withGaps = new ConcurrentHashMap<>();

  /** The groups that lacked the results of another group at their last attempt. */
  private final Set<GroupKey> lackingInputs = ConcurrentHashMap.newKeySet();

  GapFiller(RuleContext context, Backlog backlog) {
    this.context = context;
    this.backlog = backlog;
  }

  /**
   * A slow group {@code comesLast}, since all others would have to keep its pace. So does one that
   * has only alerts, since no alert waits for its gap.
   */
  private record Due(StoredGroup group, Gap gap, boolean comesLast) {}

  private static final Comparator<Due> ORDER =
      Comparator.comparing(Due::comesLast).thenComparingLong(due -> due.gap.firstMs());

  /** Takes note of a group's last slot. */
  void see(StoredGroup group, @Nullable Slot last) {
    note(group.key(), due(group, last));
  }

  private void note(GroupKey key, @Nullable Due due) {
    if (due == null) {
      lackingInputs.remove(key);
    }
    withGaps.compute(
        key.tenant(),
        (_, known) -> {
          if (due != null) {
            Map<GroupKey, Due> groups = known == null ? new ConcurrentHashMap<>() : known;
            groups.put(key, due);
            return groups;
          }
          return known == null || (known.remove(key) != null && known.isEmpty()) ? null : known;
        });
  }

  /** Forgets all other groups. */
  void retain(Set<GroupKey> groups) {
    withGaps.values().stream()
        .flatMap(known -> known.keySet().stream())
        .filter(key -> !groups.contains(key))
        .forEach(key -> note(key, null));
    waitingSinceNanos.keySet().retainAll(withGaps.keySet());
    warned.removeIf(key -> !withGaps.containsKey(key.tenant()));
  }

  /** The owners whose gaps are to be filled now; none while the senders' backlog is expected. */
  Set<String> due() {
    if (withGaps.isEmpty() || backlog.isExpected(context.clock().millis())) {
      return Set.of();
    }
    return gapsOf("").stream()
            .allMatch(due -> due.comesLast || lackingInputs.contains(due.group.key()))
        ? withGaps.keySet()
        : Set.of("");
  }

  private Collection<Due> gapsOf(String owner) {
    return withGaps.getOrDefault(owner, Map.of()).values();
  }

  private @Nullable Due due(StoredGroup group, @Nullable Slot last) {
    Carryover carryover = last == null ? Carryover.NONE : last.status().carryover();
    if (carryover.gap() == null) {
      return null;
    }
    Gap gap =
        carryover.gapAfter(
            context.state().filledMs(group.key()), group.plan(context.store().settings()));
    return gap == null
        ? null
        : new Due(group, gap, carryover.isSlow() || group.group().records().isEmpty());
  }

  private void enqueue(StoredGroup group, Queue<Due> queue) {
    Due due = due(group, context.state().slot(group.key()));
    if (due == null) {
      note(group.key(), null);
    } else {
      queue.add(due);
    }
  }

  void fill(String owner, BooleanSupplier goesOn) throws ApiError, InterruptedException {
    Queue<Due> queue = new PriorityQueue<>(ORDER);
    Deadline ordered = Deadline.after(ORDER_TIME);
    Set<GroupKey> passedOver = new HashSet<>();
    while (goesOn.getAsBoolean() && due().contains(owner)) {
      if (queue.isEmpty() || ordered.isOver()) {
        queue.clear();
        gapsOf(owner).stream()
            .filter(known -> !passedOver.contains(known.group.key()))
            .forEach(known -> enqueue(known.group, queue));
        ordered = Deadline.after(ORDER_TIME);
      }
      Due due = queue.poll();
      if (due == null) {
        break;
      }
      if (!context.store().has(due.group)) {
        note(due.group.key(), null); // the scheduler brings what has replaced it
        continue;
      }
      if (owner.isEmpty()) {
        fill(due);
      } else {
        fillInTurn(due, goesOn);
      }
      if (lackingInputs.contains(due.group.key())) {
        passedOver.add(due.group.key());
        continue;
      }
      if (ordered.isOver()) {
        passedOver.clear();
      }
      enqueue(due.group, queue);
    }
  }

  private void fillInTurn(Due due, BooleanSupplier goesOn) throws ApiError, InterruptedException {
    try {
      turns.acquire();
      try {
        if (goesOn.getAsBoolean()) {
          fill(due);
        }
      } finally {
        turns.release();
      }
    } catch (ApiError e) {
      Pause.of(TENANT_PAUSE);
      throw e;
    }
  }

  private void fill(Due due) throws ApiError, InterruptedException {
    try {
      boolean _ =
          context.run(
              due.group,
              () -> context.state().alerts(due.group.key()).parsedBytes(),
              storage -> fillIfReady(storage, due));
    } catch (IllegalArgumentException e) { // the store is full, which the group's health shows
      throw new ApiError(ApiError.Type.UNAVAILABLE, e.getMessage());
    }
  }

  private boolean fillIfReady(View storage, Due due)
      throws ApiError, StoreUnavailable, InterruptedException {
    long nowMs = context.clock().millis();
    boolean mayWait =
        backlog.state(backlog.resumedMs(nowMs), nowMs).phase() == Backlog.Phase.FILLING;
    RuleInputs inputs = new RuleInputs(context, storage, due.group);
    Predicate<StoredGroup> behind = other -> isBehind(other, due);
    if (mayWait
        ? inputs.recordsFrom(behind) || inputs.recordsFromAlerts(behind)
        : readsAlertsThatComeLater(inputs, due)) {
      lackingInputs.add(due.group.key());
      return false;
    }
    lackingInputs.remove(due.group.key());
    // Only a newer view is sure to have the samples of the gaps that count as filled.
    return fill(mayWait ? storage.renewed() : storage, due);
  }

  /** Without an outage, the oldest gap of an owner goes first, but not if it has only alerts. */
  private boolean readsAlertsThatComeLater(RuleInputs inputs, Due reader) {
    Predicate<StoredGroup> later =
        other ->
            other.tenant().equals(reader.group.tenant())
                && other.group().records().isEmpty()
                && isBehind(other, reader);
    // A rule whose selectors can't be looked up counts as a reader, but must not wait for nothing.
    return inputs.recordsFromAlerts(later)
        && gapsOf(reader.group.tenant()).stream().map(Due::group).anyMatch(later);
  }

  /** The oldest gap waits for no other, so groups that read each other's results get on. */
  private boolean isBehind(StoredGroup other, Due reader) {
    Due due = due(other, context.state().slot(other.key()));
    return due != null && firstSampleMs(due) < firstSampleMs(reader);
  }

  private long firstSampleMs(Due due) {
    return due.group.plan(context.store().settings()).sampleMs(due.gap.firstMs());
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
    long sinceNanos = waitingSinceNanos.computeIfAbsent(due.group.tenant(), _ -> System.nanoTime());
    long previousSlotMs = plan.lastMs(slotMs - 1);
    long previousMs = plan.sampleMs(previousSlotMs);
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
                rule -> rule.isAlert() ? Step.SKIP : Step.EVALUATE,
                System.nanoTime() - sinceNanos < STORAGE_WAIT.toNanos()),
            new GroupEvaluation.Past(List.of(), Map.of(previousMs, own), false, 0, 0));
    evaluation.endResolved(context.state().alerts(due.group.key()).parse(), previousSlotMs);
    evaluation.continueAlerts(previousMs);
    List<RuleStatus> rules = evaluation.evaluate();
    if (!evaluation.lacksStorage()) {
      waitingSinceNanos.remove(due.group.tenant());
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
