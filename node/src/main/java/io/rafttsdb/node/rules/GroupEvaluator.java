package io.rafttsdb.node.rules;

import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.admission.PerTenant;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.query.RuleQueries.View;
import io.rafttsdb.node.rules.Backlog.Phase;
import io.rafttsdb.node.rules.GroupEvaluation.Step;
import io.rafttsdb.node.rules.SlotDecision.Evaluate;
import io.rafttsdb.node.rules.SlotDecision.Owed;
import io.rafttsdb.node.rules.SlotDecision.Results;
import io.rafttsdb.node.rules.SlotDecision.Situation;
import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.notify.Notifier;
import io.rafttsdb.node.rules.state.Alert;
import io.rafttsdb.node.rules.state.Carryover;
import io.rafttsdb.node.rules.state.EntrySize;
import io.rafttsdb.node.rules.state.GroupKey;
import io.rafttsdb.node.rules.state.GroupStatus;
import io.rafttsdb.node.rules.state.RefusedResults;
import io.rafttsdb.node.rules.state.RuleStatus;
import io.rafttsdb.node.rules.state.ShardedSamples;
import io.rafttsdb.node.rules.state.SlotPlan;
import io.rafttsdb.node.rules.state.SlotStore;
import io.rafttsdb.node.rules.state.SlotStore.Done;
import io.rafttsdb.node.rules.state.SlotStore.Evaluated;
import io.rafttsdb.node.rules.state.SlotStore.Slot;
import io.rafttsdb.node.rules.state.StoredAlerts;
import io.rafttsdb.node.rules.state.StoredGroup;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.storage.model.Labels;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evaluates the slots of rule groups up to the present, and sends their alerts. A slot usually
 * costs one read index and one log entry, which is applied at most once, whichever node submits it.
 * Thread-safe as long as a group is evaluated by one thread at a time.
 */
final class GroupEvaluator {
  private static final Logger log = LoggerFactory.getLogger(GroupEvaluator.class);

  /**
   * How long a group may hold its alerts up with past slots, or by waiting for the storage. Then it
   * evaluates the present with what there is.
   */
  private static final Duration DELAY_MAX = Duration.ofSeconds(10);

  /**
   * A group is large if its alerts take at least this much memory. A tenant's large groups run one
   * at a time, since each may need most of the tenant's memory.
   */
  private static final long LARGE_GROUP_BYTES = 8 << 20;

  /** After alerts did not fit into the store, their room leaves this margin. */
  private static final double ROOM_MARGIN = 0.9;

  /** What this node remembers of a group. It can do without, so it is not replicated. */
  private static final class Memory {
    /** From System.nanoTime: the first attempt since the group last had no slot due. */
    volatile @Nullable Long delayedSinceNanos;

    /** Less than usual while the alerts compress badly. */
    long alertRoom = Long.MAX_VALUE;

    boolean mayWait(long nowNanos) {
      long sinceNanos = Objects.requireNonNullElse(delayedSinceNanos, nowNanos);
      delayedSinceNanos = sinceNanos;
      return nowNanos - sinceNanos < DELAY_MAX.toNanos();
    }
  }

  private final RuleContext context;
  private final SlotStore state;
  private final Notifier notifier;
  private final NotifiedSlots notified;
  private final Backlog backlog;
  private final OutageWatch outages;
  private final PerTenant<Semaphore> largeGroupPermits =
      new PerTenant<>(() -> new Semaphore(1, true));
  private final Map<GroupKey, Memory> memories = new ConcurrentHashMap<>();

  GroupEvaluator(
      RuleContext context,
      Notifier notifier,
      NotifiedSlots notified,
      Backlog backlog,
      OutageWatch outages) {
    this.context = context;
    this.state = context.state();
    this.notifier = notifier;
    this.notified = notified;
    this.backlog = backlog;
    this.outages = outages;
  }

