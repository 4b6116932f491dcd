package io.rafttsdb.node.http;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * Lets other virtual threads run during a long computation. The JDK never preempts a virtual
 * thread, so as many computing requests as there are processors would stall all others, including
 * those between nodes. Thread-safe.
 */
public final class CpuTurn {

  private static final long SLICE_NANOS = Duration.ofMillis(10).toNanos();

  /** A thread that wakes this late has waited for a carrier. */
  private static final long LATE_NANOS = Duration.ofMillis(2).toNanos();

  /** Long enough for a carrier to find its queue empty. */
  private static final long PAUSE_NANOS = 200_000;

  private static final int PAUSES_MAX = 8;

  private volatile long startNanos = System.nanoTime();

  /** Until then, pauses are long, since the carriers were busy a moment ago. */
  private volatile long contendedUntilNanos = startNanos;

  /** Gives up the carrier thread for a moment if the slice is used up. Call it regularly. */
  public void yieldIfDue() {
    if (System.nanoTime() - startNanos > SLICE_NANOS && Thread.currentThread().isVirtual()) {
      pause();
      startNanos = System.nanoTime();
    }
  }

  /**
   * A carrier stays with one queue while that has work, so computations that take turns, by
   * Thread.yield or by parking, would starve the requests in other queues. Hence a thread that had
   * to wait for its turn parks once more, which empties the queue.
   */
  private void pause() {
    for (int pauses = 0; pauses < PAUSES_MAX; pauses++) {
      long beginNanos = System.nanoTime();
      LockSupport.parkNanos(contendedUntilNanos - beginNanos > 0 ? PAUSE_NANOS : 1);
      long nowNanos = System.nanoTime();
      if (nowNanos - beginNanos < LATE_NANOS) {
        return;
      }
      contendedUntilNanos = nowNanos + PAUSES_MAX * SLICE_NANOS;
    }
  }
}
