package io.rafttsdb.promql.function;

import io.rafttsdb.promql.function.KahanSum.Mean;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import java.util.Arrays;
import java.util.Locale;

/** The range functions on floats, except for the {@link Rates}. */
public final class OverTime {

  private static final double MEDIAN = 0.5;

  private OverTime() {}

  static double sum(Window window, double[] parameters) {
    double sum = 0;
    double compensation = 0;
    for (int i = 0; i < window.size(); i++) {
      double term = window.value(i);
      double next = sum + term;
      compensation = KahanSum.compensation(sum, term, next, compensation);
      sum = next;
    }
    return Double.isInfinite(sum) ? sum : sum + compensation;
  }

  static double avg(Window window, double[] parameters) {
    Mean mean = new Mean();
    for (int i = 0; i < window.size(); i++) {
      mean.add(window.value(i));
    }
    return mean.value();
  }

  static double min(Window window, double[] parameters) {
    double min = window.first();
    for (int i = 1; i < window.size(); i++) {
      double value = window.value(i);
      if (value < min || Double.isNaN(min)) {
        min = value;
      }
    }
    return min;
  }

  static double max(Window window, double[] parameters) {
    double max = window.first();
    for (int i = 1; i < window.size(); i++) {
      double value = window.value(i);
      if (value > max || Double.isNaN(max)) {
        max = value;
      }
    }
    return max;
  }

  /** Welford's algorithm with compensated sums. */
  static double stdvar(Window window, double[] parameters) {
    KahanSum mean = new KahanSum();
    KahanSum squares = new KahanSum();
    int size = window.size();
    for (int i = 0; i < size; i++) {
      double value = window.value(i);
      double delta = value - mean.value();
      mean.add(delta / (i + 1));
      squares.add(delta * (value - mean.value()));
    }
    return squares.value() / size;
  }

  static double quantile(Window window, double[] parameters) {
    return quantile(parameters[0], values(window));
  }

  private static double[] values(Window window) {
    double[] values = new double[window.size()];
    for (int i = 0; i < values.length; i++) {
      values[i] = window.value(i);
    }
    return values;
  }

  static double medianDeviation(Window window, double[] parameters) {
    double[] values = values(window);
    if (Arrays.stream(values).anyMatch(Double::isNaN)) {
      return Double.NaN;
    }
    double median = quantile(MEDIAN, values);
    for (int i = 0; i < values.length; i++) {
      values[i] = Math.abs(values[i] - median);
    }
    return quantile(MEDIAN, values);
  }

  /** The time in seconds of the last minimum (sign -1) or maximum (sign 1). */
  static double timeOfExtreme(Window window, int sign) {
    double extreme = window.first();
    long timeMs = window.firstMs();
    for (int i = 1; i < window.size(); i++) {
      double value = window.value(i);
      if (sign * value >= sign * extreme || Double.isNaN(extreme)) {
        extreme = value;
        timeMs = window.timeMs(i);
      }
    }
    return timeMs / 1000.0;
  }

  static double deriv(Window window, double[] parameters) {
    return window.size() < 2 ? Column.absent() : new Line(window, window.firstMs()).slope;
  }

  static double predictLinear(Window window, double[] parameters) {
    if (window.size() < 2) {
      return Column.absent();
    }
    Line line = new Line(window, window.evaluationMs());
    return line.slope * parameters[0] + line.intercept;
  }

  private static final class Line {
    final double slope;
    final double intercept;

    /** The intercept is the value at {@code originMs}. */
    Line(Window window, long originMs) {
      KahanSum x = new KahanSum();
      KahanSum y = new KahanSum();
      KahanSum xy = new KahanSum();
      KahanSum xx = new KahanSum();
      boolean constant = true;
      int size = window.size();
      double first = window.first();
      for (int i = 0; i < size; i++) {
        double value = window.value(i);
        double seconds = (window.timeMs(i) - originMs) / 1000.0;
        constant &= i == 0 || value == first;
        x.add(seconds);
        y.add(value);
        xy.add(seconds * value);
        xx.add(seconds * seconds);
      }
      if (constant) {
        boolean infinite = Double.isInfinite(first);
        slope = infinite ? Double.NaN : 0;
        intercept = infinite ? Double.NaN : first;
        return;
      }
      double covariance = xy.value() - x.value() * y.value() / size;
      double variance = xx.value() - x.value() * x.value() / size;
      slope = covariance / variance;
      intercept = y.value() / size - slope * x.value() / size;
    }
  }

  /** Holt's linear trend: the last value, smoothed by two factors between 0 and 1. */
  static double doubleExponential(Window window, double[] parameters) {
    double smoothing = parameters[0];
    double trending = parameters[1];
    check("smoothing", "sf", smoothing);
    check("trend", "tf", trending);
    if (window.size() < 2) {
      return Column.absent();
    }
    double before = 0;
    double level = window.first();
    double trend = window.value(1) - window.first();
    for (int i = 1; i < window.size(); i++) {
      if (i > 1) {
        trend = trending * (level - before) + (1 - trending) * trend;
      }
      double next = smoothing * window.value(i) + (1 - smoothing) * (level + trend);
      before = level;
      level = next;
    }
    return level;
  }

  private static void check(String what, String symbol, double factor) {
    if (factor <= 0 || factor >= 1) {
      throw new EvaluationError(
          String.format(
              Locale.ROOT,
              "invalid %s factor. Expected: 0 < %s < 1, got: %s",
              what,
              symbol,
              String.format(Locale.ROOT, "%f", factor)));
    }
  }

  /**
   * Interpolates linearly at rank q * (n - 1), with NaN below any number. Sorts {@code values} in
   * place.
   */
  public static double quantile(double q, double[] values) {
    if (values.length == 0) {
      return Double.NaN;
    }
    if (!(q >= 0 && q <= 1)) {
      return Elementary.quantileBeyond(q);
    }
    sortNanFirst(values);
    double rank = q * (values.length - 1);
    int lower = (int) Math.max(0, Math.floor(rank));
    int upper = Math.min(values.length - 1, lower + 1);
    double weight = rank - Math.floor(rank);
    return values[lower] * (1 - weight) + values[upper] * weight;
  }

  private static void sortNanFirst(double[] values) {
    Arrays.sort(values);
    int numbers = values.length;
    while (numbers > 0 && Double.isNaN(values[numbers - 1])) {
      numbers--;
    }
    int nans = values.length - numbers;
    if (nans > 0) {
      System.arraycopy(values, 0, values, nans, numbers);
      Arrays.fill(values, 0, nans, Double.NaN);
    }
  }
}
