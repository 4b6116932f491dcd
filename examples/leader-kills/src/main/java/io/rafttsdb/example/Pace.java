package io.rafttsdb.example;

import java.util.concurrent.TimeUnit;

/** Limits the write rate. Not thread-safe. */
final class Pace {

  /** Shorter pauses are deferred until they add up to this. */
  private static final long PAUSE_MIN_MS = 10;

  private final long perSecond;
  private final long startNanos = System.nanoTime();
  private long written;

  /**
   * @param perSecond 0: no limit
   */
  Pace(long perSecond) {
    this.perSecond = perSecond;
  }

  /** Counts written samples, and sleeps if the writer is ahead of the rate. */
  void await(int samples) throws InterruptedException {
    written += samples;
    if (perSecond > 0) {
      long dueMs = TimeUnit.SECONDS.toMillis(written) / perSecond;
      long aheadMs = dueMs - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
      if (aheadMs >= PAUSE_MIN_MS) {
        Thread.sleep(aheadMs);
      }
    }
  }
}
