package io.rafttsdb.promql.function;

import io.rafttsdb.promql.value.Column;

/** Changes of a series over a range: rate, increase, delta and their relatives. */
final class Rates {

  /** Gaps of up to this many average sample intervals are extrapolated to the range's boundary. */
  private static final double GAP_FACTOR = 1.1;

  private Rates() {}

  static double irate(Window window, double[] parameters) {
    int size = window.size();
    if (size < 2) {
      return Column.absent();
    }
    double last = window.last();
    double before = window.value(size - 2);
    double change = last < before ? last : last - before;
    return change / ((window.lastMs() - window.timeMs(size - 2)) / 1000.0);
  }

  static double idelta(Window window, double[] parameters) {
    int size = window.size();
    return size < 2 ? Column.absent() : window.last() - window.value(size - 2);
  }

  static double changes(Window window, double[] parameters) {
    int changes = 0;
    for (int i = 1; i < window.size(); i++) {
      if (isChange(window.value(i - 1), window.value(i))) {
        changes++;
      }
    }
    return changes;
  }

  static boolean isChange(double before, double value) {
    return value != before && !(Double.isNaN(value) && Double.isNaN(before));
  }

  static double resets(Window window, double[] parameters) {
    return window.dropCount();
  }

  /**
   * The change between the first and last sample, extrapolated to the whole range. If the gap to a
   * boundary is too wide, it extrapolates by only half an average interval; a counter is never
   * extrapolated below zero.
   */
  static double extrapolated(Window window, boolean counter, boolean perSecond) {
    int intervals = window.size() - 1;
    if (intervals < 1) {
      return Column.absent();
    }
    double change = window.last() - window.first();
    if (counter) {
      change = plusDrops(window, change);
    }
    return stretched(change, window, intervals, counter, perSecond);
  }

  /** Extrapolates a change. Of the window it needs only the first and the last sample. */
  static double stretched(
      double change, Window window, long intervals, boolean counter, boolean perSecond) {
    double factor =
        stretch(window, intervals, counter && window.first() >= 0, window.first(), change);
    if (perSecond) {
      factor /= (window.endMs() - window.startMs()) / 1000.0;
    }
    return change * factor;
  }

  /**
   * The extrapolation factor; with {@code fromZero}, it stops where the series would have been
   * zero.
   */
  static double stretch(
      Window window, long intervals, boolean fromZero, double first, double change) {
    double sampled = (window.lastMs() - window.firstMs()) / 1000.0;
    double average = sampled / intervals;
    double toStart = (window.firstMs() - window.startMs()) / 1000.0;
    double toEnd = (window.endMs() - window.lastMs()) / 1000.0;
    if (toStart >= average * GAP_FACTOR) {
      toStart = average / 2;
    }
    if (fromZero && change > 0) {
      double toZero = sampled * (first / change);
      if (toZero < toStart) {
        toStart = toZero;
      }
    }
    if (toEnd >= average * GAP_FACTOR) {
      toEnd = average / 2;
    }
    return (sampled + toStart + toEnd) / sampled;
  }

  private static double plusDrops(Window window, double change) {
    double sum = change;
    int drops = window.dropCount();
    for (int i = 0; i < drops; i++) {
      sum += window.value(window.drop(i) - 1);
    }
    return sum;
  }
}
