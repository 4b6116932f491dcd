package io.rafttsdb.jepsen.checker;

import static io.rafttsdb.jepsen.history.History.Operation.Outcome.FAIL;
import static io.rafttsdb.jepsen.history.History.Operation.Outcome.INFO;
import static io.rafttsdb.jepsen.history.History.Operation.Outcome.OK;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.Action.View;
import io.rafttsdb.jepsen.history.History.NodeState;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Checkers of single objects: good histories pass, each broken promise is found. */
class KeyChecksTest {

  private static final String DUPLICATE = "400 duplicate sample for timestamp";

  private static void assertViolations(int count, Checker checker, Told told) {
    Verdict verdict = checker.check(told.history());
    assertThat(verdict.checked()).isPositive();
    assertThat(verdict.violations()).hasSize(count);
  }

  private static Told rivals() {
    return new Told()
        .add(0, 5, OK, new Action.WriteOnce(1, 7), "")
        .add(1, 4, FAIL, new Action.WriteOnce(1, 8), DUPLICATE);
  }

  @Test
  void theFirstValueStays() {
    Checker checker = KeyChecks::firstValueStays;
    assertViolations(0, checker, rivals().add(6, 7, OK, new Action.ReadOnce(1, 7), ""));
    assertViolations(0, checker, rivals().add(1, 2, OK, new Action.ReadOnce(1, 0), ""));
    assertViolations(1, checker, rivals().add(6, 7, OK, new Action.ReadOnce(1, 8), ""));
    assertViolations(1, checker, rivals().add(6, 7, OK, new Action.ReadOnce(1, 0), ""));
    assertViolations(1, checker, rivals().add(6, 7, OK, new Action.WriteOnce(1, 9), ""));
    Told unknown =
        new Told()
            .add(0, 1, INFO, new Action.WriteOnce(1, 7), "")
            .add(2, 3, OK, new Action.ReadOnce(1, 0), "")
            .add(4, 5, OK, new Action.ReadOnce(1, 7), "");
    assertViolations(0, checker, unknown);
    assertViolations(1, checker, unknown.add(6, 7, OK, new Action.ReadOnce(1, 0), ""));
  }

  @Test
  void aSessionNeverGoesBack() {
    Checker checker = KeyChecks::sessionOrder;
    Told told =
        new Told()
            .add(0, 1, OK, new Action.WriteCounter(1, 5), "")
            .add(2, 3, OK, new Action.ReadCounter(1, 5), "")
            .add(4, 5, INFO, new Action.WriteCounter(1, 6), "");
    assertViolations(0, checker, told);
    assertViolations(0, checker, told.add(6, 7, OK, new Action.ReadCounter(1, 6), ""));
    assertViolations(1, checker, told.add(8, 9, OK, new Action.ReadCounter(1, 5), ""));
    assertViolations(2, checker, told.add(10, 11, OK, new Action.ReadCounter(1, 7), ""));
  }

  private static Told senders() {
    return new Told()
        .add(0, 1, OK, new Action.WriteHaSender(0, List.of(0L, 500L, 1000L)), "")
        .add(2, 3, OK, new Action.WriteHaSender(1, List.of(250L, 750L, 1250L, 1750L, 2250L)), "")
        .add(4, 5, INFO, new Action.WriteHaSender(1, List.of(2750L)), "");
  }

  private static Action thereIs(Long... timesMs) {
    return new Action.ReadHaPair(List.of(timesMs), List.of());
  }

  @Test
  void anHaPairYieldsOneSeries() {
    Checker checker = new HaPairCheck();
    Action whole = thereIs(0L, 500L, 1000L, 1750L, 2250L);
    assertViolations(0, checker, senders().add(6, 7, OK, whole, ""));
    Action late = thereIs(0L, 500L, 1000L);
    assertViolations(0, checker, senders().add(6, 7, OK, late, ""));
    assertViolations(0, checker, senders().add(2, 7, OK, thereIs(), ""));
    assertViolations(1, checker, senders().add(6, 7, OK, thereIs(0L, 2250L), ""));
    assertViolations(1, checker, senders().add(6, 7, OK, thereIs(0L, 500L), ""));
    assertViolations(1, checker, senders().add(6, 7, OK, thereIs(0L, 500L, 750L, 1250L), ""));
    Action refused = new Action.WriteHaSender(0, List.of(1500L));
    assertViolations(
        1, checker, senders().add(6, 7, OK, whole, "").add(8, 9, FAIL, refused, DUPLICATE));
  }

  @Test
  void whatIsDeletedStaysDeleted() {
    Checker checker = KeyChecks::deletesLast;
    Told told = new Told().add(2, 3, OK, new Action.Delete(1), "");
    Set<Integer> both = Set.of(1, 2);
    assertViolations(0, checker, told.add(4, 5, OK, deletable(both, Set.of(2)), ""));
    assertViolations(0, checker, told.add(1, 4, OK, deletable(both, both), ""));
    assertViolations(1, checker, told.add(6, 7, OK, deletable(both, both), ""));
    assertViolations(2, checker, told.add(6, 7, OK, deletable(both, Set.of()), ""));
  }

  @Test
  void aPromiseWithAnUndecidedKeyIsNotKept() {
    assertThat(new Checker.Verdict("linearizable", 2, 0, List.of()).isKept()).isTrue();
    assertThat(new Checker.Verdict("linearizable", 2, 1, List.of()).isKept()).isFalse();
  }

  private static Action deletable(Set<Integer> keys, Set<Integer> present) {
    return new Action.ReadDeleted(keys, View.LINEARIZABLE, present);
  }

  @Test
  void repeatedObservationsMustAgree() {
    Told told =
        new Told()
            .add(0, 1, OK, new Action.Observed("block", "a"), "")
            .add(0, 1, OK, new Action.Observed("log", "b"), "")
            .add(0, 1, OK, new Action.Observed("block", "a"), "");
    assertViolations(0, NodeChecks::nodesAgree, told);
    assertViolations(
        1, NodeChecks::nodesAgree, told.add(0, 1, OK, new Action.Observed("log", "c"), ""));
  }

  @Test
  void aTermHasOneLeader() {
    NodeState first = new NodeState("node1", 1, "leader", 3, 0, true, 0);
    NodeState later = new NodeState("node2", 2, "leader", 4, 0, true, 0);
    NodeState second = new NodeState("node2", 3, "leader", 3, 0, true, 0);
    assertThat(NodeChecks.oneLeaderPerTerm(List.of(first, first, later)).isKept()).isTrue();
    assertThat(NodeChecks.oneLeaderPerTerm(List.of(first, later, second)).violations()).hasSize(1);
  }
}
