package io.rafttsdb.promql.function;

import io.rafttsdb.promql.function.KahanSum.Mean;
import java.util.Arrays;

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
      compensation += KahanSum.lost(sum, term, next);
      sum = next;
    }
    return Double.isFinite(sum) ? sum + compensation : sum;
  }

  static double avg(Window window, double[] parameters) {
    int count = window.size();
    double sum = window.first();
    double compensation = 0;
    for (int i = 1; i < count; i++) {
      double term = window.value(i);
      double next = sum + term;
      compensation += KahanSum.lost(sum, term, next);
      sum = next;
    }
    Mean mean = new Mean();
    if (Double.isFinite(sum)) { // then it has never overflowed
      mean.resume(count, sum, compensation);
    } else {
      for (int i = 0; i < count; i++) {
        mean.add(window.value(i));
      }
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

  static double stdvar(Window window, double[] parameters) {
    Fold.Variance variance = new Fold.Variance(false);
    variance.add(window);
    return variance.result();
  }

  static double quantile(Window window, double[] parameters) {
    return window.sorted().quantile(parameters[0]);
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
    Fold.TimeOfExtreme extreme = new Fold.TimeOfExtreme(sign);
    extreme.add(window);
    return extreme.result();
  }

  static double deriv(Window window, double[] parameters) {
    Fold.Line line = Fold.Line.ofSlope();
    line.add(window);
    return line.result();
  }

  static double predictLinear(Window window, double[] parameters) {
    Fold.Line line = Fold.Line.ofPrediction(window.evaluationMs(), parameters[0]);
    line.add(window);
    return line.result();
  }

  static double doubleExponential(Window window, double[] parameters) {
    Fold.Smoothed smoothed = new Fold.Smoothed(parameters[0], parameters[1]);
    smoothed.add(window);
    return smoothed.result();
  }

  /**
   * Interpolates linearly at rank q * (n - 1), with NaN below any number. Sorts {@code values} in
   * place.
   */
  public static double quantile(double q, double[] values) {
    Arrays.sort(values);
    return SortedWindow.quantile(q, values, values.length);
  }
}
