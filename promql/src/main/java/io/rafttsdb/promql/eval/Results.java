package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.Expr.MatrixSelector;
import io.rafttsdb.promql.ast.Modifiers.RangeEnds;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Grid.Lookback;
import io.rafttsdb.promql.function.EndValues;
import io.rafttsdb.promql.function.Window;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.promql.value.Value.Points;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SeriesView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Collects the evaluator's output over a grid as the value of a query. Used once. */
final class Results {

  private final Evaluator evaluator;
  private final Budget budget;
  private final Grid grid;
  private final Kept columns; // the series and elements that were made of columns
  private final List<Points> series = new ArrayList<>();
  private final List<Value.Element> elements = new ArrayList<>();
  private long @Nullable [] allTimesMs; // allocated for the first column without gaps

  Results(Evaluator evaluator, Grid grid) {
    this.evaluator = evaluator;
    this.budget = evaluator.budget;
    this.grid = grid;
    this.columns = new Kept(budget);
  }

  /** Adds a column of one step to the vector. */
  void addElement(Labels labels, Column column) {
    if (!Column.isAbsent(column.at(0))) {
      columns.hold(1, Kept.ENTRY_BYTES + Kept.of(labels));
      elements.add(
          HistogramTable.isHistogram(column.at(0))
              ? new Value.Element(labels, Double.NaN, evaluator.histograms.get(column.at(0)))
              : new Value.Element(labels, column.at(0)));
    }
  }

  Value.Vector vector() {
    return new Value.Vector(grid.startMs(), elements);
  }

  /** The raw samples that a range selector finds. */
  Value.Matrix samples(MatrixSelector matrix) {
    Lookback times = evaluator.plan.lookback(matrix.modifiers(), grid);
    Kept ofWindow = new Kept(budget);
    Window window = new Window(ofWindow);
    EndValues ends = evaluator.plan.ends(matrix.modifiers());
    for (SeriesView view : evaluator.series(matrix.selector())) {
      budget.work(view.labels(), 1);
      window.reset(view.samples(), times.firstMs());
      window.slide(
          times.firstMs() - matrix.rangeMs() - ends.beforeMs(),
          times.firstMs() + ends.afterMs(),
          grid.startMs());
      if (window.size() > 0) {
        addSamples(view.labels(), window, ends);
      }
    }
    ofWindow.dropAll();
    return matrix();
  }

  private void addSamples(Labels labels, Window window, EndValues ends) {
    int cellBytes = Long.BYTES + Double.BYTES + (window.histogramCount() > 0 ? Integer.BYTES : 0);
    long bytes = Kept.ENTRY_BYTES + Kept.of(labels) + (long) cellBytes * window.size();
    budget.keep(bytes);
    Points points = points(labels, window, ends);
    if (points == null) {
      budget.drop(bytes);
      return;
    }
    long histogramBytes = window.histogramBytes();
    window.clear(); // its histograms now belong to the result
    budget.keep(histogramBytes);
    budget.hold(points.count());
    evaluator.samples.add(0, points.count());
    series.add(points);
  }

  /** A window's samples; for an anchored or smoothed range, its floats plus the boundary values. */
  private static @Nullable Points points(Labels labels, Window window, EndValues ends) {
    if (ends.ends() != RangeEnds.PLAIN) {
      return ends.points(labels, window);
    }
    int count = window.size();
    long[] timesMs = new long[count];
    double[] values = new double[count];
    @Nullable Histogram[] histograms = window.histogramCount() > 0 ? new Histogram[count] : null;
    for (int i = 0; i < count; i++) {
      timesMs[i] = window.timeMs(i);
      values[i] = window.value(i);
      if (histograms != null) {
        histograms[i] = window.histogram(i);
      }
    }
    return new Points(labels, timesMs, values, histograms);
  }

  /**
   * Adds a column to the matrix. One without gaps is used without copying, and all such series
   * share one array of timestamps.
   */
  void addSeries(Labels labels, Column column) {
    int count = 0;
    boolean any = false;
    for (double cell : column.cells()) {
      count += Column.isAbsent(cell) ? 0 : 1;
      any |= HistogramTable.isHistogram(cell);
    }
    if (count == 0) {
      return;
    }
    if (count == grid.count() && !any) {
      columns.hold(count, Kept.of(labels, count));
      series.add(new Points(labels, allTimesMs(), column.cells()));
    } else {
      int cellBytes = Long.BYTES + Double.BYTES + (any ? Integer.BYTES : 0);
      columns.hold(count, Kept.ENTRY_BYTES + Kept.of(labels) + (long) cellBytes * count);
      series.add(withGaps(labels, column, count, any));
    }
  }

  private long[] allTimesMs() {
    if (allTimesMs == null) {
      budget.keep((long) Long.BYTES * grid.count());
      allTimesMs = new long[grid.count()];
      Arrays.setAll(allTimesMs, grid::timeMs);
    }
    return allTimesMs;
  }

  private Points withGaps(Labels labels, Column column, int count, boolean anyHistogram) {
    long[] timesMs = new long[count];
    double[] values = new double[count];
    @Nullable Histogram[] histograms = anyHistogram ? new Histogram[count] : null;
    int point = 0;
    for (int i = 0; i < column.size(); i++) {
      if (!column.has(i)) {
        continue;
      }
      timesMs[point] = grid.timeMs(column.step(i));
      values[point] = column.value(i);
      if (histograms != null && HistogramTable.isHistogram(column.value(i))) {
        histograms[point] = evaluator.histograms.get(column.value(i));
        values[point] = Double.NaN;
      }
      point++;
    }
    return new Points(labels, timesMs, values, histograms);
  }

  /** Takes back the columns that were added so far, in their order, and holds them as series. */
  void moveTo(List<Series> held) {
    columns.release();
    for (Value.Element each : elements) {
      double[] cell = {cell(each.value(), each.histogram())};
      held.add(new Series(each.labels(), Column.from(0, cell)).hold(budget));
    }
    for (Points each : series) {
      int[] steps = new int[each.count()];
      double[] cells = new double[each.count()];
      for (int i = 0; i < cells.length; i++) {
        steps[i] = (int) ((each.timesMs()[i] - grid.startMs()) / grid.stepMs());
        cells[i] = cell(each.values()[i], each.histogram(i));
      }
      held.add(new Series(each.labels(), Column.of(steps, cells)).hold(budget));
    }
    elements.clear();
    series.clear();
    columns.dropAll();
  }

  private double cell(double value, @Nullable Histogram histogram) {
    return histogram == null ? value : evaluator.histograms.add(histogram);
  }

  Value.Matrix matrix() {
    series.sort(budget.counting(Comparator.comparing(Points::labels)));
    return new Value.Matrix(series);
  }
}
