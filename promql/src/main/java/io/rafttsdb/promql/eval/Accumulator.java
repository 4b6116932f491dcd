package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.Expr.Span;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.function.KahanSum;
import io.rafttsdb.promql.function.KahanSum.Mean;
import io.rafttsdb.promql.function.OverTime;
import io.rafttsdb.promql.value.Annotations.HistogramAnnotations;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.Histogram.Fit;
import io.rafttsdb.promql.value.HistogramTable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Folds the columns of one group into one, step by step. It takes ownership of the columns. */
interface Accumulator {

  void add(double[] column);

  /** The group's column; nothing may be added after it. */
  double[] result();

  final class Sum implements Accumulator {
    private final double[] sums;
    private final double[] compensations;
    private final HistogramSums histograms;

    Sum(int steps, HistogramSums histograms) {
      this.histograms = histograms;
      sums = Column.empty(steps);
      compensations = new double[steps];
    }

    @Override
    public void add(double[] column) {
      for (int i = 0; i < column.length; i++) {
        double value = column[i];
        if (Column.isAbsent(value)) {
          continue;
        }
        if (HistogramTable.isHistogram(value)) {
          histograms.add(i, value, !Column.isAbsent(sums[i]));
          continue;
        }
        double sum = sums[i];
        if (Column.isAbsent(sum)) {
          sums[i] = value;
        } else {
          double next = sum + value;
          compensations[i] = KahanSum.compensation(sum, value, next, compensations[i]);
          sums[i] = next;
        }
      }
    }

    @Override
    public double[] result() {
      for (int i = 0; i < sums.length; i++) {
        if (!Column.isAbsent(sums[i])) {
          sums[i] += compensations[i];
        }
      }
      histograms.addTo(sums);
      return sums;
    }
  }

  final class Average implements Accumulator {

    /** Memory per step: a Mean, the reference to it, and the result. */
    static final long STEP_BYTES = 64;

    private final @Nullable Mean[] means;
    private final HistogramSums histograms;

    Average(int steps, HistogramSums histograms) {
      this.histograms = histograms;
      means = new Mean[steps];
    }

    @Override
    public void add(double[] column) {
      for (int i = 0; i < column.length; i++) {
        if (HistogramTable.isHistogram(column[i])) {
          histograms.add(i, column[i], means[i] != null);
        } else if (!Column.isAbsent(column[i])) {
          Mean mean = means[i];
          if (mean == null) {
            mean = new Mean();
            means[i] = mean;
          }
          mean.add(column[i]);
        }
      }
    }

    @Override
    public double[] result() {
      double[] column = Column.empty(means.length);
      for (int i = 0; i < column.length; i++) {
        Mean mean = means[i];
        if (mean != null) {
          column[i] = mean.value();
        }
      }
      histograms.addTo(column);
      return column;
    }
  }

  /** The minimum or maximum; NaN only if all values are NaN. */
  final class Extreme implements Accumulator {
    private final double[] extremes;
    private final boolean greatest;

    Extreme(int steps, boolean greatest) {
      this.extremes = Column.empty(steps);
      this.greatest = greatest;
    }

    @Override
    public void add(double[] column) {
      for (int i = 0; i < column.length; i++) {
        double value = column[i];
        if (Column.isAbsent(value)) {
          continue;
        }
        double extreme = extremes[i];
        // An absent extreme is a NaN, too.
        if (Double.isNaN(extreme) || (greatest ? value > extreme : value < extreme)) {
          extremes[i] = value;
        }
      }
    }

    @Override
    public double[] result() {
      return extremes;
    }
  }

  /** {@code count}, or with {@code oneOnly} {@code group}. */
  final class Count implements Accumulator {
    private final double[] counts;
    private final boolean oneOnly;

    Count(int steps, boolean oneOnly) {
      this.counts = Column.empty(steps);
      this.oneOnly = oneOnly;
    }

    @Override
    public void add(double[] column) {
      for (int i = 0; i < column.length; i++) {
        if (!Column.isAbsent(column[i])) {
          counts[i] = oneOnly || Column.isAbsent(counts[i]) ? 1 : counts[i] + 1;
        }
      }
    }

    @Override
    public double[] result() {
      return counts;
    }
  }

  /** Variance or standard deviation of the population, by Welford's algorithm. */
  final class Variance implements Accumulator {
    private final double[] counts;
    private final double[] means;
    private final double[] squares;
    private final boolean root;

    Variance(int steps, boolean root) {
      this.counts = new double[steps];
      this.means = new double[steps];
      this.squares = new double[steps];
      this.root = root;
    }

