package io.rafttsdb.raft.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.raft.fault.ReplicaFaultListener;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PeriodicTaskTest {
  private final AtomicLong nanos = new AtomicLong();
  private final Semaphore rounds = new Semaphore(0);
  private final Semaphore rests = new Semaphore(0);

  @Test
  void aTaskRestsWithoutEventsAndPollsAgainAfterOne() throws InterruptedException {
    Pace pace =
        new Pace(
            Duration.ofMillis(1),
            () -> {
              rests.release();
              return Duration.ofDays(1);
            },
            nanos::get);
    try (PeriodicTask task =
        new PeriodicTask(
            "task",
            pace,
            () -> {
              rounds.release();
              return false;
            },
            new ReplicaFaultListener((_, _) -> {}))) {
      task.start();
      for (int event = 0; event < 20; event++) {
        assertThat(rounds.tryAcquire(3, 1, TimeUnit.MINUTES)).isTrue();
        nanos.addAndGet(Pace.ACTIVE_TIME.toNanos());
        assertThat(rests.tryAcquire(1, TimeUnit.MINUTES)).isTrue();
        int _ = rounds.drainPermits();
        task.endRest();
      }
    }
  }
}
