package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.Modifiers;
import io.rafttsdb.promql.ast.Modifiers.At;

/**
 * The steps of an evaluation: {@code startMs}, {@code startMs + stepMs}, and so on.
 *
 * @param stepMs more than 0, also where there is one step only
 * @param count how many; 0: there is nothing to evaluate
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
   * The times that a selector or subquery looks back from, one a step: the step's own, or that of
   * its {@code @}, less its offset.
   *
   * @param stepMs 0 where all steps look from the same time
   */
  record Lookback(long firstMs, long stepMs, int count) {

    /**
     * No chunk of samples that come each five seconds, or more rarely, fits into so small a gap.
     */
    private static final long GAP_MS_MAX = 10 * 60_000;

    /** {@code startMs} and {@code endMs} are what {@code start()} and {@code end()} mean. */
    static Lookback of(Modifiers modifiers, Grid grid, long startMs, long endMs) {
      At at = modifiers.at();
      if (at == null) {
        return new Lookback(grid.startMs() - modifiers.offsetMs(), grid.stepMs(), grid.count());
      }
      long fixedMs =
          switch (at) {
            case At.Time(long timeMs) -> timeMs;
            case At.Start() -> startMs;
            case At.End() -> endMs;
          };
      return new Lookback(fixedMs - modifiers.offsetMs(), 0, grid.count());
    }

    long timeMs(int step) {
      return firstMs + step * stepMs;
    }

    long lastMs() {
      return timeMs(count - 1);
    }

    /**
     * Up to when samples are read in one go: to pass over those between the ranges of two steps
     * spares nothing, unless they are whole chunks.
     */
    long readAheadMs(long rangeMs) {
      return stepMs - rangeMs <= GAP_MS_MAX ? lastMs() : Long.MIN_VALUE;
    }
  }
}
