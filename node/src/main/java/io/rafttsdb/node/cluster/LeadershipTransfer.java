package io.rafttsdb.node.cluster;

import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ReplicaFailure.NotLeader;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.ShardReplica;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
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
}
