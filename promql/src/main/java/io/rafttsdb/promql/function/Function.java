package io.rafttsdb.promql.function;

import io.rafttsdb.promql.ast.Expr.ValueType;
import io.rafttsdb.promql.value.HistogramAnnotations;
import io.rafttsdb.promql.value.HistogramTable;
import java.util.List;

/** A function of the language: its signature and how the engine evaluates it. */
public sealed interface Function {

  Signature signature();

  /** One value from the samples in a time range of one series. */
  record OverRange(Signature signature, WindowFunction compute, Traits traits)
      implements Function {}

  /** One value from one value. */
  record PerPoint(Signature signature, PointFunction compute) implements Function {}

  /** Works on whole vectors, labels or times; implemented in the evaluator. */
  record Special(Signature signature) implements Function {}

  enum Traits {
    /** Drops the metric name. */
    PLAIN,
    /** Returns one of the series' samples, and keeps the metric name. */
    KEEPS_NAME,
    /** Like PLAIN, but annotates input that does not look like a counter. */
    FOR_COUNTERS
  }

  /** Computes one value from the samples of a window, which has at least one. */
  @FunctionalInterface
  public interface WindowFunction {

    /** May return Column.absent(); {@code parameters} are the scalar arguments at this step. */
    double apply(Window window, double[] parameters);
  }

  /** Computes one value from the samples of a window that has a native histogram among them. */
  @FunctionalInterface
  public interface HistogramWindowFunction {

    /** May return Column.absent(), a float, or the cell of a histogram added to the table. */
    double apply(Window window, HistogramTable table, HistogramAnnotations annotations);
  }

  @FunctionalInterface
  public interface PointFunction {

    double apply(double value, double[] parameters);
  }

  /**
   * A function's argument and result types.
   *
   * @param optional how many trailing arguments may be omitted; {@link #ANY}: the last one may
   *     occur any number of times, including zero
   */
  public record Signature(List<ValueType> arguments, int optional, ValueType result) {

    public static final int ANY = -1;

    public Signature {
      arguments = List.copyOf(arguments);
      if (optional < ANY || optional > arguments.size()) {
        throw new IllegalArgumentException(optional + " optional of " + arguments.size());
      }
    }

    public int argumentsMin() {
      return arguments.size() - (optional == ANY ? 1 : optional);
    }

    /** {@link Integer#MAX_VALUE} if variadic. */
    public int argumentsMax() {
      return optional == ANY ? Integer.MAX_VALUE : arguments.size();
    }

    public ValueType argument(int index) {
      return arguments.get(Math.min(index, arguments.size() - 1));
    }
  }
}