  /**
   * The schedule under which a group is evaluated.
   *
   * @param self name of this member
   * @param next name of the member that is to evaluate the following slot
   * @param mayGoBack whether the clock is trusted more than a last slot that lies in the future
   */
  record Assignment(SlotPlan plan, String self, String next, boolean mayGoBack) {}

  private boolean goesBack(@Nullable Slot last, Assignment assignment) {
    return assignment.mayGoBack
        && last != null
        && last.status().isAheadOf(context.clock().millis());
  }

  /**
   * Evaluates the next slot if it is due; returns whether this node should go on with the group.
   */
  boolean evaluateNext(StoredGroup group, Assignment assignment)
      throws ApiError, InterruptedException {
    long nowMs = context.clock().millis(); // before the view, which then has all that is due
    Slot known = state.slot(group.key());
    if (known != null
        && assignment.plan.dueMs(known.status()) > nowMs
        && !goesBack(known, assignment)) {
      caughtUp(group.key());
      return false;
    }
    if (state.alerts(group.key()).parsedBytes() < LARGE_GROUP_BYTES) {
      return attempt(group, assignment, nowMs);
    }
    try (PerTenant<Semaphore>.Lease permit = largeGroupPermits.lease(group.tenant())) {
      permit.limiter().acquire();
      try {
        return attempt(group, assignment, context.clock().millis());
      } finally {
        permit.limiter().release();
      }
    }
  }

  private boolean attempt(StoredGroup group, Assignment assignment, long nowMs)
      throws ApiError, InterruptedException {
    Memory memory = memories.computeIfAbsent(group.key(), _ -> new Memory());
    return context.run(
        group,
        () ->
            state.alerts(group.key()).parsedBytes()
                + (long) EntrySize.COPIES * state.outbox().outstanding(group.key()).length(),
        storage -> new Attempt(storage, group, assignment, memory, nowMs).run());
  }

  /** Notes that a group has no slot due, whichever node evaluated the last one. */
  void caughtUp(GroupKey key) {
    Memory memory = memories.get(key);
    if (memory != null) {
      memory.delayedSinceNanos = null;
    }
  }

  /** Drops the state of all other groups. */
  void retain(Set<GroupKey> groups) {
    state.retain(groups);
    notified.retain(groups);
    memories.keySet().retainAll(groups);
  }

  /** One attempt at the next slot of a group: it observes, asks {@link SlotDecision}, and acts. */
  private final class Attempt {
    private View storage;
    private final StoredGroup group;
    private final GroupKey key;
    private final Assignment assignment;
    private final SlotPlan plan;
    private final Memory memory;
    private final long nowMs;
    private final long beginNanos = System.nanoTime();
    private final @Nullable Slot before;

    /** Null if the group is new, or starts afresh because its last slot lies in the future. */
    private final @Nullable GroupStatus earlier;

    Attempt(View storage, StoredGroup group, Assignment assignment, Memory memory, long nowMs) {
      this.storage = storage;
      this.group = group;
      this.key = group.key();
      this.assignment = assignment;
      this.plan = assignment.plan;
      this.memory = memory;
      this.nowMs = nowMs;
      this.before = state.slot(key); // at least as new as the storage view
      this.earlier = before == null || goesBack(before, assignment) ? null : before.status();
    }

