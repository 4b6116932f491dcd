package io.rafttsdb.promql.eval;

/**
 * The steps of an evaluation: {@code startMs}, {@code startMs + stepMs}, and so on.
 *
 * @param stepMs positive, even if there is only one step
 * @param count number of steps; may be 0
 */
public record Grid(long startMs, long stepMs, int count) {

  public Grid {
    if (stepMs <= 0 || count < 0) {
      throw new IllegalArgumentException(count + " steps of " + stepMs + " ms");
    }
  }

  public static Grid at(long timeMs) {
    return new Grid(timeMs, 1, 1);
  }

  public long timeMs(int step) {
    return startMs + step * stepMs;
  }

  Grid first() {
    return at(startMs);
  }

  /**
   * The reference time of a selector or subquery at each step: the step's time or its {@code @}
   * time, minus its offset.
   *
   * @param stepMs 0 if all steps have the same reference time
   */
  record Lookback(long firstMs, long stepMs, int count) {

    /** Shorter than a whole chunk at scrape intervals of five seconds or more. */
    private static final long GAP_MS_MAX = 10 * 60_000;

    long timeMs(int step) {
      return firstMs + step * stepMs;
    }

    long lastMs() {
      return timeMs(count - 1);
    }

    /** The first step at or after a time, or {@link #count}. */
    int stepFrom(long timeMs) {
      if (timeMs > lastMs()) {
        return count;
      }
      return timeMs <= firstMs ? 0 : (int) Math.ceilDiv(timeMs - firstMs, stepMs);
    }

    /**
     * How far samples may be read ahead. Seeking over the gap between two steps' ranges pays off
     * only if it skips whole chunks.
     */
    long readAheadMs(long rangeMs) {
      return stepMs - rangeMs <= GAP_MS_MAX ? lastMs() : Long.MIN_VALUE;
    }
  }
}
