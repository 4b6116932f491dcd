package io.rafttsdb.promql.value;

import io.rafttsdb.storage.model.Samples;
import java.util.Arrays;

/**
 * One series' values over the steps of an evaluation: one {@code double} per step.
 *
 * <p>A step without a value holds the stale marker's bits. No result can have them: stale markers
 * never become values, and arithmetic produces other NaNs. Check {@link #isAbsent} before computing
 * with a value.
 */
public final class Column {

  private static final double ABSENT = Double.longBitsToDouble(Samples.STALE);

  private Column() {}

  public static double absent() {
    return ABSENT;
  }

  public static boolean isAbsent(double cell) {
    return Double.doubleToRawLongBits(cell) == Samples.STALE;
  }

  public static double[] empty(int steps) {
    double[] column = new double[steps];
    Arrays.fill(column, ABSENT);
    return column;
  }

  public static boolean isEmpty(double[] column) {
    for (double cell : column) {
      if (!isAbsent(cell)) {
        return false;
      }
    }
    return true;
  }
}
