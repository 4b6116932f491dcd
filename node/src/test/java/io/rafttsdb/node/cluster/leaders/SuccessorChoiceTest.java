package io.rafttsdb.node.cluster.leaders;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.cluster.messages.NodeState;
import io.rafttsdb.node.cluster.messages.ShardSummary;
import io.rafttsdb.raft.Member;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class SuccessorChoiceTest {

  private static final Member A = new Member("a", "ofa", "a:1", "a:2");
  private static final Member B = new Member("b", "ofb", "b:1", "b:2");
  private static final long COMMITTED = 7;
  private static final long BEHIND = COMMITTED - 1;

  private enum Trouble {
    NONE,
    NOT_READY,
    STOPPING,
    DISK,
    CLOCK
  }

  @Test
  void aPreferredVoterThatIsBehindIsAwaitedForAWhile() {
    Map<Member, NodeState> states = Map.of(A, healthy(0, COMMITTED), B, healthy(1, BEHIND));
    assertThat(atFirst(states)).isEmpty();
    assertThat(new SuccessorChoice(0, COMMITTED).next(List.of(A, B), states, false)).contains(A);
  }

  @Test
  void neitherAnEqualNorASilentVoterIsAwaited() {
    assertThat(atFirst(Map.of(A, healthy(1, BEHIND), B, healthy(1, COMMITTED)))).contains(B);
    assertThat(atFirst(Map.of(B, healthy(0, COMMITTED)))).contains(B);
  }

  @Test
  void healthCountsBeforePriorityAndPriorityBeforeOrder() {
    NodeState plain = healthy(1, COMMITTED);
    for (Trouble trouble : List.of(Trouble.NOT_READY, Trouble.DISK, Trouble.CLOCK)) {
      assertThat(atFirst(Map.of(A, state(trouble, 9, COMMITTED), B, plain)))
          .as("%s", trouble)
          .contains(B);
    }
    assertThat(atFirst(Map.of(A, healthy(0, COMMITTED + 1), B, plain))).contains(B);
  }

  @Test
  void shardsAreSpreadOverEqualVoters() {
    Map<Member, NodeState> states = Map.of(A, healthy(1, COMMITTED), B, healthy(1, COMMITTED));
    assertThat(new SuccessorChoice(2, COMMITTED).next(List.of(A, B), states, true)).contains(A);
    assertThat(new SuccessorChoice(3, COMMITTED).next(List.of(A, B), states, true)).contains(B);
  }

  @Test
  void afterAFailedTransferTheOthersGetTheirTurn() {
    Map<Member, NodeState> states = Map.of(A, healthy(0, COMMITTED), B, healthy(1, COMMITTED));
    SuccessorChoice choice = new SuccessorChoice(0, COMMITTED);
    for (Member expected : List.of(B, A, B)) {
      assertThat(choice.next(List.of(A, B), states, true)).contains(expected);
    }
  }

  @Test
  void aStoppingVoterIsNeverChosen() {
    assertThat(atFirst(Map.of(A, state(Trouble.STOPPING, 1, COMMITTED)))).isEmpty();
  }

  @Test
  void aVoterThatIsNotReadyTakesOverIfTheReadyOneStaysBehind() {
    var states = Map.of(A, state(Trouble.NOT_READY, 1, COMMITTED), B, healthy(1, BEHIND));
    assertThat(new SuccessorChoice(0, COMMITTED).next(List.of(A, B), states, false)).contains(A);
  }

  private static Optional<Member> atFirst(Map<Member, NodeState> states) {
    return new SuccessorChoice(0, COMMITTED).next(List.of(A, B), states, true);
  }

  private static NodeState healthy(int priority, long applied) {
    return state(Trouble.NONE, priority, applied);
  }

  private static NodeState state(Trouble trouble, int priority, long applied) {
    return new NodeState(
        "",
        "follower",
        trouble != Trouble.NOT_READY && trouble != Trouble.STOPPING,
        trouble == Trouble.STOPPING,
        applied,
        trouble != Trouble.DISK,
        trouble == Trouble.CLOCK,
        0,
        priority,
        0,
        0,
        Duration.ZERO,
        ShardSummary.NONE);
  }
}
