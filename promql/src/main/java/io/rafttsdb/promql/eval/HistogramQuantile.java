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
import java.util.Arrays;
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
    SeriesMerge merge = new SeriesMerge(evaluator.budget, grid);
    for (int i = 2; i < call.arguments().size(); i++) {
      double[] quantiles = evaluator.scalar(call.arguments().get(i), grid);
      quantile(i, quantiles, (labels, column) -> split(labels, column, label, quantiles, merge));
    }
    merge.flush(sink);
  }

  /** Splits a column by the quantile's label value, which is usually the same at all steps. */
  private void split(
      Labels labels, Column column, String label, double[] quantiles, SeriesSink sink) {
    Kept kept = new Kept(evaluator.budget);
    Map<String, ColumnBuilder> columns = new LinkedHashMap<>();
    for (int i = 0; i < column.size(); i++) {
      evaluator.budget.work(1);
      int step = column.step(i);
      columns
          .computeIfAbsent(text(quantiles[step]), _ -> kept.newColumn(grid))
          .add(step, column.value(i));
    }
    if (columns.isEmpty()) { // even an empty series has a part in the order of later groups
      sink.accept(labels.with(label, text(quantiles[0])), column);
    }
    columns.forEach((text, values) -> sink.accept(labels.with(label, text), values.build()));
    kept.dropAll();
  }

  private static String text(double quantile) {
    String text = NumberText.general(quantile);
    boolean isWhole = text.chars().allMatch(c -> c == '-' || Character.isDigit(c));
    return isWhole ? text + ".0" : text;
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

  private record Bucket(double bound, Column counts) {}

  private void evaluate(Figure<Histogram> ofNative, Figure<Buckets> ofClassic, SeriesSink sink) {
    Map<Labels, List<Bucket>> histograms = new LinkedHashMap<>();
    List<Series> natives = new ArrayList<>();
    Kept kept = new Kept(evaluator.budget);
    evaluator.vector(
        call.arguments().get(vector),
        grid,
        (labels, column) -> {
          Column numbers = natives(column, ofNative);
          if (numbers != null) {
            natives.add(new Series(labels, hold(labels, numbers, kept)));
          }
          if (column.isEmpty()) {
            return;
          }
          double bound = bound(labels);
          if (!Double.isNaN(bound)) {
            Column counts = hold(labels, column, kept);
            histograms
                .computeIfAbsent(labels.without(BOUND_LABEL), _ -> new ArrayList<>())
                .add(new Bucket(bound, counts));
          }
        });
    kept.release();
    SeriesMerge merge = new SeriesMerge(evaluator.budget, grid);
    Map<Labels, Column> classic = new LinkedHashMap<>();
    ColumnBuilder builder = new ColumnBuilder(grid, kept);
    histograms.forEach((labels, buckets) -> {
      // Covered by the memory accounted for the buckets.
      classic.put(labels, column(buckets, ofClassic, builder));
      buckets.clear();
    });
    histograms.clear();
    for (Series series : natives) {
      Column other = classic.get(series.labels.without(BOUND_LABEL));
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

  private static Column hold(Labels labels, Column column, Kept kept) {
    int count = column.count();
    Column held = column.compact(count);
    kept.hold(count, Kept.of(labels, held));
    return held;
  }

  /**
   * Removes the native histograms from a column and returns their results; null if there are none.
   */
  private @Nullable Column natives(Column column, Figure<Histogram> ofNative) {
    double[] result = null;
    for (int i = 0; i < column.size() && !evaluator.histograms.isEmpty(); i++) {
      if (HistogramTable.isHistogram(column.value(i))) {
        if (result == null) {
          result = new double[column.size()];
          Arrays.fill(result, Column.absent());
        }
        result[i] = ofNative.of(evaluator.histograms.take(column.value(i)), column.step(i));
        column.set(i, Column.absent());
      }
    }
    return result == null ? null : column.with(result);
  }

  private void dropMixed(Series natives, Column classic) {
    for (int i = 0; i < natives.column.size(); i++) {
      int step = natives.column.step(i);
      if (natives.column.has(i) && !Column.isAbsent(classic.at(step))) {
        evaluator.annotations.warning(
            "vector contains a mix of classic and native histograms"
                + evaluator.names.annotationSuffix(natives.labels),
            place());
        classic.set(classic.cellFrom(step), Column.absent());
        natives.column.set(i, Column.absent());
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

  private Column column(List<Bucket> buckets, Figure<Buckets> ofClassic, ColumnBuilder column) {
    buckets.sort(Comparator.comparingDouble(bucket -> bucket.bound));
    List<Column> counts = new ArrayList<>(buckets.size());
    double[] bounds = new double[buckets.size()];
    for (Bucket bucket : buckets) {
      bounds[counts.size()] = bucket.bound;
      counts.add(bucket.counts);
    }
    column.clear();
    Buckets present = new Buckets(buckets.size());
    boolean isOfQuery = grid.equals(evaluator.plan.query); // false inside a subquery
    StepSweep sweep = new StepSweep(counts, evaluator.budget.costs());
    while (sweep.next()) {
      present.clear();
      for (int place = 0; place < sweep.size(); place++) {
        double count = sweep.value(place);
        if (!Column.isAbsent(count)) {
          present.add(bounds[sweep.index(place)], count);
        }
      }
      int step = sweep.step();
      column.add(step, present.isEmpty() ? Column.absent() : ofClassic.of(present, step));
      RaisedBuckets raised = present.raised(grid.timeMs(step));
      if (raised != null) {
        long stepMs = isOfQuery ? grid.timeMs(step) : Annotations.ANY_STEP;
        evaluator.annotations.forcedMonotonic(raised, place(), stepMs);
      }
    }
    return column.build();
  }
}
