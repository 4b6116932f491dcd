package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.MatrixSelector;
import io.rafttsdb.promql.ast.Expr.Range;
import io.rafttsdb.promql.ast.Expr.Subquery;
import io.rafttsdb.promql.ast.Modifiers.RangeEnds;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Grid.Lookback;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.function.EndValues;
import io.rafttsdb.promql.function.Functions.Types;
import io.rafttsdb.promql.function.Window;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.promql.value.Value.Points;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SeriesView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Turns the evaluator's output into a query result. */
public final class Results {

  private Results() {}

  public static Value instant(Evaluator evaluator, Expr expr, Grid grid) {
    long timeMs = grid.startMs();
    return switch (Types.of(expr)) {
      case SCALAR -> new Value.Scalar(timeMs, evaluator.scalar(expr, grid)[0]);
      case STRING -> new Value.StringValue(timeMs, Expr.string(expr).value());
      case INSTANT_VECTOR -> vector(evaluator, expr, grid);
      case RANGE_VECTOR ->
          switch ((Range) Expr.unwrap(expr)) {
            case MatrixSelector matrix -> samples(evaluator, matrix, grid);
            case Subquery subquery -> {
              evaluator.samples.enterSubquery();
              Value.Matrix found =
                  evaluator.range(subquery.operand(), evaluator.plan.steps(subquery, grid));
              evaluator.samples.leaveSubquery();
              found.series().forEach(points -> evaluator.samples.add(0, points.count()));
              yield found;
            }
          };
    };
  }

  private static Value vector(Evaluator evaluator, Expr expr, Grid grid) {
    List<Value.Element> elements = new ArrayList<>();
    evaluator.result(
        expr,
        grid,
        (labels, column) -> {
          if (!Column.isAbsent(column[0])) {
            evaluator.budget.hold(1);
            evaluator.budget.keep(Kept.ENTRY_BYTES + Kept.of(labels));
            boolean isHistogram = HistogramTable.isHistogram(column[0]);
            elements.add(
                new Value.Element(
                    labels,
                    isHistogram ? Double.NaN : column[0],
                    isHistogram ? evaluator.histograms.get(column[0]) : null));
          }
        });
    return new Value.Vector(grid.startMs(), elements);
  }

  private static Value samples(Evaluator evaluator, MatrixSelector matrix, Grid grid) {
    Lookback times = evaluator.plan.lookback(matrix.modifiers(), grid);
    List<Points> series = new ArrayList<>();
    Window window = new Window();
    EndValues ends = evaluator.plan.ends(matrix.modifiers());
    for (SeriesView view : evaluator.series(matrix.selector())) {
      window.reset(view.samples(), times.firstMs());
      window.slide(
          times.firstMs() - matrix.rangeMs() - ends.beforeMs(),
          times.firstMs() + ends.afterMs(),
          grid.startMs());
      Points points = window.size() == 0 ? null : points(view.labels(), window, ends);
      if (points != null) {
        int count = points.count();
        long pointBytes = (long) (Long.BYTES + Double.BYTES) * count;
        evaluator.budget.hold(count);
        evaluator.budget.keep(
            Kept.ENTRY_BYTES + Kept.of(view.labels()) + pointBytes + window.memoryBytes());
        evaluator.budget.work(count);
        evaluator.samples.add(0, count);
        series.add(points);
      }
    }
    return MatrixMaker.sorted(series, evaluator.budget);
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
   * Builds a matrix from columns. A column without gaps is used without copying, and all such
   * series share one array of timestamps.
   */
  static final class MatrixMaker implements SeriesSink {

    private final Evaluator evaluator;
    private final Budget budget;
    private final Grid grid;
    private final List<Points> series = new ArrayList<>();
    private long @Nullable [] allTimesMs; // allocated for the first column without gaps

    MatrixMaker(Evaluator evaluator, Grid grid) {
      this.evaluator = evaluator;
      this.budget = evaluator.budget;
      this.grid = grid;
    }

    @Override
    public void accept(Labels labels, double[] column) {
      int count = 0;
      boolean any = false;
      for (double slot : column) {
        count += Column.isAbsent(slot) ? 0 : 1;
        any |= HistogramTable.isHistogram(slot);
      }
      if (count == 0) {
        return;
      }
      budget.hold(count);
      if (count == column.length && !any) {
        budget.keep(Kept.of(labels, column));
        series.add(new Points(labels, allTimesMs(), column));
      } else {
        int slotBytes = Long.BYTES + Double.BYTES + (any ? Integer.BYTES : 0);
        budget.keep(Kept.ENTRY_BYTES + Kept.of(labels) + (long) slotBytes * count);
        series.add(withGaps(labels, column, count, any));
      }
    }

    private long[] allTimesMs() {
      long[] all = allTimesMs;
      if (all == null) {
        budget.keep((long) Long.BYTES * grid.count());
        all = new long[grid.count()];
        for (int i = 0; i < all.length; i++) {
          all[i] = grid.timeMs(i);
        }
        allTimesMs = all;
      }
      return all;
    }

    private Points withGaps(Labels labels, double[] column, int count, boolean anyHistogram) {
      long[] timesMs = new long[count];
      double[] values = new double[count];
      @Nullable Histogram[] histograms = anyHistogram ? new Histogram[count] : null;
      int point = 0;
      for (int i = 0; i < column.length; i++) {
        if (Column.isAbsent(column[i])) {
          continue;
        }
        timesMs[point] = grid.timeMs(i);
        values[point] = column[i];
        if (histograms != null && HistogramTable.isHistogram(column[i])) {
          histograms[point] = evaluator.histograms.get(column[i]);
          values[point] = Double.NaN;
        }
        point++;
      }
      return new Points(labels, timesMs, values, histograms);
    }

    Value.Matrix sorted() {
      return sorted(series, budget);
    }

    static Value.Matrix sorted(List<Points> series, Budget budget) {
      series.sort(budget.counting(Comparator.comparing(Points::labels)));
      return new Value.Matrix(series);
    }
  }
}