    boolean run() throws ApiError, StoreUnavailable, InterruptedException {
      boolean mayWait = memory.mayWait(beginNanos);
      Carryover carried = earlier == null ? Carryover.NONE : earlier.carryover();
      Backlog.State outage = observeOutage(carried);
      // Read after the slot: if the alerts are newer, so is the stored slot, and the commit fails.
      List<Alert> alerts = state.alerts(key).parse();
      long filledMs = state.filledMs(key);
      Owed owed = new Owed(carried.gapAfter(filledMs, plan), filledMs, carried.unmarked(), 0);
      RuleInputs inputs = new RuleInputs(context, storage, group);
      long delayMs = inputs.delayMs(plan, carried.delayMs());
      if (before == null) {
        Predecessors others = Predecessors.of(group, delayMs, context, storage.budget());
        alerts = others.alerts();
        owed = new Owed(others.gap(), filledMs, others.unmarked(), others.slotMs());
      }
      Set<Rule> waiting = new HashSet<>();
      boolean lacksInputs = false;
      if (outage.phase() == Phase.FILLING || outage.phase() == Phase.RESUMING) {
        waiting.addAll(inputs.waitingForOthers(outage.outageMs()));
        lacksInputs = !waiting.isEmpty() || inputs.lacksAlertsOfOthers(outage.outageMs());
        storage = storage.renewed(); // it then has the samples of the gaps that count as filled
      }
      Situation situation =
          new Situation(
              plan,
              earlier,
              owed,
              nowMs,
              mayWait,
              outage,
              delayMs,
              lacksInputs,
              outage.phase() == Phase.FILLING && owed.gap() != null && inputs.readsItself(),
              context.store().tenants().isOn());
      return switch (SlotDecision.of(situation)) {
        case SlotDecision.Idle _ -> false;
        case SlotDecision.AwaitSenders _ ->
            throw ApiError.unavailable(
                "waiting for the senders to deliver their backlog after an outage");
        case SlotDecision.Postpone(GroupStatus status) -> {
          state.amend(key, status, "");
          yield false;
        }
        case Evaluate slot -> {
          if (slot.results() == Results.DEFERRED) {
            boolean doAllDefer = outage.phase() == Phase.ARRIVING;
            waiting.addAll(inputs.alertsReading(other -> doAllDefer || other.key().equals(key)));
          }
          boolean goesBack = before != null && earlier == null;
          yield evaluate(slot, goesBack ? goBack(alerts, slot.choice().slotMs()) : alerts, waiting);
        }
      };
    }

    /** Adds what the slots show to this node's knowledge of outages. */
    private Backlog.State observeOutage(Carryover carried) {
      long resumedMs = backlog.resumedMs(nowMs);
      outages.look(resumedMs, nowMs);
      backlog.outageEnded(carried.outageMs());
      if (!key.isOfTenant()
          && SlotChoice.next(plan, earlier, nowMs, resumedMs, true).isAfterOutage()) {
        backlog.outageEnded(resumedMs);
      }
      return backlog.state(resumedMs, nowMs);
    }

    /** Returns the alerts with their times moved to the present. */
    private List<Alert> goBack(List<Alert> alerts, long presentMs)
        throws StoreUnavailable, InterruptedException {
      log.warn(
          "rule group {}: its last evaluation is in the future, probably because a"
              + " clock was ahead; resuming at the current time",
          key);
      if (state.filledMs(key) > presentMs) { // gaps before that time would count as filled
        state.filled(group, 0);
      }
      long aheadMs = Objects.requireNonNull(before).status().slotMs();
      List<String> ids = group.group().ruleIds();
      Map<String, Long> forMs = new HashMap<>();
      for (int place = 0; place < ids.size(); place++) {
        forMs.merge(ids.get(place), group.group().rules().get(place).forMs(), Math::max);
      }
      return alerts.stream()
          .map(each -> each.movedBack(aheadMs, presentMs, forMs.getOrDefault(each.rule(), 0L)))
          .toList();
    }

