package io.rafttsdb.node.cluster;

import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ReplicaFailure.NotLeader;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.ShardReplica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers leadership to a voter that has applied all committed entries, so that it can serve at
 * once.
 */
record LeadershipTransfer(ShardReplica replica, PeerClient peers) {

  private static final Logger log = LoggerFactory.getLogger(LeadershipTransfer.class);
  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final Duration TRANSFER_LIMIT = Duration.ofSeconds(3);

  /** The other voters, or only the one that has this name. */
  List<Member> others(@Nullable String name) {
    return replica.membership().present().voters().stream()
        .filter(voter -> !voter.id().equals(replica.self().id()))
        .filter(voter -> name == null || voter.name().equals(name))
        .toList();
  }

  /** Transfers to the first candidate that is ready; empty if none was within the limit. */
  Optional<Member> handOver(List<Member> candidates, Duration limit)
      throws NotLeader, Unavailable, InterruptedException {
    long committed = replica.status().commitIndex();
    long deadline = System.nanoTime() + limit.toNanos();
    while (System.nanoTime() - deadline < 0) {
      Optional<Member> best = best(candidates, committed);
      if (best.isPresent()) {
        try {
          replica.membership().transfer(best.get(), TRANSFER_LIMIT);
          return best;
        } catch (Unavailable e) { // e.g. while a membership change completes
          if (deadline - System.nanoTime() < TRANSFER_LIMIT.toNanos() || !replica.isLeader()) {
            throw e;
          }
        }
      }
      Pause.of(PAUSE);
    }
    return Optional.empty();
  }

  /** {@link #handOver} for background jobs: only logs the outcome. */
  void tryHandOver(List<Member> candidates, Duration limit) throws InterruptedException {
    try {
      Optional<Member> leader = handOver(candidates, limit);
      log.info(
          "shard {}: {}",
          replica.shard(),
          leader
              .map(m -> m.name() + " leads now")
              .orElse("leadership was not transferred: no other voter was ready"));
    } catch (ReplicaFailure e) {
      log.info(
          "transferring the leadership of shard {} failed: {}", replica.shard(), e.getMessage());
    }
  }

  /**
   * A voter of the first shard may still be a listener in this one, and Ratis would refuse it every
   * time.
   */
  static List<Member> electable(List<Member> candidates, Membership now) {
    return candidates.stream().filter(now::isVoter).toList();
  }

  private Optional<Member> best(List<Member> candidates, long committed)
      throws InterruptedException {
    Member best = null;
    long bestApplied = committed - 1;
    for (Member candidate : electable(candidates, replica.membership().present())) {
      long applied =
          peers
              .state(replica.clusterId(), candidate, replica.shard())
              .map(NodeState::appliedIndex)
              .orElse(-1L);
      if (applied > bestApplied) {
        best = candidate;
        bestApplied = applied;
      }
    }
    return Optional.ofNullable(best);
  }

  /**
   * Spreads the shard leaders over the voters. Only the healthy voters with the highest priority
   * should lead. Among these, one that leads at least two more shards than another hands shards
   * over, highest shard number first. This converges from any state and leaves a difference of one
   * alone.
   *
   * <p>It acts only after the leaders have been stable for {@link #SETTLED}, so a leader moved by
   * an operator stays at least that long. {@link PeerMonitor} calls it every second. Not
   * thread-safe.
   */
  static final class LeaderBalancer {

    private static final Duration SETTLED = Duration.ofMinutes(1);
    private static final Duration HAND_OVER_LIMIT = Duration.ofSeconds(4);

    private final PeerClient peers;
    private List<String> leaders = List.of();
    private long sinceNanos = System.nanoTime();

    LeaderBalancer(PeerClient peers) {
      this.peers = peers;
    }

    void round(ShardMap shards, String self, int priority, Map<String, Integer> fit)
        throws InterruptedException {
      List<String> now = shards.requireAllReplicas().stream().map(LeaderBalancer::leader).toList();
      if (!now.equals(leaders)) {
        leaders = now;
        sinceNanos = System.nanoTime();
        return;
      }
      if (System.nanoTime() - sinceNanos < SETTLED.toNanos()) {
        return;
      }
      sinceNanos = System.nanoTime(); // even if nothing moves
      for (Move move : plan(now, self, priority, fit)) {
        LeadershipTransfer transfer =
            new LeadershipTransfer(shards.requireReplica(move.shard()), peers);
        List<Member> candidates = transfer.others(move.to());
        if (!candidates.isEmpty()) {
          transfer.tryHandOver(candidates, HAND_OVER_LIMIT);
        }
      }
    }

    private static String leader(ShardReplica shard) {
      Member leader = shard.leader();
      return leader == null ? "" : leader.name();
    }

    record Move(int shard, String to) {}

    /** {@code leaders} is indexed by shard, with an empty name for an unknown leader. */
    static List<Move> plan(List<String> leaders, String self, int own, Map<String, Integer> fit) {
      int highest = fit.values().stream().mapToInt(Integer::intValue).max().orElse(-1);
      if (highest < own || leaders.contains("")) {
        return List.of();
      }
      Set<String> best = new TreeSet<>();
      fit.forEach((name, priority) -> {
        if (priority == highest) {
          best.add(name);
        }
      });
      Map<String, Integer> counts = new HashMap<>();
      leaders.forEach(leader -> counts.merge(leader, 1, Integer::sum));
      int led = counts.getOrDefault(self, 0);
      List<Move> moves = new ArrayList<>();
      for (int shard = leaders.size() - 1; shard >= 0; shard--) {
        String to =
            Collections.min(best, Comparator.comparing(name -> counts.getOrDefault(name, 0)));
        if (own == highest && led - counts.getOrDefault(to, 0) < 2) {
          break;
        }
        if (leaders.get(shard).equals(self)) {
          moves.add(new Move(shard, to));
          counts.merge(to, 1, Integer::sum);
          led--;
        }
      }
      return moves;
    }
  }
}
