package io.rafttsdb.promql.function;

import io.rafttsdb.promql.function.KahanSum.Mean;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The running value of a function over the floats of one range, which may come in several slices.
 * The result does not depend on where the slices end, not even in its last bit.
 */
interface Fold {

  /** Adds the next samples, which are all floats. */
  void add(Window slice);

  /** Needs at least one sample; may return Column.absent(). */
  double result();

  /** Starts the fold of one step; it does not keep the array of parameters. */
  @FunctionalInterface
  interface Start {
    Fold at(long evaluationMs, double[] parameters);
  }

  /** Null if the function is not a fold. */
  static @Nullable Start of(String function) {
    return switch (function) {
      case "sum_over_time" -> (_, _) -> new Sum(0, 0);
      case "avg_over_time" -> (_, _) -> new Average(0, 0, 0);
      case "min_over_time" -> (_, _) -> new Extreme(false);
      case "max_over_time" -> (_, _) -> new Extreme(true);
      case "ts_of_min_over_time" -> (_, _) -> new TimeOfExtreme(-1);
      case "ts_of_max_over_time" -> (_, _) -> new TimeOfExtreme(1);
      case "stdvar_over_time" -> (_, _) -> new Variance(false);
      case "stddev_over_time" -> (_, _) -> new Variance(true);
      case "deriv" -> (_, _) -> Line.ofSlope();
      case "predict_linear" -> (timeMs, parameters) -> Line.ofPrediction(timeMs, parameters[0]);
      case "double_exponential_smoothing" ->
          (_, parameters) -> new Smoothed(parameters[0], parameters[1]);
      default -> null;
    };
  }

  final class Sum implements Fold {
    private final KahanSum sum = new KahanSum();

    Sum(double rounded, double error) {
      sum.add(rounded);
      sum.addCompensation(error);
    }

    @Override
    public void add(Window slice) {
      for (int i = 0; i < slice.size(); i++) {
        sum.add(slice.value(i));
      }
    }

    @Override
    public double result() {
      return sum.value();
    }
  }

  final class Average implements Fold {
    private final Mean mean = new Mean();

    Average(long count, double rounded, double error) {
      mean.resume((double) count, rounded, error);
    }

    @Override
    public void add(Window slice) {
      for (int i = 0; i < slice.size(); i++) {
        mean.add(slice.value(i));
      }
    }

    @Override
    public double result() {
      return mean.value();
    }
  }

  /** A fold that chooses one sample by its value. */
  interface Choice extends Fold {

    /** Whether a later sample with this value would be chosen instead. */
    boolean yieldsTo(double value);

    double extreme();
  }

  /** The first minimum or maximum; NaN only if all values are. */
  final class Extreme implements Choice {
    private final boolean greatest;
    private double extreme = Double.NaN;

    Extreme(boolean greatest) {
      this.greatest = greatest;
    }

    @Override
    public boolean yieldsTo(double value) {
      return (greatest ? value > extreme : value < extreme) || Double.isNaN(extreme);
    }

    @Override
    public double extreme() {
      return extreme;
    }

    @Override
    public void add(Window slice) {
      for (int i = 0; i < slice.size(); i++) {
        double value = slice.value(i);
        if (yieldsTo(value)) {
          extreme = value;
        }
      }
    }

    @Override
    public double result() {
      return extreme;
    }
  }

  /** The time in seconds of the last minimum (sign -1) or maximum (sign 1). */
  final class TimeOfExtreme implements Choice {
    private final int sign;
    private double extreme = Double.NaN;
    private long timeMs;

    TimeOfExtreme(int sign) {
      this.sign = sign;
    }

    @Override
    public boolean yieldsTo(double value) {
      return sign * value >= sign * extreme || Double.isNaN(extreme);
    }

    @Override
    public double extreme() {
      return extreme;
    }

    @Override
    public void add(Window slice) {
      for (int i = 0; i < slice.size(); i++) {
        double value = slice.value(i);
        if (yieldsTo(value)) {
          extreme = value;
          timeMs = slice.timeMs(i);
        }
      }
    }

