package io.rafttsdb.node.cluster.split;

import java.time.Duration;

/** Measures for how long a split pauses writes. Thread-safe. */
public final class PauseClock {

  /**
   * Self-monitoring may be unable to store anything during a pause, and gets this long after it.
   */
  private static final Duration KEPT = Duration.ofMinutes(1);

  private boolean wasPaused;
  private long begunNanos;
  private long longestNanos;
  private long longestAtNanos;

  public synchronized void observe(boolean isPaused, long nowNanos) {
    if (!wasPaused) {
      begunNanos = nowNanos;
    }
    if (nowNanos - begunNanos >= longestNanos || nowNanos - longestAtNanos > KEPT.toNanos()) {
      longestNanos = nowNanos - begunNanos;
      longestAtNanos = nowNanos;
    }
    wasPaused = isPaused;
  }

  /** Of the present pause, or of a longer one that has just ended. */
  public synchronized double seconds() {
    return longestNanos / 1e9;
  }
}
