package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Call;
import io.rafttsdb.promql.ast.Expr.Span;
import io.rafttsdb.promql.ast.NumberText;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Series.SeriesMerge;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.function.Buckets;
import io.rafttsdb.promql.function.HistogramMath;
import io.rafttsdb.promql.value.Annotations;
import io.rafttsdb.promql.value.Annotations.RaisedBuckets;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.storage.model.Labels;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates histogram_quantile and histogram_fraction over native and classic histograms. Series
 * that differ only in {@code le} are the buckets of one classic histogram.
 *
 * @param vector index of the argument that holds the histograms
 */
record HistogramQuantile(Evaluator evaluator, Call call, int vector, Grid grid) {

  private static final String BOUND_LABEL = "le";
  private static final Pattern NUMBER =
      Pattern.compile("[-+]?([0-9]++\\.?[0-9]*+|\\.[0-9]++)([eE][-+]?[0-9]++)?");
  private static final Pattern INFINITE =
      Pattern.compile("[-+]?[iI][nN][fF]([iI][nN][iI][tT][yY])?");

  void quantile(SeriesSink sink) {
    quantile(0, evaluator.scalar(call.arguments().getFirst(), grid), sink);
  }

  /** histogram_quantiles: several quantiles of each histogram, distinguished by a label. */
  void quantiles(SeriesSink sink) {
    String label = Expr.string(call.arguments().get(1)).value();
    SeriesMerge merge = new SeriesMerge(evaluator.budget);
    for (int i = 2; i < call.arguments().size(); i++) {
      double[] quantiles = evaluator.scalar(call.arguments().get(i), grid);
      quantile(i, quantiles, (labels, column) -> split(labels, column, label, quantiles, merge));
    }
    merge.flush(sink);
  }

  /** Splits a column by the quantile's label value, which is usually the same at all steps. */
  private void split(
      Labels labels, double[] column, String label, double[] quantiles, SeriesSink sink) {
    Kept kept = new Kept(evaluator.budget);
    Map<String, double[]> columns = new LinkedHashMap<>();
    for (int i = 0; i < column.length; i++) {
      evaluator.budget.work(1);
      String text = NumberText.general(quantiles[i]);
      boolean isWhole = text.chars().allMatch(c -> c == '-' || Character.isDigit(c));
      columns.computeIfAbsent(isWhole ? text + ".0" : text, _ -> kept.newColumn(grid.count()))[i] =
          column[i];
    }
    kept.dropAll(); // the sink accounts for the columns that it keeps
    columns.forEach((text, values) -> sink.accept(labels.with(label, text), values));
  }

  private void quantile(int argument, double[] quantiles, SeriesSink sink) {
    for (double q : quantiles) {
      if (!(q >= 0 && q <= 1)) {
        evaluator.annotations.invalidQuantile(q, evaluator.place(call, argument));
      }
    }
    evaluate(
        (histogram, step) -> quantile(quantiles[step], histogram),
        (buckets, step) -> buckets.quantile(quantiles[step]),
        sink);
  }

  private double quantile(double q, Histogram histogram) {
    double quantile = HistogramMath.quantile(q, histogram);
    if (q >= 0
        && q <= 1
        && HistogramMath.hasNanObservations(histogram)
        && !HistogramMath.isOfOpenBucket(quantile, histogram)) {
      annotateNan(Double.isNaN(quantile) ? "result is NaN" : "result is skewed higher");
    }
    return quantile;
  }

  void fraction(SeriesSink sink) {
    double[] from = evaluator.scalar(call.arguments().get(0), grid);
    double[] to = evaluator.scalar(call.arguments().get(1), grid);
    evaluate(
        (histogram, step) -> {
          if (from[step] < to[step] && HistogramMath.hasNanObservations(histogram)) {
            annotateNan("which are excluded from all fractions");
          }
          return HistogramMath.fraction(from[step], to[step], histogram);
        },
        (buckets, step) -> buckets.fraction(from[step], to[step]),
        sink);
  }

  private Span place() {
    return evaluator.place(call, vector);
  }

  private void annotateNan(String effect) {
    evaluator.annotations.info(
        "input to " + call.function() + " has NaN observations, " + effect,
        evaluator.place(call, 0));
  }

  /** Computes a number from a histogram at a step; a classic histogram has at least one bucket. */
  @FunctionalInterface
  private interface Figure<T> {
    double of(T histogram, int step);
  }

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Bucket(double bound, double[] counts) {}