    /** {@code waitingRules} read recorded metrics that are incomplete. */
    private boolean evaluate(Evaluate slot, List<Alert> alerts, Set<Rule> waitingRules)
        throws ApiError, StoreUnavailable, InterruptedException {
      SlotChoice choice = slot.choice();
      String outstanding = state.outbox().outstanding(key);
      String waiting = state.outbox().deliverStored(key);
      long room = Math.min(memory.alertRoom, AlertRoom.sizeMax(storage.memoryBytesMax(), alerts));
      Map<Long, Set<String>> recordedAt = recordedAt(slot.situation().owed());
      GroupEvaluation evaluation =
          new GroupEvaluation(
              storage,
              context,
              group.group(),
              new GroupEvaluation.Slot(
                  choice.slotMs(),
                  plan.sampleMs(choice.slotMs()),
                  steps(slot.results(), waitingRules),
                  slot.situation().mayWait()),
              new GroupEvaluation.Past(
                  alerts, recordedAt, earlier == null, slot.holdsAlertsFromMs(), room));
      List<RuleStatus> rules = evaluation.evaluate();
      endUnseen(outstanding, recordedAt, evaluation);
      GroupStatus status = status(slot, rules, evaluation);
      // If another node evaluated the previous slot, it may have failed before sending.
      boolean forceResend = earlier == null || !notified.contains(key, earlier.slotMs());
      Predicate<Alert> isSent = each -> each.isToBeSent(choice.slotMs(), forceResend);
      StoredAlerts stored = stored(evaluation.alerts(), isSent, choice.slotMs(), room);
      if (stored == null) {
        return true;
      }
      Evaluated evaluated =
          new Evaluated(status, stored, evaluation.recorded(), waiting, assignment.self);
      Done done = state.commit(group, before, evaluated);
      if (done == null) {
        return false;
      }
      List<Alert> toSend = evaluation.alerts().stream().filter(isSent).toList();
      notifier.send(group, toSend, context.store().settings(), plan.intervalMs(), () -> false);
      notified.add(key, choice.slotMs());
      context
          .counters()
          .of(key)
          .missed
          .add(status.missed() - (earlier == null ? 0 : earlier.missed()));
      finish(slot, done, evaluated);
      return true;
    }

    private Function<Rule, Step> steps(Results results, Set<Rule> waiting) {
      Step ofRecording =
          switch (results) {
            case STORED -> Step.EVALUATE;
            case FOR_ALERTS ->
                group.group().rules().stream().anyMatch(Rule::isAlert) ? Step.WITHHOLD : Step.SKIP;
            case DEFERRED -> Step.SKIP;
          };
      return rule -> {
        if (!rule.isAlert()) {
          return ofRecording;
        }
        return waiting.contains(rule) ? Step.SKIP : Step.EVALUATE;
      };
    }

    /** Ends the vanished series whose last samples had not reached the storage. */
    private void endUnseen(
        String outstanding, Map<Long, Set<String>> recordedAt, GroupEvaluation evaluation) {
      BiPredicate<Labels, Long> mayEnd =
          (series, timeMs) ->
              recordedAt.getOrDefault(timeMs, Set.of()).contains(series.metricName())
                  && !evaluation.lacks(series.metricName());
      try {
        for (String line : outstanding.lines().toList()) {
          evaluation.recorded().end(ShardedSamples.liveSeries(line, mayEnd), storage.budget());
        }
      } catch (MemoryRefused e) {
        log.warn("rule group {}: skipped stale markers: {}", key, e.getMessage());
      }
    }

    /** By timestamp, the metrics whose series this group may have to end. */
    private Map<Long, Set<String>> recordedAt(Owed owed) {
      Map<Long, Set<String>> all = new HashMap<>();
      if (earlier != null) {
        all.put(earlier.sampleMs(), new HashSet<>(earlier.records()));
      }
      owed.unmarked()
          .forEach((metric, ms) -> all.computeIfAbsent(ms, _ -> new HashSet<>()).add(metric));
      // A time outside the schedule may be another group's as well: extra slots begin together, and
      // a predecessor may have had other successors.
      all.replaceAll((ms, metrics) ->
          plan.recordsAt(ms)
              ? context.store().ownMetrics(key, metrics, ms)
              : context.store().unsharedMetrics(key, metrics));
      return all;
    }

