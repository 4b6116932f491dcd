package io.rafttsdb.promql.function;

import io.rafttsdb.promql.value.Annotations.RaisedBuckets;
import org.jspecify.annotations.Nullable;

/**
 * The buckets of a classic histogram at one time: cumulative counts by upper bound. Fill it in
 * ascending order, query it once, then clear it. Not thread-safe.
 */
public final class Buckets {

  /** Relative difference below which two counts are treated as equal. */
  private static final double TOLERANCE = 1e-12;

  private final double[] bounds;
  private final double[] counts;
  private int size;
  private double lowest; // bound of the first bucket whose count was raised
  private double highest;
  private double difference;

  public Buckets(int sizeMax) {
    bounds = new double[sizeMax];
    counts = new double[sizeMax];
  }

  public void clear() {
    size = 0;
    difference = 0;
  }

  public boolean isEmpty() {
    return size == 0;
  }

  /** Adds a bucket whose bound is not below the last one's; equal bounds become one bucket. */
  public void add(double bound, double count) {
    if (size > 0 && bounds[size - 1] == bound) {
      counts[size - 1] += count;
    } else {
      bounds[size] = bound;
      counts[size] = count;
      size++;
    }
  }

  /** The monotonicity fixes that {@link #quantile} made, or null. */
  public @Nullable RaisedBuckets raised(long timeMs) {
    return difference == 0
        ? null
        : new RaisedBuckets(lowest, highest, difference, 1, timeMs, timeMs);
  }

  /** Interpolates linearly within the bucket that holds the rank; NaN if undefined. */
  public double quantile(double q) {
    if (!(q >= 0 && q <= 1)) {
      return Elementary.quantileBeyond(q);
    }
    if (bounds[size - 1] != Double.POSITIVE_INFINITY) {
      return Double.NaN;
    }
    makeMonotonic();
    if (size < 2 || counts[size - 1] == 0) {
      return Double.NaN;
    }
    double rank = q * counts[size - 1];
    int bucket = 0;
    while (bucket < size - 1 && !(counts[bucket] >= rank)) {
      bucket++;
    }
    if (bucket == size - 1) {
      return bounds[size - 2];
    }
    if (bucket == 0) {
      return bounds[0] <= 0 ? bounds[0] : bounds[0] * (rank / counts[0]);
    }
    double lower = bounds[bucket - 1];
    double below = counts[bucket - 1];
    return lower + (bounds[bucket] - lower) * ((rank - below) / (counts[bucket] - below));
  }

  /**
   * The fraction of observations in ({@code from}, {@code to}], interpolated linearly within a
   * bucket; NaN if undefined. The first bucket starts at 0, or counts as a whole if its bound is
   * not positive.
   */
  public double fraction(double from, double to) {
    double all = counts[size - 1];
    if (bounds[size - 1] != Double.POSITIVE_INFINITY
        || all == 0
        || Double.isNaN(from)
        || Double.isNaN(to)) {
      return Double.NaN;
    }
    return from >= to ? 0 : (rank(to) - rank(from)) / all;
  }

  private double rank(double value) {
    double below = 0;
    double lower = bounds[0] > 0 ? 0 : Double.NEGATIVE_INFINITY;
    for (int i = 0; i < size && lower < value; i++) {
      if (bounds[i] > value) {
        boolean isOpen = lower == Double.NEGATIVE_INFINITY;
        double part = isOpen ? 1 : (value - lower) / (bounds[i] - lower);
        return Math.min(below + (counts[i] - below) * part, counts[size - 1]);
      }
      lower = bounds[i];
      below = counts[i];
    }
    return Math.min(below, counts[size - 1]);
  }

  private void makeMonotonic() {
    double most = counts[0];
    for (int i = 1; i < size; i++) {
      double count = counts[i];
      if (isNear(most, count)) {
        counts[i] = most;
      } else if (count < most) {
        counts[i] = most;
        lowest = difference == 0 ? bounds[i] : lowest;
        highest = bounds[i];
        difference = Math.max(difference, most - count);
      } else {
        most = count;
      }
    }
  }

  private static boolean isNear(double a, double b) {
    if (a == b || (Double.isNaN(a) && Double.isNaN(b))) {
      return true;
    }
    double sum = Math.abs(a) + Math.abs(b);
    double difference = Math.abs(a - b);
    if (a == 0 || b == 0 || sum < Double.MIN_NORMAL) {
      return difference < TOLERANCE * Double.MIN_NORMAL;
    }
    return difference / Math.min(sum, Double.MAX_VALUE) < TOLERANCE;
  }
}
