package io.rafttsdb.node.cluster.leaders;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.node.cluster.messages.NodeState;
import io.rafttsdb.raft.Member;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/** Chooses a shard's next leader, for each attempt of one hand-over. Not thread-safe. */
final class SuccessorChoice {

  private static final Comparator<NodeState> BY_FITNESS =
      Comparator.comparing(NodeState::isReady)
          .thenComparing(state -> !state.isClockOff())
          .thenComparing(NodeState::hasRoom)
          .thenComparingInt(NodeState::priority);

  private final int shard;
  private final long committed;
  private final Map<Member, Integer> attempts = new HashMap<>();

  SuccessorChoice(int shard, long committed) {
    this.shard = shard;
    this.committed = committed;
  }

  /**
   * The fittest candidate that has applied what was committed. One that was chosen before has
   * failed, and comes after the others. Empty if there is none, or if {@code isPatient} and a
   * better one is still behind.
   */
  Optional<Member> next(List<Member> candidates, Map<Member, NodeState> states, boolean isPatient) {
    Function<Member, NodeState> state = each -> requireNonNull(states.get(each));
    Predicate<Member> isCaughtUp = each -> state.apply(each).appliedIndex() >= committed;
    List<Member> ordered = new ArrayList<>(candidates);
    Collections.rotate(ordered, shard); // spreads the shards over equal voters
    Optional<Member> best =
        ordered.stream()
            .filter(each -> states.containsKey(each) && state.apply(each).runs())
            .filter(each -> !state.apply(each).isStopping()) // it would exit as the leader
            .filter(each -> isPatient || isCaughtUp.test(each))
            .max(
                Comparator.<Member>comparingInt(each -> -attempts.getOrDefault(each, 0))
                    .thenComparing(state, BY_FITNESS)
                    .thenComparing(isCaughtUp::test))
            .filter(isCaughtUp);
    best.ifPresent(chosen -> attempts.merge(chosen, 1, Integer::sum));
    return best;
  }
}