    @Override
    public void add(double[] column) {
      for (int i = 0; i < column.length; i++) {
        double value = column[i];
        if (Column.isAbsent(value)) {
          continue;
        }
        counts[i]++;
        if (counts[i] == 1) {
          means[i] = value;
          squares[i] = Double.isNaN(value) || Double.isInfinite(value) ? Double.NaN : 0;
        } else {
          double delta = value - means[i];
          means[i] += delta / counts[i];
          squares[i] += delta * (value - means[i]);
        }
      }
    }

    @Override
    public double[] result() {
      for (int i = 0; i < squares.length; i++) {
        double variance = squares[i] / counts[i];
        squares[i] = counts[i] == 0 ? Column.absent() : root ? Math.sqrt(variance) : variance;
      }
      return squares;
    }
  }

  /** A quantile, which needs all values at once. */
  final class Quantiles implements Accumulator {
    private final double[] quantiles; // the requested quantile at each step
    private final List<double[]> columns = new ArrayList<>();

    Quantiles(double[] quantiles) {
      this.quantiles = quantiles;
    }

    @Override
    public void add(double[] column) {
      columns.add(column);
    }

    @Override
    public double[] result() {
      double[] result = Column.empty(quantiles.length);
      double[] values = new double[columns.size()];
      for (int i = 0; i < result.length; i++) {
        int count = 0;
        for (double[] column : columns) {
          if (!Column.isAbsent(column[i])) {
            values[count++] = column[i];
          }
        }
        if (count > 0) {
          result[i] = OverTime.quantile(quantiles[i], Arrays.copyOf(values, count));
        }
      }
      return result;
    }
  }

  /**
   * Sums or averages the native histograms of a group. A step that mixes them with floats, or has
   * incompatible histograms, gets no value.
   */
  static final class HistogramSums {

    private final Evaluator evaluator;
    private final Span span;
    private final Supplier<String> metric; // name of the series being added
    private final boolean mean;
    private final int steps;
    private final Kept kept;
    private @Nullable Step @Nullable [] sums; // null until there is a histogram

    HistogramSums(
        Evaluator evaluator,
        Span span,
        Supplier<String> metric,
        boolean mean,
        int steps,
        Kept kept) {
      this.kept = kept;
      this.evaluator = evaluator;
      this.span = span;
      this.metric = metric;
      this.mean = mean;
      this.steps = steps;
    }

    /** Memory of a Step and its reference; the table accounts for the histogram. */
    private static final long STEP_BYTES = 40;

    private static final class Step {
      double slot = Column.absent(); // absent if the histograms are incompatible
      int count;
      boolean withFloats; // floats were seen before the histograms turned out to be incompatible
    }

    /**
     * Adds a histogram; its column keeps the slot. {@code afterFloats}: the step already has
     * floats.
     */
    void add(int at, double slot, boolean afterFloats) {
      @Nullable Step[] all = sums;
      if (all == null) {
        kept.add(STEP_BYTES * steps);
        all = new Step[steps];
        sums = all;
      }
      HistogramTable table = evaluator.histograms;
      Histogram histogram = table.get(slot);
      Step step = all[at];
      if (step == null) {
        step = new Step();
        step.withFloats = afterFloats;
        step.slot = afterFloats ? Column.absent() : table.add(histogram);
        all[at] = step;
      } else if (!Column.isAbsent(step.slot)) {
        Histogram sum = table.take(step.slot);
        step.slot = Column.absent();
        HistogramAnnotations annotations =
            new HistogramAnnotations(evaluator.annotations, metric.get(), span);
        if (sum.fit(histogram) != Fit.CUSTOM_AND_EXPONENTIAL) {
          annotations.added(sum, histogram, "aggregation");
          step.slot =
              table.add(mean ? sum.meanWith(histogram, step.count + 1) : sum.plus(histogram));
        } else {
          step.withFloats = afterFloats;
          annotations.incompatibleSchemas();
        }
      }
      step.count++;
    }

    void addTo(double[] floats) {
      @Nullable Step[] all = sums;
      for (int i = 0; all != null && i < all.length; i++) {
        Step step = all[i];
        if (step == null) {
          continue;
        }
        if (!Column.isAbsent(floats[i])) {
          if (step.withFloats || !Column.isAbsent(step.slot)) {
            evaluator.annotations.warning(
                "encountered a mix of histograms and floats for aggregation", span);
          }
          floats[i] = Column.absent();
          if (!Column.isAbsent(step.slot)) {
            evaluator.histograms.take(step.slot); // no column owns this slot
          }
        } else {
          floats[i] = step.slot;
        }
      }
    }
  }
}
