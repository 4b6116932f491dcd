package io.rafttsdb.node.admission;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class PooledBudgetTest {

  private static final long MIB = 1 << 20;

  private final MemoryPool pool = new MemoryPool(() -> 100 * MIB);

  private PooledBudget budget(Duration timeout) throws InterruptedException {
    return new PooledBudget(pool.take(MIB, Duration.ZERO), Deadline.after(timeout));
  }

  @Test
  void chargesThePoolUntilItIsClosed() throws Exception {
    try (PooledBudget budget = budget(Duration.ofDays(1))) {
      budget.charge(60 * MIB);
      assertThatThrownBy(() -> budget.charge(60 * MIB)).isInstanceOf(MemoryRefused.class);
      budget.release(60 * MIB);
      budget.charge(60 * MIB);
      assertThat(pool.numbers().takenBytes()).isEqualTo(60 * MIB);
    }
    assertThat(pool.numbers().takenBytes()).isZero();
  }

  @Test
  void timesOutAtTheDeadline() throws Exception {
    try (PooledBudget budget = budget(Duration.ZERO)) {
      assertThatThrownBy(budget::checkDeadline)
          .isInstanceOf(RequestTimedOut.class)
          .hasMessage("timed out after 0s");
    }
  }

  @Test
  void anInterruptCancelsTheRequest() throws Exception {
    try (PooledBudget budget = budget(Duration.ofDays(1))) {
      budget.checkDeadline();
      Thread.currentThread().interrupt();
      try {
        assertThatThrownBy(budget::checkDeadline).isInstanceOf(RequestCanceled.class);
      } finally {
        assertThat(Thread.interrupted()).isTrue();
      }
    }
  }
}
