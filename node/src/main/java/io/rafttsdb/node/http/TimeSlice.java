package io.rafttsdb.node.http;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * Lets other virtual threads run during a long computation. The JDK never preempts a virtual
 * thread, so as many computing requests as there are processors would stall all others, including
 * those between nodes. Thread-safe.
 */
public final class TimeSlice {

  private static final long SLICE_NANOS = Duration.ofMillis(10).toNanos();

  private volatile long startNanos = System.nanoTime();

  /** Gives up the carrier thread for a moment if the slice is used up. Call it regularly. */
  public void yieldIfDue() {
    if (System.nanoTime() - startNanos > SLICE_NANOS && Thread.currentThread().isVirtual()) {
      // After Thread.yield, a carrier may keep alternating between the threads in its own queue.
      LockSupport.parkNanos(1);
      startNanos = System.nanoTime();
    }
  }
}
