package io.rafttsdb.node.cluster.leaders;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.cluster.messages.NodeState;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.RaftGroupAdmin.Contact;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ReplicaFailure.NotLeader;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.ShardReplica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers leadership to a voter that has applied all committed entries, so that it can serve at
 * once.
 */
public record LeadershipTransfer(ShardReplica replica, PeerClient peers) {

  private static final Logger log = LoggerFactory.getLogger(LeadershipTransfer.class);
  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final Duration TRANSFER_LIMIT = Duration.ofSeconds(3);

  /** A voter that has missed heartbeats for so long would only let a question time out. */
  private static final Duration SILENCE_MAX = Duration.ofSeconds(3);

  /** How long to wait for the fittest voter. Under writes even a healthy one is often behind. */
  private static final Duration PATIENCE = Duration.ofMillis(500);

  /** Leaves time to try the other voters when the patience is over. */
  private static final Duration LIMIT_MIN = PATIENCE.multipliedBy(2);

  /** The other voters, or only the one that has this name. */
  public List<Member> others(@Nullable String name) {
    return replica.membership().present().voters().stream()
        .filter(voter -> !voter.id().equals(replica.self().id()))
        .filter(voter -> name == null || voter.name().equals(name))
        .toList();
  }

  /**
   * Transfers to the fittest candidate; empty if none has caught up within the limit, or before
   * this node was deposed.
   */
  public Optional<Member> handOver(List<Member> candidates, Duration limit)
      throws NotLeader, Unavailable, InterruptedException {
    SuccessorChoice choice = new SuccessorChoice(replica.shard(), replica.status().commitIndex());
    Deadline deadline = Deadline.after(limit.compareTo(LIMIT_MIN) < 0 ? LIMIT_MIN : limit);
    Deadline patience = Deadline.after(PATIENCE);
    do {
      List<Member> voters = electable(candidates, replica.membership().present());
      List<Member> heard = heard(voters);
      // A leader that is short of CPU may hear nobody in time.
      Map<Member, NodeState> states = states(heard.isEmpty() ? voters : heard);
      Optional<Member> best = choice.next(voters, states, !patience.isOver());
      if (best.isPresent()) {
        try {
          replica.membership().transfer(best.get(), TRANSFER_LIMIT);
          return best;
        } catch (Unavailable e) { // e.g. while a membership change completes
          if (deadline.left().compareTo(TRANSFER_LIMIT) < 0 || !replica.isLeader()) {
            throw e;
          }
        }
      }
      Pause.of(PAUSE);
    } while (!deadline.isOver() && replica.isLeader());
    return Optional.empty();
  }

  /** {@link #handOver} for background jobs: only logs the outcome. */
  public void tryHandOver(List<Member> candidates, Duration limit) throws InterruptedException {
    try {
      Optional<Member> leader = handOver(candidates, limit);
      log.info(
          "shard {}: {}",
          replica.shard(),
          leader
              .map(m -> m.name() + " leads now")
              .orElse(
                  replica.isLeader()
                      ? "leadership was not transferred: no other voter was ready"
                      : "this node lost the leadership before it could transfer it"));
    } catch (ReplicaFailure e) {
      log.info(
          "transferring the leadership of shard {} failed: {}", replica.shard(), e.getMessage());
    }
  }

  /**
   * For a node that stops. Returns once another node leads, or no other voter is ready; the caller
   * limits the time by an interrupt.
   */
  void resign() throws InterruptedException {
    SuccessorChoice choice = new SuccessorChoice(replica.shard(), replica.status().commitIndex());
    List<Member> candidates = new ArrayList<>(heard(others(null)));
    Deadline patience = Deadline.after(PATIENCE);
    while (replica.isLeader()) {
      Map<Member, NodeState> states = states(candidates);
      states.values().removeIf(state -> !state.isReady() || !state.runs());
      candidates.retainAll(states.keySet());
      if (candidates.isEmpty()) {
        return;
      }
      Optional<Member> best = choice.next(candidates, states, !patience.isOver());
      if (best.isPresent()) {
        try {
          replica.membership().transfer(best.get(), TRANSFER_LIMIT);
          log.info("shard {}: {} leads now", replica.shard(), best.get().name());
          return;
        } catch (ReplicaFailure e) {
          log.info("shard {}: {}", replica.shard(), e.getMessage());
        }
      }
      Pause.of(PAUSE);
    }
  }

  /**
   * A voter of the first shard may still be a listener in this one, and Ratis would refuse it every
   * time.
   */
  public static List<Member> electable(List<Member> candidates, Membership now) {
    return candidates.stream().filter(now::isVoter).toList();
  }

  private List<Member> heard(List<Member> voters) {
    Map<String, Contact> contacts = replica.membership().contacts();
    return voters.stream()
        .filter(each -> {
          Contact contact = contacts.get(each.id());
          return contact != null && contact.silentMs() <= SILENCE_MAX.toMillis();
        })
        .toList();
  }

  private Map<Member, NodeState> states(List<Member> members) throws InterruptedException {
    return peers.states(replica.clusterId(), members, replica.shard());
  }
}
