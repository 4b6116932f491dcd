package io.rafttsdb.node.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

final class PermitsTest {

  private final Permits permits = new Permits("tests", 2);

  @Test
  void resultsAndExceptionsReachTheCaller() throws Exception {
    assertThat(permits.call(Permits.WAIT_MAX, () -> Thread.currentThread().isVirtual())).isFalse();
    ApiError refused = new ApiError(ApiError.Type.UNAVAILABLE, "not now");
    assertThatThrownBy(() ->
            permits.call(
                Permits.WAIT_MAX,
                () -> {
                  throw refused;
                }))
        .isSameAs(refused);
    assertThatThrownBy(() ->
            permits.call(
                Permits.WAIT_MAX,
                () -> {
                  throw new StackOverflowError("deep");
                }))
        .isInstanceOf(StackOverflowError.class);
  }

  @Test
  void interruptingTheCallerInterruptsAndAwaitsTheTask() throws Exception {
    CountDownLatch begun = new CountDownLatch(1);
    AtomicBoolean isEnded = new AtomicBoolean();
    FutureTask<Boolean> caller =
        new FutureTask<>(() -> {
          try {
            return permits.call(
                Permits.WAIT_MAX,
                () -> {
                  begun.countDown();
                  try {
                    new CountDownLatch(1).await();
                  } finally {
                    isEnded.set(true);
                  }
                  return false;
                });
          } catch (InterruptedException e) {
            return isEnded.get() && Thread.currentThread().isInterrupted();
          }
        });
    Thread thread = Thread.ofVirtual().start(caller);
    begun.await();
    thread.interrupt();
    assertThat(caller.get()).isTrue();
    assertThat(permits.call(Permits.WAIT_MAX, () -> Thread.currentThread().isInterrupted()))
        .isFalse();
  }

  @Test
  void workForAnotherNodeIsRefusedInsteadOfQueued() throws Exception {
    Permits one = new Permits("shard reads", 1);

    one.runNow(
        "",
        () ->
            assertThatThrownBy(() -> one.runNow("", () -> {}))
                .hasMessage("1 shard reads are already running"));

    assertThat(one.refused()).isOne();
    assertThat(one.running()).isZero();
  }

  @Test
  void aTenantGetsHalf() throws Exception {
    try (Permits.Permit _ = permits.acquire("y", Duration.ZERO)) {
      assertThatThrownBy(() -> permits.acquire("y", Duration.ZERO))
          .hasMessageStartingWith("1 tests of tenant y are already running");
      try (Permits.Permit _ = permits.acquire("x", Duration.ZERO)) {
        assertThatThrownBy(() -> permits.acquire("z", Duration.ZERO))
            .hasMessageStartingWith("2 tests are");
      }
      permits.acquire("z", Duration.ZERO).close();
    }
    permits.acquire("y", Duration.ZERO).close();
  }
}