  private void evaluate(Figure<Histogram> ofNative, Figure<Buckets> ofClassic, SeriesSink sink) {
    Map<Labels, List<Bucket>> histograms = new LinkedHashMap<>();
    List<Series> natives = new ArrayList<>();
    Kept kept = new Kept(evaluator.budget);
    evaluator.vector(
        call.arguments().get(vector),
        grid,
        (labels, column) -> {
          double[] numbers = natives(column, ofNative);
          if (numbers != null) {
            kept.hold(column.length, Kept.of(labels, numbers));
            natives.add(new Series(labels, numbers));
          }
          if (Column.isEmpty(column)) {
            return;
          }
          double bound = bound(labels);
          if (!Double.isNaN(bound)) {
            kept.hold(column.length, Kept.of(labels, column));
            histograms
                .computeIfAbsent(labels.without(BOUND_LABEL), _ -> new ArrayList<>())
                .add(new Bucket(bound, column));
          }
        });
    kept.release();
    SeriesMerge merge = new SeriesMerge(evaluator.budget);
    Map<Labels, double[]> classic = new LinkedHashMap<>();
    histograms.forEach((labels, buckets) -> {
      // Covered by the memory accounted for the buckets.
      classic.put(labels, column(buckets, ofClassic));
      buckets.clear();
    });
    histograms.clear();
    for (Series series : natives) {
      double[] other = classic.get(series.labels.without(BOUND_LABEL));
      if (other != null) {
        dropMixed(series, other);
      }
      merge.accept(evaluator.names.without(series.labels), series.column);
    }
    classic.forEach((labels, column) -> merge.accept(evaluator.names.without(labels), column));
    natives.clear();
    classic.clear();
    kept.dropAll();
    merge.flush(sink);
  }

  /**
   * Removes the native histograms from a column and returns their results; null if there are none.
   */
  private double @Nullable [] natives(double[] column, Figure<Histogram> ofNative) {
    double[] result = null;
    for (int i = 0; i < column.length; i++) {
      if (HistogramTable.isHistogram(column[i])) {
        result = result == null ? Column.empty(column.length) : result;
        result[i] = ofNative.of(evaluator.histograms.take(column[i]), i);
        column[i] = Column.absent();
      }
    }
    return result;
  }

  private void dropMixed(Series natives, double[] classic) {
    for (int i = 0; i < classic.length; i++) {
      if (!Column.isAbsent(classic[i]) && !Column.isAbsent(natives.column[i])) {
        evaluator.annotations.warning(
            "vector contains a mix of classic and native histograms"
                + evaluator.names.annotationSuffix(natives.labels),
            place());
        classic[i] = Column.absent();
        natives.column[i] = Column.absent();
      }
    }
  }

  /** The bucket's upper bound, or NaN if its {@code le} label is missing or malformed. */
  private double bound(Labels labels) {
    String text = labels.get(BOUND_LABEL);
    if (NUMBER.matcher(text).matches()) {
      return Double.parseDouble(text);
    }
    if (INFINITE.matcher(text).matches()) {
      return text.startsWith("-") ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY;
    }
    evaluator.annotations.warning(
        String.format(
            Locale.ROOT,
            "bucket label \"le\" is missing or has a malformed value of %s%s",
            Quoting.quote(text),
            evaluator.names.annotationSuffix(labels)),
        place());
    return Double.NaN;
  }

  private double[] column(List<Bucket> buckets, Figure<Buckets> ofClassic) {
    buckets.sort(Comparator.comparingDouble(bucket -> bucket.bound));
    double[] column = new double[grid.count()];
    Buckets present = new Buckets(buckets.size());
    boolean isOfQuery = grid.equals(evaluator.plan.query); // false inside a subquery
    for (int i = 0; i < column.length; i++) {
      present.clear();
      for (Bucket bucket : buckets) {
        if (!Column.isAbsent(bucket.counts[i])) {
          present.add(bucket.bound, bucket.counts[i]);
        }
      }
      column[i] = present.isEmpty() ? Column.absent() : ofClassic.of(present, i);
      RaisedBuckets raised = present.raised(grid.timeMs(i));
      if (raised != null) {
        long stepMs = isOfQuery ? grid.timeMs(i) : Annotations.ANY_STEP;
        evaluator.annotations.forcedMonotonic(raised, place(), stepMs);
      }
      evaluator.budget.work(buckets.size());
    }
    return column;
  }
}
