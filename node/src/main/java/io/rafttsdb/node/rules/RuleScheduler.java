package io.rafttsdb.node.rules;

import io.rafttsdb.node.cluster.Pause;
import io.rafttsdb.node.cluster.ReplicaSlot;
import io.rafttsdb.node.monitor.ClockGauge;
import io.rafttsdb.node.query.ApiError;
import io.rafttsdb.node.rules.GroupEvaluator.Assignment;
import io.rafttsdb.node.rules.RuleStore.GroupKey;
import io.rafttsdb.node.rules.RuleStore.StoredGroup;
import io.rafttsdb.node.rules.SlotStore.Slot;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.model.ClusterVersions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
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

  private static final Duration POLL_PERIOD = Duration.ofMillis(200);

  /** Each time a slot is overdue by this much more, one more member tries it. */
  private static final Duration TAKEOVER_DELAY = Duration.ofSeconds(3);

  /** Retry interval while the storage is unavailable or inputs are missing. */
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final ReplicaSlot slot;
  private final RuleStore store;
  private final SlotStore state;
  private final GroupEvaluator evaluator;
  private final ClockGauge clockGauge;
  private final Supplier<Set<String>> reachable;
  private final Set<GroupKey> inProgress = ConcurrentHashMap.newKeySet();

  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("rules").daemon().factory());
  private volatile boolean isClosed;

  /**
   * @param reachable names of the other voters that respond
   */
  public RuleScheduler(
      ReplicaSlot slot,
      RuleStore store,
      SlotStore state,
      GroupEvaluator evaluator,
      ClockGauge clockGauge,
      Supplier<Set<String>> reachable) {
    this.slot = slot;
    this.store = store;
    this.state = state;
    this.evaluator = evaluator;
    this.clockGauge = clockGauge;
    this.reachable = reachable;
  }

  public void start() {
    var _ =
        thread.scheduleWithFixedDelay(this::poll, 0, POLL_PERIOD.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** The current time, corrected to the majority's clock in case the local one is wrong. */
  private long nowMs() {
    return clockGauge.agreedTimeMs();
  }

  /** Catches exceptions, since one that escaped would cancel the schedule. */
  private void poll() {
    try {
      ShardReplica home = slot.replica().orElse(null);
      if (home == null
          || home.storage().clusterVersion() < ClusterVersions.KEY_VALUES
          || !slot.notReadyReason().isEmpty()) {
        return;
      }
      List<String> voters =
          home.membership().present().voters().stream().map(Member::name).toList();
      String self = home.self().name();
      if (voters.contains(self)) {
        poll(voters, self, home.isLeader());
      }
    } catch (RuntimeException e) {
      log.error("looking for rules that are due failed", e);
    }
  }

  private void poll(List<String> voters, String self, boolean isLeading) {
    Map<GroupKey, Slot> last = state.slots();
    List<StoredGroup> groups = store.applied();
    for (StoredGroup group : groups) {
      if (isDue(group, last.get(group.key()), voters, self)) {
        start(Job.EVALUATION, group.key(), () -> evaluate(group, voters, self));
      }
    }
    evaluator.retain(groups.stream().map(StoredGroup::key).collect(Collectors.toSet()));
    if (isLeading) {
      groups.forEach(group -> last.remove(group.key()));
      for (StoredGroup group : groups) {
        if (StoredNamespace.isUnreadable(group.group())) { // its groups were not deleted
          last.keySet().removeIf(key -> key.namespace().equals(group.namespace()));
        }
      }
      last.forEach((key, slot) -> start(Job.END, key, () -> evaluator.end(key, slot)));
    }
  }

  /**
   * What is done for a group: the name of its thread, and what the log calls a retry and a failure.
   */
  private record Job(String thread, String retried, String failed) {
    static final Job EVALUATION = new Job("rules-of-a-group", "a slot", "the evaluation");
    static final Job END = new Job("end-of-a-group", "its end", "the end of a deleted group");
  }

  @FunctionalInterface
  private interface Work {
    void run() throws ApiError, InterruptedException;
  }

  /** Starts work on a thread of its own, unless the group has some in progress. */
  private void start(Job job, GroupKey key, Work work) {
    if (inProgress.add(key)) {
      Thread.ofVirtual().name(job.thread).start(() -> run(job, key, work));
    }
  }

  private void run(Job job, GroupKey key, Work work) {
    try {
      try {
        work.run();
      } catch (ApiError e) {
        log.debug("{}: {} is tried again", key, job.retried, e);
        Pause.of(PAUSE);
      } catch (RuntimeException e) {
        log.error("{}: {} failed; it is tried again", key, job.failed, e);
        Pause.of(PAUSE);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      inProgress.remove(key);
    }
  }

  private boolean isDue(
      StoredGroup group, @Nullable Slot before, List<String> voters, String self) {
    long nowMs = nowMs();
    SlotPlan plan = group.plan(store.settings());
    long slotMs = plan.next(before == null ? null : before.status().slotMs(), nowMs).slotMs();
    if (slotMs > nowMs) {
      return false;
    }
    List<String> order = new ArrayList<>(plan.order(voters));
    if (before != null && order.remove(before.status().next())) {
      order.addFirst(before.status().next());
    }
    // A member that is catching up is making progress, so the others don't take over.
    long sinceMs = before == null ? slotMs : Math.max(slotMs, before.status().evaluatedMs());
    return nowMs - sinceMs >= order.indexOf(self) * TAKEOVER_DELAY.toMillis();
  }

  /** Evaluates all due slots in order, as long as the group stays with this node. */
  private void evaluate(StoredGroup group, List<String> voters, String self)
      throws ApiError, InterruptedException {
    boolean goesOn = true;
    while (goesOn && !isClosed) {
      SlotPlan plan = group.plan(store.settings());
      String next = nextEvaluator(plan.order(voters), self);
      goesOn =
          evaluator.evaluateNext(group, new Assignment(plan, nowMs(), self, next))
              && next.equals(self);
    }
  }

  /** The first reachable member in the group's order, which spreads the groups over all members. */
  private String nextEvaluator(List<String> order, String self) {
    Set<String> present = reachable.get();
    return order.stream()
        .filter(each -> each.equals(self) || present.contains(each))
        .findFirst()
        .orElse(self);
  }

  @Override
  public void close() {
    isClosed = true;
    thread.shutdownNow();
  }
}
