package io.rafttsdb.node.cluster;

import io.rafttsdb.node.placement.HomeVoters;
import io.rafttsdb.node.placement.Planner;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.schedule.Rounds;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ShardReplica;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link Planner} and {@link HomeVoters} while this node leads shard 0. Without a stored
 * table it asks nobody.
 */
public final class PlannerLoop implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(PlannerLoop.class);
  private static final Duration PERIOD = Duration.ofMillis(500);

  /** Room may have been freed, or inherited blocks rewritten, and nobody announces that. */
  private static final Duration REST_PERIOD = Duration.ofSeconds(10);

  /** After a change, nodes take a moment to start or delete replicas, which may allow the next. */
  private static final Duration ALERT_TIME = Duration.ofSeconds(10);

  private static final Duration BARRIER_LIMIT = Duration.ofSeconds(2);
  private static final Duration CHANGE_LIMIT = Duration.ofSeconds(20);

  private final ClusterStore store;
  private final PeerMonitor monitor;
  private final Consumer<Survey> observer;
  private final Rounds thread = new Rounds("planner", this::round);

  // owned by the thread
  private final Map<String, Long> silentSinceNanos = new HashMap<>();
  private final Set<String> dead = new HashSet<>();
  private @Nullable Inputs seen;
  private long activeNanos;
  private long surveyedNanos;

  /** What can be watched without a request. */
  private record Inputs(long revision, long membersIndex, Set<String> answering) {}

  public PlannerLoop(ClusterStore store, PeerMonitor monitor, Consumer<Survey> observer) {
    this.store = store;
    this.monitor = monitor;
    this.observer = observer;
  }

  public void start() {
    thread.start();
  }

  /** Catches exceptions, since an uncaught one would end the thread. */
  private Duration round() {
    try {
      ShardMap shards = store.table().current();
      if (!shards.hasStoredPlacement() || !shards.home().isReadyLeader()) {
        seen = null;
        silentSinceNanos.clear();
        return shards.isEmpty() || shards.hasStoredPlacement() ? PERIOD : REST_PERIOD;
      }
      if (isDue(shards)) {
        plan();
      }
    } catch (StoreUnavailable e) {
      log.info("planning the placement of shards failed; retrying: {}", e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      log.error("internal error while planning the placement of shards; retrying", e);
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
    Membership members = shards.members();
    if (members.index() > shards.home().status().commitIndex()) {
      return;
    }
    Placement table = shards.placement();
    Map<String, NodeReport> reports = monitor.reports(shards, _ -> true);
    surveyedNanos = System.nanoTime();
    Survey survey = new Survey(table, members, reports, silence(members, reports.keySet()));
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
    changeVoters(shards.home(), members, HomeVoters.next(survey, shards.self().id()));
  }

  /** One joint change, so that a demoted voter is a member throughout. */
  private static void changeVoters(ShardReplica home, Membership from, List<Member> voters)
      throws InterruptedException {
    if (Set.copyOf(voters).equals(Set.copyOf(from.voters()))) {
      return;
    }
    List<Member> listeners = from.all().stream().filter(each -> !voters.contains(each)).toList();
    long deadline = System.nanoTime() + CHANGE_LIMIT.toNanos();
    try {
      home.membership().change(from, voters, listeners, () -> System.nanoTime() - deadline < 0);
      log.info("the voters of shard 0 are now {}", voters.stream().map(Member::name).toList());
    } catch (ReplicaFailure e) {
      log.info("changing the voters of shard 0 failed; retrying: {}", e.getMessage());
    }
  }

  private void noteDeaths(Survey survey) {
    dead.removeIf(id -> !survey.isDead(id));
    for (Member member : survey.members().all()) {
      if (!survey.table().isOnAllNodes() && survey.isDead(member.id()) && dead.add(member.id())) {
        log.warn(
            "{} has been silent for longer than replace_after; copying its shards to other nodes",
            member.name());
      }
    }
  }

  private Map<String, Duration> silence(Membership members, Set<String> answered) {
    members.all().forEach(member -> silentSinceNanos.putIfAbsent(member.id(), surveyedNanos));
    silentSinceNanos.keySet().removeIf(id -> answered.contains(id) || !members.contains(id));
    Map<String, Duration> silence = new HashMap<>();
    silentSinceNanos.forEach(
        (id, since) -> silence.put(id, Duration.ofNanos(surveyedNanos - since)));
    return silence;
  }

  @Override
  public void close() {
    thread.close();
  }
}
