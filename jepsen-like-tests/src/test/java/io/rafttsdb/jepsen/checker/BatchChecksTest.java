package io.rafttsdb.jepsen.checker;

import static io.rafttsdb.jepsen.history.Action.View.LINEARIZABLE;
import static io.rafttsdb.jepsen.history.Action.View.OWN;
import static io.rafttsdb.jepsen.history.Action.View.SETTLED;
import static io.rafttsdb.jepsen.history.History.Operation.Outcome.FAIL;
import static io.rafttsdb.jepsen.history.History.Operation.Outcome.INFO;
import static io.rafttsdb.jepsen.history.History.Operation.Outcome.OK;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.history.Action;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BatchChecksTest {

  /** Acknowledged, unknown, refused, acknowledged. */
  private static Told written() {
    return new Told()
        .batch(0, 1, OK, 10)
        .batch(1, 2, INFO, 20)
        .batch(2, 3, FAIL, 30)
        .batch(3, 4, OK, 40);
  }

  private static void assertKept(Checker checker, Told told) {
    assertThat(checker.check(told.history())).matches(Verdict::isKept);
  }

  private static void assertBroken(Checker checker, Told told, String text) {
    assertThat(checker.check(told.history()).violations())
        .singleElement()
        .satisfies(violation -> assertThat(violation.text()).contains(text));
  }

  @Test
  void anUnansweredWriteMayOrMayNotBeStored() {
    assertKept(
        BatchChecks::nothingIsLost, written().saw(5, 6, SETTLED, Map.of(10L, 3, 20L, 3, 40L, 3)));
    assertKept(BatchChecks::nothingIsLost, written().saw(5, 6, SETTLED, Map.of(10L, 3, 40L, 3)));
  }

  @Test
  void anAcknowledgedSampleThatIsNotThereIsLost() {
    assertBroken(
        BatchChecks::nothingIsLost,
        written().saw(5, 6, SETTLED, Map.of(10L, 3, 40L, 2)),
        "1 of 3 samples");
  }

  @Test
  void aHistoryWithoutReadsProvesNothing() {
    assertThat(BatchChecks.nothingIsLost(written().history()).isKept()).isFalse();
  }

  @Test
  void aReadNeedNotSeeConcurrentWrites() {
    assertKept(BatchChecks::nothingIsStale, written().saw(3, 5, LINEARIZABLE, Map.of(10L, 3)));
    assertBroken(
        BatchChecks::nothingIsStale, written().saw(5, 6, LINEARIZABLE, Map.of(10L, 3)), "3 of 3");
  }

  @Test
  void refusedOrUnsentSamplesMustBeAbsent() {
    assertKept(BatchChecks::nothingIsInvented, written().saw(5, 6, OWN, Map.of(10L, 3, 20L, 3)));
    assertBroken(
        BatchChecks::nothingIsInvented, written().saw(5, 6, OWN, Map.of(30L, 3)), "refused");
    assertBroken(
        BatchChecks::nothingIsInvented, written().saw(5, 6, OWN, Map.of(50L, 1)), "nobody sent");
    assertBroken(
        BatchChecks::nothingIsInvented, written().saw(1, 2, OWN, Map.of(40L, 3)), "was sent after");
    assertBroken(
        BatchChecks::nothingIsInvented, written().saw(5, 6, OWN, Map.of(), "twice"), "twice");
  }

  @Test
  void aRequestIsNeverSeenInPart() {
    assertKept(BatchChecks::requestsAreWhole, written().saw(5, 6, OWN, Map.of(20L, 3)));
    assertBroken(
        BatchChecks::requestsAreWhole, written().saw(5, 6, OWN, Map.of(20L, 1)), "1 series");
  }

  @Test
  void anOldStateHasNoHoles() {
    assertKept(BatchChecks::historyHasNoHoles, written().saw(5, 6, OWN, Map.of(10L, 3)));
    assertKept(BatchChecks::historyHasNoHoles, written().saw(5, 6, OWN, Map.of(10L, 3, 40L, 3)));
    assertBroken(
        BatchChecks::historyHasNoHoles, written().saw(5, 6, OWN, Map.of(40L, 3)), "is not");
  }

  @Test
  void aSendersBacklogMustNotBeRefused() {
    Action late = new Action.WriteBatch(1, 5, 3);
    assertKept(
        BatchChecks::nothingIsTooLate, written().add(5, 6, FAIL, late, "503 no leader at present"));
    assertBroken(
        BatchChecks::nothingIsTooLate,
        written().add(5, 6, FAIL, late, "400 3 samples are too old"),
        "too old");
  }
}
