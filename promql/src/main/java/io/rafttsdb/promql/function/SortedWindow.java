package io.rafttsdb.promql.function;

import java.util.Arrays;

/**
 * The first values of a sliding window, sorted; it gives them as bits. A small move does not sort
 * them all again.
 */
final class SortedWindow {

  /** If more than one value in so many comes or goes, all are sorted again. */
  private static final int CHANGE_SHARE = 16;

  private double[] sorted = {};
  private int size;

  void clear() {
    size = 0;
  }

  /** Removes the values in [from, to), with which the window began. */
  void remove(long[] values, int from, int to) {
    if (to - from > size / CHANGE_SHARE) {
      clear();
    } else if (to > from) {
      int read = 0;
      int removed = 0;
      for (double value : sortedCopy(values, from, to)) {
        int place = firstNotBelow(sorted, read, size, value);
        if (removed > 0) {
          System.arraycopy(sorted, read, sorted, read - removed, place - read);
        }
        read = place + 1;
        removed++;
      }
      System.arraycopy(sorted, read, sorted, read - removed, size - read);
      size -= removed;
    }
  }

  /** Adds what it lacks of the window, which is [from, to). */
  void extend(long[] values, int from, int to) {
    int count = to - from;
    if (sorted.length < count) {
      sorted = new double[Math.min(values.length, count + count / 2)];
      clear();
    }
    if (count - size > size / CHANGE_SHARE) {
      sortInto(sorted, values, from, to);
    } else if (count > size) {
      double[] added = sortedCopy(values, from + size, to);
      int end = size;
      for (int i = added.length - 1; i >= 0; i--) {
        int place = firstNotBelow(sorted, 0, end, added[i]);
        System.arraycopy(sorted, place, sorted, place + i + 1, end - place);
        sorted[place + i] = added[i];
        end = place;
      }
    }
    size = count;
  }

  private static double[] sortedCopy(long[] values, int from, int to) {
    double[] copy = new double[to - from];
    sortInto(copy, values, from, to);
    return copy;
  }

  private static void sortInto(double[] target, long[] values, int from, int to) {
    for (int i = from; i < to; i++) {
      target[i - from] = Double.longBitsToDouble(values[i]);
    }
    Arrays.sort(target, 0, to - from);
  }

  private static int firstNotBelow(double[] sorted, int from, int to, double value) {
    int low = from;
    int high = to;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (Double.compare(sorted[middle], value) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  double quantile(double q) {
    return quantile(q, sorted, size);
  }

  /** Of the first {@code size} values of a sorted array. NaN sorts last, but ranks first. */
  static double quantile(double q, double[] sorted, int size) {
    if (size == 0) {
      return Double.NaN;
    }
    if (!(q >= 0 && q <= 1)) {
      return Elementary.quantileBeyond(q);
    }
    int nans =
        Double.isNaN(sorted[size - 1]) ? size - firstNotBelow(sorted, 0, size, Double.NaN) : 0;
    double rank = q * (size - 1);
    int lower = (int) Math.max(0, Math.floor(rank));
    int upper = Math.min(size - 1, lower + 1);
    double weight = rank - Math.floor(rank);
    return lower < nans
        ? Double.NaN
        : sorted[lower - nans] * (1 - weight) + sorted[upper - nans] * weight;
  }
}
