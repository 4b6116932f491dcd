package io.rafttsdb.node.cluster.moves;

import io.rafttsdb.node.cluster.health.PeerMonitor;
import io.rafttsdb.node.cluster.members.VoterChange;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.placement.GroupGoal;
import io.rafttsdb.node.placement.HealthHistory;
import io.rafttsdb.node.placement.HomeVoters;
import io.rafttsdb.node.placement.Planner;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the {@link Planner} and {@link HomeVoters} while this node leads shard 0. */
public final class PlannerLoop implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(PlannerLoop.class);
  private static final Duration PERIOD = Duration.ofMillis(500);

  /** Room may have been freed, or inherited blocks rewritten, and nobody announces that. */
  private static final Duration REST_PERIOD = Duration.ofSeconds(10);

  /** After a change, nodes take a moment to start or delete replicas, which may allow the next. */
  private static final Duration ALERT_TIME = Duration.ofSeconds(10);

  private static final Duration BARRIER_LIMIT = Duration.ofSeconds(2);

  private final ClusterStore store;
  private final PeerClient peers;
  private final PeerMonitor monitor;
  private final Consumer<Survey> observer;
  private final Rounds thread = new Rounds("planner", this::round);

  // owned by the thread
  private final HealthHistory health = new HealthHistory();
  private final WaitLog waits = new WaitLog();
  private final Set<String> dead = new HashSet<>();
  private @Nullable Inputs seen;
  private long activeNanos;
  private long surveyedNanos;

  /** What can be watched without a request. */
  private record Inputs(long revision, long membersIndex, Set<String> answering) {}

  public PlannerLoop(
      ClusterStore store, PeerClient peers, PeerMonitor monitor, Consumer<Survey> observer) {
    this.store = store;
    this.peers = peers;
    this.monitor = monitor;
    this.observer = observer;
  }

  public void start(LoopFailures failures) {
    thread.start(failures);
  }

  private Duration round() throws InterruptedException {
    try {
      ShardMap shards = store.table().current();
      if (shards.isEmpty() || !shards.home().isReadyLeader()) {
        seen = null;
        health.clear();
      } else if (isDue(shards)) {
        plan();
      }
    } catch (StoreUnavailable e) {
      log.info("planning the placement of shards failed; retrying: {}", e.getMessage());
    }
    return PERIOD;
  }

  private boolean isDue(ShardMap shards) {
    long now = System.nanoTime();
    Inputs inputs =
        new Inputs(shards.placement().revision(), shards.members().index(), monitor.answering());
    if (!inputs.equals(seen)) {
      seen = inputs;
      activeNanos = now;
    }
    return now - activeNanos < ALERT_TIME.toNanos() || now - surveyedNanos >= REST_PERIOD.toNanos();
  }

  private void plan() throws StoreUnavailable, InterruptedException {
    ShardMap shards = store.table().confirmed(BARRIER_LIMIT);
    VoterChange change = new VoterChange(shards.home(), peers);
    Membership members = change.group();
    if (members.index() > shards.home().status().commitIndex()) {
      return;
    }
    Placement table = shards.placement();
    Map<String, NodeReport> reports = monitor.survey(shards, _ -> true).reports();
    surveyedNanos = System.nanoTime();
    Survey survey = health.survey(table, members, reports, surveyedNanos);
    observer.accept(survey);
    noteDeaths(survey);
    Placement next = Planner.next(survey);
    if (!next.equals(table) && store.update(next)) {
      for (ShardRow row : next.rows()) {
        List<String> before = table.row(row.shard()).orElseThrow().wanted();
        if (!before.equals(row.wanted())) {
          log.info("shard {} is moving from {} to {}", row.shard(), before, row.wanted());
        }
      }
    }
    changeVoters(change, shards, HomeVoters.next(survey, shards.self().id()));
  }

  private void changeVoters(VoterChange change, ShardMap shards, List<Member> voters)
      throws InterruptedException {
    if (Set.copyOf(voters).equals(Set.copyOf(change.group().voters()))) {
      return;
    }
    try {
      waits.note(
          Placement.HOME_SHARD, change.take(GroupGoal.voting(change.group(), voters), shards));
    } catch (ReplicaFailure e) {
      log.info("changing the voters of shard 0 failed; retrying: {}", e.getMessage());
    }
  }

  private void noteDeaths(Survey survey) {
    dead.retainAll(survey.faults().keySet());
    survey
        .faults()
        .forEach((node, faults) -> {
          List<Integer> shards =
              faults.keySet().stream()
                  .filter(shard -> survey.isDead(node, shard))
                  .sorted()
                  .toList();
          if (!survey.table().isOnAllNodes() && !shards.isEmpty() && dead.add(node)) {
            log.warn(
                "{} has been unhealthy in shards {} for longer than replace_after; copying its shards to other nodes",
                Member.nameOf(node),
                shards);
          }
        });
  }

  @Override
  public void close() {
    thread.close();
  }
}
