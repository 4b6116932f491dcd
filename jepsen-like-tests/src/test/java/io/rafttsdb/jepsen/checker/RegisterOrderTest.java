package io.rafttsdb.jepsen.checker;

import static io.rafttsdb.jepsen.history.History.Operation.Outcome.FAIL;
import static io.rafttsdb.jepsen.history.History.Operation.Outcome.INFO;
import static io.rafttsdb.jepsen.history.History.Operation.Outcome.OK;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.jepsen.checker.Checker.Verdict.Violation;
import java.util.List;
import org.junit.jupiter.api.Test;

class RegisterOrderTest {

  private static List<Violation> violations(Told told) {
    return new RegisterOrder().check(told.history()).violations();
  }

  @Test
  void concurrentOperationsMayTakeEitherOrder() {
    Told told =
        new Told()
            .readRegister(0, 1, 0)
            .register(1, 4, OK, 10, "")
            .readRegister(2, 3, 0)
            .readRegister(2, 3, 10)
            .readRegister(5, 6, 10);
    assertThat(violations(told)).isEmpty();
  }

  @Test
  void anOlderSampleAfterANewerOneIsStale() {
    Told told =
        new Told().register(0, 1, OK, 10, "").register(2, 3, OK, 20, "").readRegister(4, 5, 10);
    assertThat(violations(told)).hasSize(1);
  }

  @Test
  void aReadThatSawAWriteBindsLaterReads() {
    Told told =
        new Told()
            .register(0, 1, OK, 10, "")
            .register(2, 9, INFO, 20, "")
            .readRegister(3, 4, 20)
            .readRegister(5, 6, 10);
    assertThat(violations(told)).hasSize(1);
  }

  @Test
  void anUnansweredWriteMayTakePlaceLate() {
    Told told =
        new Told()
            .register(0, 1, OK, 10, "")
            .register(2, 3, INFO, 20, "")
            .readRegister(5, 6, 10)
            .readRegister(7, 8, 20);
    assertThat(violations(told)).isEmpty();
  }

  @Test
  void aSampleIsNotTakenAfterANewerOne() {
    Told told = new Told().register(0, 1, OK, 20, "").register(2, 3, OK, 10, "");
    assertThat(violations(told)).hasSize(1);
  }

  @Test
  void aRefusalNeedsANewerSample() {
    String refused = "400 out of order sample";
    assertThat(violations(new Told().register(0, 4, OK, 20, "").register(1, 2, FAIL, 10, refused)))
        .isEmpty();
    assertThat(violations(new Told().register(3, 4, OK, 20, "").register(1, 2, FAIL, 10, refused)))
        .hasSize(1);
    assertThat(violations(new Told().register(1, 2, FAIL, 10, refused).readRegister(3, 4, 10)))
        .isNotEmpty();
  }
}