    private GroupStatus status(Evaluate slot, List<RuleStatus> rules, GroupEvaluation evaluation) {
      long nanos = System.nanoTime() - beginNanos;
      SlotChoice choice = slot.choice();
      List<String> records = group.group().records();
      long missed = choice.missed() + (earlier == null ? 0 : earlier.missed());
      return new GroupStatus(
          choice.slotMs(),
          plan.sampleMs(choice.slotMs()),
          assignment.next,
          context.clock().millis() - nanos / 1_000_000,
          nanos,
          missed,
          records,
          withEarlierRefusals(rules),
          slot.leaves(records, evaluation::lacks, evaluation.lacksStorage(), nanos));
    }

    /** A refusal that lasts then neither flaps nor costs a second entry in each slot. */
    private List<RuleStatus> withEarlierRefusals(List<RuleStatus> rules) {
      if (earlier == null || earlier.rules().size() != rules.size()) {
        return rules;
      }
      List<RuleStatus> all = new ArrayList<>();
      for (int place = 0; place < rules.size(); place++) {
        all.add(rules.get(place).refused(earlier.rules().get(place).refusal()));
      }
      return all;
    }

    /**
     * The alerts with their send times, which are committed before sending so that the next
     * evaluator knows them. Null if the slot must be evaluated again with less room.
     */
    private @Nullable StoredAlerts stored(
        List<Alert> alerts, Predicate<Alert> isSent, long slotMs, long room) {
      List<Alert> kept =
          StoredAlerts.withoutResolvedBeyond(alerts, room).stream()
              .map(each -> isSent.test(each) ? each.sent(slotMs) : each)
              .toList();
      long size = kept.stream().mapToLong(Alert::size).sum();
      if (size < memory.alertRoom / 2) {
        memory.alertRoom = Long.MAX_VALUE;
      }
      while (true) {
        try {
          return state.toStore(key, kept);
        } catch (StoredAlerts.TooLarge e) {
          long less = (long) (size * e.fitting * ROOM_MARGIN);
          if (less < room) {
            memory.alertRoom = less;
            return null;
          }
          // The rest is not subject to the room: the alerts of failed rules, and those that count.
          kept = kept.subList(0, (int) (kept.size() * e.fitting * ROOM_MARGIN));
        }
      }
    }

    /** Stores the remaining samples, and corrects the status by what became of them. */
    private void finish(Evaluate slot, Done done, Evaluated evaluated)
        throws StoreUnavailable, InterruptedException {
      GroupStatus status = done.status();
      if (done.samples() == SlotStore.Samples.DROPPED) {
        if (!key.isOfTenant()) { // a tenant's fails by its own limits, and counts as failed rules
          context.counters().commitsFailed.increment();
        }
        context.counters().of(key).slot(status.rules());
        return;
      }
      SlotStore.Finished finished = state.finishSamples(key, done, evaluated);
      RefusedResults refusals = finished.refusals();
      context.counters().of(key).resultsRefused.add(refusals.samples());
      // Samples that still wait would look refused.
      List<RuleStatus> rules =
          finished.isDelivered()
              ? refusals.blame(status.rules(), evaluated.samples(), storage)
              : status.rules();
      context.counters().of(key).slot(rules);
      if (done.samples() == SlotStore.Samples.TO_BE_WRITTEN || !rules.equals(status.rules())) {
        long nanos = System.nanoTime() - beginNanos;
        Carryover carryover =
            status.carryover().writing(false).withSlowSlots(slot.slowSlots(nanos));
        if (finished.leavesGap()) {
          carryover = carryover.withGapAt(status.slotMs());
        }
        state.amend(
            key,
            status.with(rules, nanos).with(carryover).continuedBy(assignment.next),
            finished.toStore());
      }
      for (int place = 0; place < rules.size(); place++) {
        if (status.rules().get(place).refusal().isEmpty()
            && !rules.get(place).refusal().isEmpty()) {
          log.warn(
              "rule group {}, rule {}: {}",
              key,
              group.group().rules().get(place).name(),
              rules.get(place).refusal());
        }
      }
    }
  }
}
