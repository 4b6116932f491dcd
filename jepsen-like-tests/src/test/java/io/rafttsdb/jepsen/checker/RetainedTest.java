package io.rafttsdb.jepsen.checker;

import static io.rafttsdb.jepsen.history.Action.View.SETTLED;
import static io.rafttsdb.jepsen.history.History.Operation.Outcome.OK;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.jepsen.checker.BatchChecks.Retained;
import io.rafttsdb.jepsen.checker.Checker.Verdict;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RetainedTest {

  private static final Retained TEN_TO_FIFTEEN_MS =
      new Retained(Duration.ofMillis(10), Duration.ofMillis(5));

  /** Ages of 20, 12, 10 and 0 ms. */
  private static Told written() {
    return new Told()
        .batch(0, 1, OK, 80)
        .batch(1, 2, OK, 88)
        .batch(2, 3, OK, 90)
        .batch(3, 4, OK, 100);
  }

  private static Verdict verdict(Map<Long, Integer> seen) {
    return TEN_TO_FIFTEEN_MS.check(written().saw(5, 6, SETTLED, seen).history());
  }

  @Test
  void recentlyExpiredSamplesMayRemain() {
    assertThat(verdict(Map.of(90L, 3, 100L, 3))).matches(Verdict::isKept);
    assertThat(verdict(Map.of(88L, 3, 90L, 3, 100L, 3))).matches(Verdict::isKept);
  }

  @Test
  void recentSamplesStayAndExpiredOnesAreDeleted() {
    assertThat(verdict(Map.of(100L, 3)).violations()).hasSize(1);
    assertThat(verdict(Map.of(80L, 3, 90L, 3, 100L, 3)).violations()).hasSize(1);
  }

  @Test
  void aRunWithoutExpiredSamplesProvesNothing() {
    Told young = new Told().batch(0, 1, OK, 100).saw(5, 6, SETTLED, Map.of(100L, 3));
    assertThat(TEN_TO_FIFTEEN_MS.check(young.history()).isKept()).isFalse();
  }
}
