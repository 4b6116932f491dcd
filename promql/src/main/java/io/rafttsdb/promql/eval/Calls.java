package io.rafttsdb.promql.eval;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Call;
import io.rafttsdb.promql.ast.Expr.MatrixSelector;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.function.Function;
import io.rafttsdb.promql.function.Function.PointFunction;
import io.rafttsdb.promql.function.Functions;
import io.rafttsdb.promql.function.HistogramMath;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.DoubleBinaryOperator;
import java.util.function.ToDoubleFunction;

/** Evaluates function calls, except those over a range, which {@link RangeCall} handles. */
record Calls(Evaluator evaluator, Call call, Grid grid) {

  double[] scalar() {
    double[] column = new double[grid.count()];
    switch (call.function()) {
      case "time" -> Arrays.setAll(column, step -> grid.timeMs(step) / 1000.0);
      case "pi" -> Arrays.fill(column, Math.PI);
      case "scalar" -> onlyElement(column);
      case "min_of" -> column = ofBoth(Math::min);
      case "max_of" -> column = ofBoth(Math::max);
      default -> throw new IllegalStateException("expected a scalar expression, got " + call);
    }
    return column;
  }

  private double[] ofBoth(DoubleBinaryOperator operator) {
    double[] column = evaluator.scalar(call.arguments().get(0), grid);
    double[] others = evaluator.scalar(call.arguments().get(1), grid);
    for (int i = 0; i < column.length; i++) {
      column[i] = operator.applyAsDouble(column[i], others[i]);
    }
    return column;
  }

  /** The value of the vector's only element, NaN where it has none or several. */
  private void onlyElement(double[] result) {
    boolean[] any = new boolean[result.length];
    Arrays.fill(result, Double.NaN);
    evaluator.vector(
        call.arguments().getFirst(),
        grid,
        (_, column) -> {
          for (int i = 0; i < column.size(); i++) {
            if (column.has(i) && !HistogramTable.isHistogram(column.value(i))) {
              result[column.step(i)] = any[column.step(i)] ? Double.NaN : column.value(i);
              any[column.step(i)] = true;
            }
          }
          evaluator.dropHistograms(column);
        });
  }

  void vector(SeriesSink sink) {
    if (Functions.of(call.function()) instanceof Function.PerPoint point) {
      perPoint(point.compute(), sink);
      return;
    }
    Expr first = call.arguments().getFirst();
    switch (call.function()) {
      case "vector" -> sink.accept(Labels.EMPTY, Column.from(0, evaluator.scalar(first, grid)));
      case "timestamp" -> timestamp(first, sink);
      case "absent" -> absent(first, series -> evaluator.vector(first, grid, series), sink);
      case "absent_over_time" ->
          absent(first, series -> RangeCall.presence(evaluator, call, grid, series), sink);
      case "sort" -> sortByValue(1, sink);
      case "sort_desc" -> sortByValue(-1, sink);
      case "sort_by_label" -> sort(byLabels(), false, sink);
      case "sort_by_label_desc" -> sort(byLabels().reversed(), false, sink);
      case "info" -> new InfoLabels(evaluator, call, grid).evaluate(sink);
      case "label_replace" -> new Relabeling(evaluator, call, grid).replace(sink);
      case "label_join" -> new Relabeling(evaluator, call, grid).join(sink);
      case "histogram_quantile" -> new HistogramQuantile(evaluator, call, 1, grid).quantile(sink);
      case "histogram_quantiles" -> new HistogramQuantile(evaluator, call, 0, grid).quantiles(sink);
      case "histogram_fraction" -> new HistogramQuantile(evaluator, call, 2, grid).fraction(sink);
      case "histogram_count" -> ofHistograms(first, Histogram::count, sink);
      case "histogram_sum" -> ofHistograms(first, Histogram::sum, sink);
      case "histogram_avg" -> ofHistograms(first, HistogramMath::average, sink);
      case "histogram_stddev" ->
          ofHistograms(first, each -> Math.sqrt(HistogramMath.variance(each)), sink);
      case "histogram_stdvar" -> ofHistograms(first, HistogramMath::variance, sink);
      default -> throw new IllegalStateException("expected a vector expression, got " + call);
    }
  }

  private void perPoint(PointFunction compute, SeriesSink sink) {
    List<Expr> arguments = call.arguments();
    if (arguments.isEmpty()) { // a date function applied to the step's time
      double[] dates = new double[grid.count()];
      double[] none = {};
      Arrays.setAll(
          dates, step -> compute.apply((double) Math.floorDiv(grid.timeMs(step), 1000L), none));
      sink.accept(Labels.EMPTY, Column.from(0, dates));
      return;
    }
    List<double[]> scalars = new ArrayList<>();
    for (Expr scalar : arguments.subList(1, arguments.size())) {
      scalars.add(evaluator.scalar(scalar, grid));
    }
    double[] parameters = new double[scalars.size()];
    Consumer<Column> change =
        column -> {
          evaluator.dropHistograms(column);
          for (int i = 0; i < column.size(); i++) {
            if (column.has(i)) {
              for (int p = 0; p < parameters.length; p++) {
                parameters[p] = scalars.get(p)[column.step(i)];
              }
              column.set(i, compute.apply(column.value(i), parameters));
            }
          }
        };
    evaluator.changed(arguments.getFirst(), grid, change, sink);
  }