    @Override
    public double result() {
      return timeMs / 1000.0;
    }
  }

  /** The variance or its root, by Welford's algorithm with compensated sums. */
  final class Variance implements Fold {
    private final boolean root;
    private final KahanSum mean = new KahanSum();
    private final KahanSum squares = new KahanSum();
    private long count;

    Variance(boolean root) {
      this.root = root;
    }

    @Override
    public void add(Window slice) {
      for (int i = 0; i < slice.size(); i++) {
        double value = slice.value(i);
        double delta = value - mean.value();
        mean.add(delta / ++count);
        squares.add(delta * (value - mean.value()));
      }
    }

    @Override
    public double result() {
      double variance = squares.value() / count;
      return root ? Math.sqrt(variance) : variance;
    }
  }

  /** Linear regression: the slope, or the value that the line predicts. */
  final class Line implements Fold {
    private final boolean predicts;
    private final double aheadSeconds;
    private final KahanSum x = new KahanSum();
    private final KahanSum y = new KahanSum();
    private final KahanSum xy = new KahanSum();
    private final KahanSum xx = new KahanSum();
    private long originMs;
    private long count;
    private double first;
    private boolean constant = true;

    private Line(boolean predicts, long originMs, double aheadSeconds) {
      this.predicts = predicts;
      this.originMs = originMs;
      this.aheadSeconds = aheadSeconds;
    }

    /** Its origin is the first sample. */
    static Line ofSlope() {
      return new Line(false, 0, 0);
    }

    static Line ofPrediction(long originMs, double aheadSeconds) {
      return new Line(true, originMs, aheadSeconds);
    }

    @Override
    public void add(Window slice) {
      if (count == 0 && slice.size() > 0) {
        first = slice.first();
        originMs = predicts ? originMs : slice.firstMs();
      }
      for (int i = 0; i < slice.size(); i++) {
        double value = slice.value(i);
        double seconds = (slice.timeMs(i) - originMs) / 1000.0;
        constant &= value == first;
        x.add(seconds);
        y.add(value);
        xy.add(seconds * value);
        xx.add(seconds * seconds);
      }
      count += slice.size();
    }

    @Override
    public double result() {
      if (count < 2) {
        return Column.absent();
      }
      double slope;
      double intercept;
      if (constant) {
        boolean infinite = Double.isInfinite(first);
        slope = infinite ? Double.NaN : 0;
        intercept = infinite ? Double.NaN : first;
      } else {
        double covariance = xy.value() - x.value() * y.value() / count;
        double variance = xx.value() - x.value() * x.value() / count;
        slope = covariance / variance;
        intercept = y.value() / count - slope * x.value() / count;
      }
      return predicts ? slope * aheadSeconds + intercept : slope;
    }
  }

  /** Holt's linear trend: the last value, smoothed by two factors between 0 and 1. */
  final class Smoothed implements Fold {
    private final double smoothing;
    private final double trending;
    private long count;
    private double before;
    private double level;
    private double trend;

    Smoothed(double smoothing, double trending) {
      this.smoothing = smoothing;
      this.trending = trending;
    }

    @Override
    public void add(Window slice) {
      for (int i = 0; i < slice.size(); i++) {
        double value = slice.value(i);
        if (++count == 1) {
          level = value;
          continue;
        }
        trend = count == 2 ? value - level : trending * (level - before) + (1 - trending) * trend;
        before = level;
        level = smoothing * value + (1 - smoothing) * (level + trend);
      }
    }

    @Override
    public double result() {
      check("smoothing", "sf", smoothing);
      check("trend", "tf", trending);
      return count < 2 ? Column.absent() : level;
    }

    private static void check(String what, String symbol, double factor) {
      if (factor <= 0 || factor >= 1) {
        throw new EvaluationError(
            String.format(
                Locale.ROOT,
                "invalid %s factor. Expected: 0 < %s < 1, got: %f",
                what,
                symbol,
                factor));
      }
    }
  }
}
