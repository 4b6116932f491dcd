package io.rafttsdb.node.rules;

import io.rafttsdb.node.admission.ClockGauge;
import io.rafttsdb.node.admission.ClockGauge.ClockVerdict;
import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.admission.PooledBudget;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.query.RuleQueries;
import io.rafttsdb.node.rules.GroupEvaluator.Assignment;
import io.rafttsdb.node.rules.state.EntrySize;
import io.rafttsdb.node.rules.state.GroupKey;
import io.rafttsdb.node.rules.state.RuleStore;
import io.rafttsdb.node.rules.state.SlotPlan;
import io.rafttsdb.node.rules.state.SlotStore;
import io.rafttsdb.node.rules.state.SlotStore.Slot;
import io.rafttsdb.node.rules.state.StoredGroup;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.settings.RuleSettings;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evaluates the rule groups that are assigned to this node. Each slot of a group is committed once,
 * whichever node evaluates it. If a slot is overdue, the next member takes the group over and
 * continues after the last slot in the log, so a dead node leaves no gap.
 */
final class RuleScheduler implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(RuleScheduler.class);

  /** The pause while groups are new, late or frequent. */
  private static final Duration POLL_PERIOD = Duration.ofMillis(200);

  /** The longest pause, within which changes of the rules and of the clock are noticed. */
  private static final Duration REST_PERIOD = Duration.ofSeconds(1);

  /** How long the pause stays short after a group was new or late. */
  private static final Duration ACTIVE_TIME = Duration.ofSeconds(10);

  /** By then a member has usually heard that a slot is done. Less than the takeover delay. */
  private static final Duration LATE = Duration.ofSeconds(2);

  /** Each time a slot is overdue by this much more, one more ready member tries it. */
  private static final Duration TAKEOVER_DELAY = Duration.ofSeconds(3);

  /** A member that is ready also gets the time that the last slot took, up to this much. */
  private static final Duration TAKEOVER_EXTRA_MAX = Duration.ofSeconds(15);

  /** And for a tenant's group half of its interval, up to this much. */
  private static final Duration TENANT_PATIENCE_MAX = Duration.ofMinutes(1);

  /** Retry interval while the storage is unavailable or inputs are missing. */
  private static final Duration PAUSE = Duration.ofSeconds(1);

  /** A clock that is behind for a moment, as at boot, must not take the groups into the past. */
  private static final Duration GO_BACK_DELAY = Duration.ofSeconds(10);

  /** So often all groups are looked at, for what has changed between their slots. */
  private static final Duration SWEEP_PERIOD = Duration.ofSeconds(10);

  /** What the agenda was made for, and when it is made anew at the latest. */
  private record Sweep(List<StoredGroup> groups, RuleSettings settings, Deadline next) {}

  /** The kinds of work that the scheduler starts. */
  record Jobs(
      GroupEvaluator evaluator,
      AlertResender resender,
      GapFiller filler,
      DeletedGroups deleted,
      BacklogWatch watch,
      OutageWatch outages) {}

  private final ShardTable table;
  private final RuleStore store;
  private final SlotStore state;
  private final RuleQueries queries;
  private final InstantSource clock;
  private final ClockGauge clockGauge;
  private final Jobs jobs;
  private final Backlog backlog;
  private final GroupHealth health;
  private final Supplier<Set<String>> readyPeers;

  /** Keys of groups, and the jobs that serve all groups. */
  private final Set<Object> inProgress = ConcurrentHashMap.newKeySet();

  /** When this node first saw each group that was never evaluated. Owned by the polling thread. */
  private final Map<GroupKey, Long> newSinceMs = new HashMap<>();

  /** From System.nanoTime: since when last slots lie in the future. Owned by the polling thread. */
  private final Map<GroupKey, Long> aheadSinceNanos = new HashMap<>();

  /** When the newest slot was done, and when this node saw that. Owned by the polling thread. */
  private long newestFinishedMs;

  private long newestSeenNanos;

  private long activeNanos = System.nanoTime(); // owned by the polling thread

  // Owned by the polling thread.
  private final Agenda agenda = new Agenda();
  private @Nullable Sweep sweep;
  private long polledMs;

  private final Rounds thread = new Rounds("rules", this::poll);
  private volatile boolean isClosed;

  /**
   * @param readyPeers names of the other members that are ready
   */
  RuleScheduler(
      ShardTable table,
      RuleContext context,
      ClockGauge clockGauge,
      Jobs jobs,
      Backlog backlog,
      GroupHealth health,
      Supplier<Set<String>> readyPeers) {
    this.table = table;
    this.store = context.store();
    this.state = context.state();
    this.queries = context.queries();
    this.clock = context.clock();
    this.clockGauge = clockGauge;
    this.jobs = jobs;
    this.backlog = backlog;
    this.health = health;
    this.readyPeers = readyPeers;
  }

  public void start(LoopFailures failures) {
    thread.start(failures);
  }

  private Duration poll() {
    ShardMap shards = table.current();
    if (!table.isReady()) {
      return POLL_PERIOD;
    }
    watchWrites(shards);
    // Where all nodes have all shards, a listener is a node that is still joining.
    boolean haveListenersJoined = !shards.placement().isOnAllNodes();
    Membership all = shards.members();
    List<String> members =
        (haveListenersJoined ? all.all() : all.voters()).stream().map(Member::name).toList();
    Member self = shards.self();
    if (members.contains(self.name())) {
      return poll(members, self.name(), all.isVoter(self), shards.home().isLeader());
    }
    return POLL_PERIOD;
  }

  private Duration poll(List<String> members, String self, boolean isVoter, boolean isLeading) {
    long nowMs = clock.millis();
    List<StoredGroup> groups = toLookAt(nowMs);
    Map<GroupKey, Slot> last = new HashMap<>();
    for (StoredGroup group : groups) {
      Slot slot = state.slot(group.key());
      if (slot != null) {
        last.put(group.key(), slot);
        backlog.outageEnded(slot.status().carryover().outageMs());
        noteNewest(Math.max(newestFinishedMs, slot.status().finishedMs()));
      }
      jobs.filler.see(group, slot);
    }
    List<StoredGroup> busy = new ArrayList<>();
    List<StoredGroup> unsent = new ArrayList<>();
    for (StoredGroup group : groups) {
      Slot slot = last.get(group.key());
      if (slot != null
          && !inProgress.contains(group.key())
          && jobs.resender.mayBeUnsent(group, slot)
          && nextEvaluator(order(group, slot, members), self).equals(self)) {
        unsent.add(group);
      }
      boolean goesBack = goesBack(group.key(), slot);
      if (goesBack || isDue(group, slot, members, self)) {
        start("evaluating", group.key(), () -> evaluate(group, members, self, goesBack));
      } else if (!jobs.watch.areWritesPaused() && state.outbox().hasWaiting(group.key())) {
        start("delivering", group.key(), () -> deliver(group.key()));
      }
      long idleUntilMs = idleUntilMs(group, slot, nowMs);
      if (idleUntilMs > nowMs) {
        agenda.add(group, idleUntilMs);
      } else {
        busy.add(group);
      }
    }
    newSinceMs.keySet().removeIf(last::containsKey);

    List<StoredGroup> late = isVoter ? jobs.resender.overdue(busy, last) : List.of();
    if (!late.isEmpty()) {
      start("resending", "the alerts of late groups", () -> jobs.resender.resend(late));
    }
    if (!unsent.isEmpty()) {
      start("resending", "alerts that may be unsent", () -> jobs.resender.resend(unsent));
    }
    if (isLeading && !jobs.watch.areWritesPaused()) {
      for (String owner : jobs.filler.due()) {
        String subject = "gaps in recorded series" + (owner.isEmpty() ? "" : " of tenant " + owner);
        start("filling", subject, () -> jobs.filler.fill(owner, this::isLeading));
      }
    }
    if (isLeading && jobs.outages.isPulseDue(newestFinishedMs, nowMs)) {
      start("noting", "that the cluster is up", jobs.outages::pulse);
    }
    Map<GroupKey, Slot> deleted = jobs.deleted.due();
    if (isLeading) {
      deleted.forEach((key, slot) -> start("ending", key, () -> jobs.deleted.end(key, slot)));
    }
    Duration pause =
        last.size() == groups.size() && jobs.deleted.isEmpty() ? pause(busy, last) : stayActive();
    // Thousands of tenants' groups may wait at once, and none has an interval below 10 s.
    busy.forEach(group ->
        agenda.add(group, nowMs + (group.key().isOfTenant() ? REST_PERIOD.toMillis() : 0)));
    return pause;
  }

  /** The groups whose time has come; all of them if the times may no longer hold. */
  @SuppressWarnings("ReferenceEquality") // the store keeps both for as long as they are unchanged
  private List<StoredGroup> toLookAt(long nowMs) {
    List<StoredGroup> all = store.appliedOfAll();
    RuleSettings settings = store.settings();
    boolean isClockSetBack = nowMs < polledMs;
    polledMs = nowMs;
    if (sweep != null
        && sweep.groups == all
        && sweep.settings == settings
        && !sweep.next.isOver()
        && !isClockSetBack) {
      return agenda.takeUpTo(nowMs);
    }
    sweep = new Sweep(all, settings, Deadline.after(SWEEP_PERIOD));
    agenda.clear();
    Map<GroupKey, Slot> slots = state.slotsOfAll();
    slots.values().forEach(each -> backlog.outageEnded(each.status().carryover().outageMs()));
    noteNewest(
        slots.values().stream().mapToLong(each -> each.status().finishedMs()).max().orElse(0));
    jobs.deleted.find(all, slots.keySet());
    Set<GroupKey> keys = all.stream().map(StoredGroup::key).collect(Collectors.toSet());
    aheadSinceNanos.keySet().retainAll(keys);
    newSinceMs.keySet().retainAll(keys);
    jobs.evaluator.retain(keys);
    jobs.resender.retain(keys);
    jobs.filler.retain(keys);
    health.retain(keys);
    return all;
  }

  /** Until when there is nothing to do for a group, nor to wait for. */
  private long idleUntilMs(StoredGroup group, @Nullable Slot last, long nowMs) {
    if (last == null) {
      return nowMs;
    }
    boolean isBusy =
        last.status().isAheadOf(nowMs)
            || last.status().carryover().isWriting()
            || inProgress.contains(group.key())
            || state.outbox().hasWaiting(group.key());
    return isBusy ? nowMs : group.plan(store.settings()).dueMs(last.status());
  }

  private void watchWrites(ShardMap shards) {
    boolean werePaused = jobs.watch.areWritesPaused();
    jobs.watch.observe(shards, queries.isStalled(), clock.millis());
    if (werePaused && !jobs.watch.areWritesPaused() && shards.home().isLeader()) {
      store.appliedOfAll().forEach(group -> state.outbox().adopt(group.key()));
      sweep = null;
    }
    if (jobs.watch.hasNews(shards, clock.millis())) {
      start("publishing", "the time of the senders' backlog", jobs.watch::publish);
    }
  }

  /** With a long interval, the next slot would come too late for the samples that wait. */
  private void deliver(GroupKey key) throws ApiError, InterruptedException {
    long bytes = (long) EntrySize.COPIES * state.outbox().outstanding(key).length();
    try (PooledBudget _ = queries.budget(key.tenant(), bytes)) {
      if (!state.outbox().retry(key)) {
        throw ApiError.unavailable("a shard does not accept samples yet");
      }
    } catch (StoreUnavailable e) {
      throw ApiError.unavailable(e.getMessage());
    }
  }

  private Duration stayActive() {
    activeNanos = System.nanoTime();
    return POLL_PERIOD;
  }

  /** Until the next slot of any group. Slots that follow each other closely share a poll. */
  private Duration pause(List<StoredGroup> groups, Map<GroupKey, Slot> last) {
    long nowMs = clock.millis();
    long pauseMs = Math.min(REST_PERIOD.toMillis(), agenda.nextMs() - nowMs);
    var settings = store.settings();
    for (StoredGroup group : groups) {
      SlotPlan plan = group.plan(settings);
      long dueMs = plan.dueMs(Objects.requireNonNull(last.get(group.key())).status());
      if (nowMs - dueMs >= LATE.toMillis()) {
        return stayActive();
      }
      // A slot that is only just due may have been missed by this poll.
      boolean isUnderWay = nowMs - dueMs >= POLL_PERIOD.toMillis();
      pauseMs = Math.min(pauseMs, dueMs + (isUnderWay ? plan.intervalMs() : 0) - nowMs);
    }
    boolean isActive = System.nanoTime() - activeNanos < ACTIVE_TIME.toNanos();
    return isActive ? POLL_PERIOD : Duration.ofMillis(Math.max(pauseMs, POLL_PERIOD.toMillis()));
  }

  private boolean isLeading() {
    return !isClosed && table.home().map(ShardReplica::isLeader).orElse(false);
  }

  @FunctionalInterface
  private interface Work {
    void run() throws ApiError, InterruptedException;
  }

  /** Starts work on a thread of its own, unless its subject has some in progress. */
  private void start(String action, Object subject, Work work) {
    if (inProgress.add(subject)) {
      Thread.ofVirtual().name("rules-" + action).start(() -> run(action, subject, work));
    }
  }

  private void run(String action, Object subject, Work work) {
    try {
      try {
        work.run();
      } catch (ApiError e) {
        log.debug("{} {} failed; retrying", action, subject, e);
        Pause.of(PAUSE);
      } catch (RuntimeException e) {
        log.error("{} {} failed; retrying", action, subject, e);
        Pause.of(PAUSE);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      inProgress.remove(subject);
    }
  }

  /**
   * Whether the group's last slot was evaluated by a clock that was ahead, and the majority now
   * agrees on the time. The group would otherwise stand still until then, and look healthy.
   */
  private boolean goesBack(GroupKey key, @Nullable Slot last) {
    ClockVerdict.Kind kind = clockGauge.verdict().kind();
    boolean isAgreed = kind == ClockVerdict.Kind.FIT || kind == ClockVerdict.Kind.UNFIT;
    if (!isAgreed || last == null || !last.status().isAheadOf(clock.millis())) {
      aheadSinceNanos.remove(key);
      return false;
    }
    long nowNanos = System.nanoTime();
    return nowNanos - aheadSinceNanos.computeIfAbsent(key, _ -> nowNanos)
        >= GO_BACK_DELAY.toNanos();
  }

  private void noteNewest(long finishedMs) {
    if (finishedMs != newestFinishedMs) {
      newestFinishedMs = finishedMs;
      newestSeenNanos = System.nanoTime();
    }
  }

  /** A time that has come, whatever this node's wall clock says. */
  private long reachedMs() {
    return newestFinishedMs + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - newestSeenNanos);
  }

  private boolean isDue(
      StoredGroup group, @Nullable Slot before, List<String> members, String self) {
    long nowMs = clock.millis();
    SlotPlan plan = group.plan(store.settings());
    long slotMs = before == null ? nowMs : plan.dueMs(before.status());
    if (slotMs > nowMs) {
      jobs.evaluator.caughtUp(group.key());
      return false;
    }
    // If this clock is the one that is ahead, its slot would find no samples and end the alerts.
    // With a long interval, such a slot need not look overdue.
    if (clockGauge.verdict().kind() == ClockVerdict.Kind.DISPUTED
        && (before == null
            || Math.max(nowMs - slotMs, slotMs - reachedMs())
                >= ClockVerdict.OFFSET_MAX.toMillis())) {
      health.failed(
          group.key(), "the members' clocks disagree: correct the wrong clocks (check NTP)");
      return false;
    }
    List<String> order = order(group, before, members);
    Set<String> ready = readyPeers.get();
    long sinceMs;
    if (before == null) {
      sinceMs = newSinceMs.computeIfAbsent(group.key(), _ -> nowMs);
    } else {
      // A member that is catching up is making progress, so the others don't take over.
      sinceMs = Math.max(slotMs, before.status().finishedMs());
      if (!order.getFirst().equals(self) && ready.contains(order.getFirst())) {
        sinceMs += Math.min(before.status().nanos() / 1_000_000, TAKEOVER_EXTRA_MAX.toMillis());
      }
    }
    // A queue of tenants' groups would only grow if every member evaluated each of them.
    if (group.key().isOfTenant() && ready.contains(order.getFirst())) {
      sinceMs += Math.min(plan.intervalMs() / 2, TENANT_PATIENCE_MAX.toMillis());
    }
    return order.getFirst().equals(self)
        || nowMs - sinceMs >= SlotPlan.turnOf(self, order, ready) * TAKEOVER_DELAY.toMillis();
  }

  /** The order in which the members try a group's next slot. */
  private List<String> order(StoredGroup group, @Nullable Slot before, List<String> members) {
    List<String> order = new ArrayList<>(group.plan(store.settings()).order(members));
    if (before != null && order.remove(before.status().next())) {
      order.addFirst(before.status().next());
    }
    return order;
  }

  /** Evaluates all due slots in order, as long as the group stays with this node. */
  private void evaluate(StoredGroup group, List<String> members, String self, boolean mayGoBack)
      throws ApiError, InterruptedException {
    boolean goesOn = true;
    while (goesOn && !isClosed) {
      SlotPlan plan = group.plan(store.settings());
      String next = nextEvaluator(plan.order(members), self);
      try {
        goesOn =
            jobs.evaluator.evaluateNext(group, new Assignment(plan, self, next, mayGoBack))
                && next.equals(self);
      } catch (ApiError | RuntimeException e) {
        health.failed(group.key(), String.valueOf(e.getMessage()));
        throw e;
      }
    }
  }

  /** The first ready member in the group's order, which spreads the groups over all members. */
  private String nextEvaluator(List<String> order, String self) {
    Set<String> present = readyPeers.get();
    return order.stream()
        .filter(each -> each.equals(self) || present.contains(each))
        .findFirst()
        .orElse(self);
  }

  @Override
  public void close() {
    isClosed = true;
    thread.close();
  }
}