  /** Maps each native histogram to a number; floats are dropped. */
  private void ofHistograms(Expr operand, ToDoubleFunction<Histogram> number, SeriesSink sink) {
    Consumer<Column> change =
        column -> {
          for (int i = 0; i < column.size(); i++) {
            column.set(
                i,
                HistogramTable.isHistogram(column.value(i))
                    ? number.applyAsDouble(evaluator.histograms.take(column.value(i)))
                    : Column.absent());
          }
        };
    evaluator.changed(operand, grid, change, sink);
  }

  private void timestamp(Expr operand, SeriesSink sink) {
    if (Expr.unwrap(operand) instanceof VectorSelector selector) {
      InstantSelector instants = new InstantSelector(evaluator, selector, grid);
      evaluator.withoutNames(operand, grid, sink, instants::timestamps);
      return;
    }
    Consumer<Column> change =
        column -> {
          for (int i = 0; i < column.size(); i++) {
            if (column.has(i)) {
              evaluator.drop(column, i);
              column.set(i, grid.timeMs(column.step(i)) / 1000.0);
            }
          }
        };
    evaluator.changed(operand, grid, change, sink);
  }

  /** 1 at steps without a series, labelled with the selector's unambiguous equality matchers. */
  private void absent(Expr operand, Consumer<SeriesSink> producer, SeriesSink sink) {
    double[] result = new double[grid.count()];
    Arrays.fill(result, 1);
    producer.accept((_, column) -> {
      for (int i = 0; i < column.size(); i++) {
        if (column.has(i)) {
          result[column.step(i)] = Column.absent();
        }
      }
      evaluator.dropHistograms(column);
    });
    List<Matcher> matchers =
        switch (Expr.unwrap(operand)) {
          case VectorSelector selector -> selector.matchers();
          case MatrixSelector matrix -> matrix.selector().matchers();
          default -> List.of();
        };
    Labels.Builder labels = Labels.EMPTY.toBuilder();
    Set<String> seen = new HashSet<>(Set.of(Labels.METRIC_NAME));
    for (Matcher matcher : matchers) {
      if (matcher.type() == Matcher.Type.EQUAL && seen.add(matcher.name())) {
        labels.set(matcher.name(), matcher.value());
      } else {
        labels.remove(matcher.name());
      }
    }
    sink.accept(labels.build(), Column.from(0, result));
  }

  /** NaN comes last either way. */
  private void sortByValue(int sign, SeriesSink sink) {
    Comparator<Series> isNan = Comparator.comparing(series -> Double.isNaN(series.column.at(0)));
    // Not Double.compare: 0 and -0 are equal.
    sort(isNan.thenComparing((a, b) -> sign * order(a.column.at(0), b.column.at(0))), true, sink);
  }

  private static int order(double a, double b) {
    return a < b ? -1 : a > b ? 1 : 0;
  }

  /** Orders by the given labels in turn; ties by the full label set. */
  private Comparator<Series> byLabels() {
    List<String> names =
        call.arguments().stream().skip(1).map(argument -> Expr.string(argument).value()).toList();
    return (a, b) -> {
      for (String name : names) {
        String ofA = a.labels.get(name);
        evaluator.budget.work(a.labels, ofA.length() + 1L);
        int order = compareNaturally(ofA, b.labels.get(name));
        if (order != 0) {
          return order;
        }
      }
      return Series.BY_LABELS.compare(a, b);
    };
  }

  /** A range query is not sorted, and gets a warning instead. */
  private void sort(Comparator<Series> order, boolean ofFloats, SeriesSink sink) {
    Expr operand = call.arguments().getFirst();
    SeriesSink consumer =
        (labels, column) -> {
          if (ofFloats) {
            evaluator.dropHistograms(column);
          }
          sink.accept(labels, column);
        };
    if (grid.count() > 1) {
      evaluator.annotations.warning(
          "sort is ineffective for range queries since results are always ordered by labels",
          call.span());
      evaluator.order.passOn(call, labels -> labels);
      evaluator.vector(operand, grid, consumer);
      return;
    }
    List<Series> series = Series.collect(evaluator, operand, grid);
    series.sort(evaluator.budget.counting(order));
    Series.emitAll(evaluator.budget, series, consumer);
  }

  /** Natural order: {@code a9} comes before {@code a10}. */
  private static int compareNaturally(String a, String b) {
    int atA = 0;
    int atB = 0;
    while (atA < a.length() && atB < b.length()) {
      int endA = endOfSlice(a, atA);
      int endB = endOfSlice(b, atB);
      boolean numbers = isDigit(a.charAt(atA)) && isDigit(b.charAt(atB));
      String sliceA = a.substring(atA, endA);
      String sliceB = b.substring(atB, endB);
      int order =
          numbers
              ? compareNumbers(sliceA.replaceFirst("^0+", ""), sliceB.replaceFirst("^0+", ""))
              : Arrays.compareUnsigned(sliceA.getBytes(UTF_8), sliceB.getBytes(UTF_8));
      if (order != 0) {
        return order;
      }
      atA = endA;
      atB = endB;
    }
    return Integer.compare(a.length() - atA, b.length() - atB);
  }

  private static int compareNumbers(String a, String b) {
    return a.length() == b.length() ? a.compareTo(b) : Integer.compare(a.length(), b.length());
  }

  /** The end of the run of digits, or of non-digits, that starts at {@code from}. */
  private static int endOfSlice(String text, int from) {
    int end = from;
    while (end < text.length() && isDigit(text.charAt(end)) == isDigit(text.charAt(from))) {
      end++;
    }
    return end;
  }

  private static boolean isDigit(char c) {
    return c >= '0' && c <= '9';
  }
}
