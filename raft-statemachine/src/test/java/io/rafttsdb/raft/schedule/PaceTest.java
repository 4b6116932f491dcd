package io.rafttsdb.raft.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PaceTest {
  private final AtomicLong nanos = new AtomicLong();
  private final Semaphore rounds = new Semaphore(0);
  private final Semaphore rests = new Semaphore(0);

  @Test
  void aLoopRestsWithoutEventsAndPollsAgainAfterOne() throws InterruptedException {
    Pace pace = new Pace(nanos::get);
    try (Rounds loop =
        new ReplicaLoops("replica", 0)
            .paced(
                "loop",
                pace,
                Duration.ofMillis(1),
                () -> {
                  rests.release();
                  return Duration.ofDays(1);
                },
                () -> {
                  rounds.release();
                  return false;
                })) {
      loop.startWithoutRetries((_, _) -> {});
      for (int event = 0; event < 20; event++) {
        assertThat(rounds.tryAcquire(3, 1, TimeUnit.MINUTES)).isTrue();
        nanos.addAndGet(Pace.ACTIVE_TIME.toNanos());
        assertThat(rests.tryAcquire(1, TimeUnit.MINUTES)).isTrue();
        int _ = rounds.drainPermits();
        pace.endRest();
      }
    }
  }

  @Test
  void aLoopWithoutRetriesReportsItsFirstFailure() throws Exception {
    CompletableFuture<String> reported = new CompletableFuture<>();
    Runnable failing =
        () -> {
          throw new IllegalStateException("broken");
        };
    try (Rounds loop = new ReplicaLoops("replica", 0).every("loop", Duration.ZERO, failing)) {
      loop.startWithoutRetries((reason, _) -> reported.complete(reason));
      assertThat(reported.get(1, TimeUnit.MINUTES)).isEqualTo("the thread replica-loop failed");
    }
  }
}
