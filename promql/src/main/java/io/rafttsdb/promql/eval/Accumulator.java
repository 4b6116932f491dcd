package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.eval.Aggregator.HistogramSums;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.function.KahanSum;
import io.rafttsdb.promql.function.KahanSum.Mean;
import io.rafttsdb.promql.function.OverTime;
import io.rafttsdb.promql.value.Column;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Folds the columns of one group into one, step by step. It takes ownership of the columns. */
interface Accumulator {

  void add(Column column);

  /** How many values it holds. */
  long count();

  /** The group's column; nothing may be added after it. */
  Column result();

  /** A row has the sum and its compensation. */
  record Sum(StepTable table, HistogramSums histograms) implements Accumulator {

    Sum(Grid grid, Kept kept, HistogramSums histograms) {
      this(new StepTable(2, grid, kept), histograms);
    }

    @Override
    public void add(Column column) {
      histograms.takeFrom(column, table);
      double[] rows = table.reserve(column);
      for (int i = 0; i < column.size(); i++) {
        double value = column.value(i);
        if (Column.isAbsent(value)) {
          continue;
        }
        int row = table.row(column.step(i));
        double sum = rows[row];
        if (Column.isAbsent(sum)) {
          rows[row] = value;
        } else {
          double next = sum + value;
          rows[row + 1] = KahanSum.compensation(sum, value, next, rows[row + 1]);
          rows[row] = next;
        }
      }
    }

    @Override
    public long count() {
      return table.count();
    }

    @Override
    public Column result() {
      double[] rows = table.cells();
      return histograms.with(table.column(row -> rows[row] + rows[row + 1]));
    }
  }

  record Average(StepTable table, HistogramSums histograms) implements Accumulator {

    Average(Grid grid, Kept kept, HistogramSums histograms) {
      this(new StepTable(Mean.NUMBERS, grid, kept), histograms);
    }

    @Override
    public void add(Column column) {
      histograms.takeFrom(column, table);
      double[] rows = table.reserve(column);
      Mean mean = new Mean();
      for (int i = 0; i < column.size(); i++) {
        if (column.has(i)) {
          int row = table.row(column.step(i));
          if (Column.isAbsent(rows[row])) {
            rows[row] = 0;
          }
          mean.load(rows, row);
          mean.add(column.value(i));
          mean.store(rows, row);
        }
      }
    }

    @Override
    public long count() {
      return table.count();
    }

    @Override
    public Column result() {
      Mean mean = new Mean();
      return histograms.with(
          table.column(row -> {
            mean.load(table.cells(), row);
            return mean.value();
          }));
    }
  }

  /** The minimum or maximum; NaN only if all values are NaN. */
  record Extreme(StepTable table, boolean greatest) implements Accumulator {

    Extreme(Grid grid, Kept kept, boolean greatest) {
      this(new StepTable(1, grid, kept), greatest);
    }

    @Override
    public void add(Column column) {
      double[] rows = table.reserve(column);
      for (int i = 0; i < column.size(); i++) {
        double value = column.value(i);
        if (Column.isAbsent(value)) {
          continue;
        }
        int row = table.row(column.step(i));
        double extreme = rows[row];
        // An absent extreme is a NaN, too.
        if (Double.isNaN(extreme) || (greatest ? value > extreme : value < extreme)) {
          rows[row] = value;
        }
      }
    }

    @Override
    public long count() {
      return table.count();
    }

    @Override
    public Column result() {
      return table.column();
    }
  }

  /** {@code count}, or with {@code oneOnly} {@code group}. */
  record Count(StepTable table, boolean oneOnly) implements Accumulator {

    Count(Grid grid, Kept kept, boolean oneOnly) {
      this(new StepTable(1, grid, kept), oneOnly);
    }

    @Override
    public void add(Column column) {
      double[] rows = table.reserve(column);
      for (int i = 0; i < column.size(); i++) {
        if (column.has(i)) {
          int row = table.row(column.step(i));
          rows[row] = oneOnly || Column.isAbsent(rows[row]) ? 1 : rows[row] + 1;
        }
      }
    }

    @Override
    public long count() {
      return table.count();
    }

    @Override
    public Column result() {
      return table.column();
    }
  }

  /** Variance or standard deviation of the population, by Welford's algorithm. */
  record Variance(StepTable table, boolean root) implements Accumulator {

    // What follows the count in a row.
    private static final int MEAN = 1;
    private static final int SQUARES = 2;

    Variance(Grid grid, Kept kept, boolean root) {
      this(new StepTable(SQUARES + 1, grid, kept), root);
    }

    @Override
    public void add(Column column) {
      double[] rows = table.reserve(column);
      for (int i = 0; i < column.size(); i++) {
        double value = column.value(i);
        if (Column.isAbsent(value)) {
          continue;
        }
        int row = table.row(column.step(i));
        if (Column.isAbsent(rows[row])) {
          rows[row] = 1;
          rows[row + MEAN] = value;
          rows[row + SQUARES] = Double.isFinite(value) ? 0 : Double.NaN;
        } else {
          rows[row]++;
          double delta = value - rows[row + MEAN];
          rows[row + MEAN] += delta / rows[row];
          rows[row + SQUARES] += delta * (value - rows[row + MEAN]);
        }
      }
    }

    @Override
    public long count() {
      return table.count();
    }

    @Override
    public Column result() {
      double[] rows = table.cells();
      return table.column(row -> {
        double variance = rows[row + SQUARES] / rows[row];
        return root ? Math.sqrt(variance) : variance;
      });
    }
  }

  /** A quantile, which needs all values at once. */
  final class Quantiles implements Accumulator {
    private final double[] quantiles; // the requested quantile at each step
    private final List<Column> columns = new ArrayList<>();
    private final Grid grid;
    private final Kept kept;
    private long count;

    Quantiles(Grid grid, Kept kept, double[] quantiles) {
      this.grid = grid;
      this.kept = kept;
      this.quantiles = quantiles;
    }

    @Override
    public void add(Column column) {
      int values = column.count();
      Column held = column.compact(values);
      kept.add(Kept.ENTRY_BYTES + held.cellBytes());
      columns.add(held);
      count += values;
    }

    @Override
    public long count() {
      return count;
    }

    @Override
    public Column result() {
      ColumnBuilder result = new ColumnBuilder(grid, kept);
      double[] values = new double[columns.size()];
      StepSweep sweep = new StepSweep(columns, kept);
      while (sweep.next()) {
        int present = 0;
        for (int place = 0; place < sweep.size(); place++) {
          double value = sweep.value(place);
          if (!Column.isAbsent(value)) {
            values[present++] = value;
          }
        }
        if (present > 0) {
          int step = sweep.step();
          result.add(step, OverTime.quantile(quantiles[step], Arrays.copyOf(values, present)));
        }
      }
      return result.build();
    }
  }
}
