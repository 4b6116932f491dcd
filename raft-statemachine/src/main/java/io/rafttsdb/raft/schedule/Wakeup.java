package io.rafttsdb.raft.schedule;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Ends the pause of one loop. It may be created and signalled before that loop exists.
 *
 * <p>Invariant: after every call of {@link #wake}, a running loop begins another round without a
 * pause. Several calls may share that round. Thread-safe.
 */
public final class Wakeup {

  private final Semaphore woken = new Semaphore(0);

  /** Ends the current pause, or skips the next one if a round is running. */
  public void wake() {
    if (woken.availablePermits() == 0) {
      woken.release();
    }
  }

  void await(Duration pause) throws InterruptedException {
    boolean _ = woken.tryAcquire(pause.toNanos(), TimeUnit.NANOSECONDS);
    int _ = woken.drainPermits();
  }
}
