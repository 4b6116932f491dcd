package io.rafttsdb.node.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.ingest.WriteBudget.Exceeded;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

final class WriteBudgetTest {

  private static final long MIB = 1 << 20;

  private final WriteMemory.Pool pool = new WriteMemory.Pool(8 * MIB, 12 * MIB, 12 * MIB);

  private WriteBudget budget(Duration time) {
    return new WriteBudget(pool, System.nanoTime() + time.toNanos());
  }

  private static void assertRefused(int status, String text, ThrowingCallable call) {
    assertThatExceptionOfType(Exceeded.class)
        .isThrownBy(call)
        .withMessageContaining(text)
        .satisfies(e -> assertThat(e.reply().http().status()).isEqualTo(status));
  }

  @Test
  void aRefusalSaysWhetherRetryingHelps() {
    try (WriteBudget other = budget(Duration.ZERO);
        WriteBudget budget = budget(Duration.ZERO)) {
      other.charge(10 * MIB);
      assertRefused(413, "more than the 12 MiB", () -> budget.charge(13 * MIB));
      assertRefused(503, "other writes hold the 12 MiB", () -> budget.charge(3 * MIB));
      assertRefused(503, "other writes hold", () -> budget.run(MIB, () -> "never"));
      assertRefused(503, "timed out", budget::checkDeadline);
    }
    try (WriteBudget next = budget(Duration.ZERO)) {
      next.charge(12 * MIB); // everything was given back
    }
  }

  @Test
  void workThatOutgrowsItsShareWaitsAndStartsOver() throws Exception {
    AtomicInteger starts = new AtomicInteger();
    try (WriteBudget budget = budget(Duration.ofMinutes(1))) {
      FutureTask<String> work =
          new FutureTask<>(() ->
              budget.run(
                  MIB,
                  () -> {
                    starts.incrementAndGet();
                    budget.charge(11 * MIB);
                    return "done";
                  }));
      try (WriteBudget other = budget(Duration.ZERO)) {
        other.charge(6 * MIB);
        Thread thread = Thread.startVirtualThread(work);
        await().until(() -> thread.getState() == Thread.State.TIMED_WAITING);
        other.charge(6 * MIB); // it holds nothing while it waits
      }
      assertThat(work.get()).isEqualTo("done");
      assertThat(starts).hasValue(2);
    }
  }
}
