package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.AggregateOp;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.function.KahanSum;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.promql.value.PushDownDeclined;

/**
 * The aggregate of some of a group's series. Unlike an {@link Accumulator} it can be encoded and
 * merged, and it declines where the order of the series would change more than the rounding.
 */
final class PartialGroup {
  /** Billions of terms up to this size can't overflow, in whatever order they are added. */
  private static final double TERM_MAX = 0x1p990;

  // What follows the value in a row: the first for sum and avg, the second for avg.
  private static final int COMPENSATION = 1;
  private static final int COUNT = 2;

  /** An encoded column takes about a unit of work for so many steps without a value. */
  private static final int STEPS_PER_WORK = 128;

  private static final double[] NONE = {};

  private final AggregateOp op;
  private final Grid grid;
  private final Kept kept;
  private final int width;
  private final StepTable table;

  /** Holds its values and memory in {@code kept}. */
  PartialGroup(AggregateOp op, Grid grid, Kept kept) {
    kept.add(Kept.ENTRY_BYTES);
    this.op = op;
    this.grid = grid;
    this.kept = kept;
    width = 1 + (op == AggregateOp.AVG ? COUNT : op == AggregateOp.SUM ? COMPENSATION : 0);
    table = new StepTable(width, grid, kept);
  }

  static boolean supports(AggregateOp op) {
    return switch (op) {
      case SUM, AVG, MIN, MAX, COUNT, GROUP -> true;
      case STDDEV, STDVAR, QUANTILE, TOPK, BOTTOMK, LIMITK, LIMIT_RATIO, COUNT_VALUES -> false;
    };
  }

  /** Adds a series. For min and max it must have no histograms. */
  void add(Column column) {
    long before = table.count();
    double[] rows = table.reserve(column);
    for (int i = 0; i < column.size(); i++) {
      double value = column.value(i);
      if (Column.isAbsent(value)) {
        continue;
      }
      int row = table.row(column.step(i));
      switch (op) {
        case SUM, AVG -> addSum(rows, row, term(value), 0, 1);
        case MIN, MAX -> addExtreme(rows, row, value);
        default -> addCount(rows, row, 1);
      }
    }
    kept.hold(table.count() - before, 0);
    kept.work(column.size());
  }

  private static double term(double value) {
    if (HistogramTable.isHistogram(value)) {
      throw new PushDownDeclined("a sum has native histograms");
    }
    if (Math.abs(value) > TERM_MAX && Double.isFinite(value)) {
      throw new PushDownDeclined("a sum may overflow");
    }
    return value;
  }

  /** Adds what another shard's group has written. */
  void merge(PushCodec.Reader in, ColumnBuilder scratch) {
    Column column = ColumnCodec.read(in, grid, scratch);
    double[] compensations = width > COMPENSATION ? ColumnCodec.readBeside(in, grid, column) : NONE;
    double[] counts = width > COUNT ? ColumnCodec.readBeside(in, grid, column) : NONE;
    long before = table.count();
    double[] rows = table.reserve(column);
    for (int i = 0; i < column.size(); i++) {
      double value = column.value(i);
      int row = table.row(column.step(i));
      switch (op) {
        case SUM -> addSum(rows, row, value, compensations[i], 0);
        case AVG -> addSum(rows, row, value, compensations[i], counts[i]);
        case MIN, MAX -> {
          if (value == rows[row] && Double.compare(value, rows[row]) != 0) {
            throw new PushDownDeclined("the order of the series decides between 0 and -0");
          }
          addExtreme(rows, row, value);
        }
        default -> addCount(rows, row, value);
      }
    }
    kept.hold(table.count() - before, 0);
    kept.work((long) column.size() + grid.count() / STEPS_PER_WORK);
  }

  private void addSum(double[] rows, int row, double term, double compensation, double count) {
    double sum = Column.isAbsent(rows[row]) ? 0 : rows[row];
    rows[row] = sum + term;
    rows[row + COMPENSATION] =
        KahanSum.compensation(sum, term, rows[row], rows[row + COMPENSATION] + compensation);
    if (op == AggregateOp.AVG) {
      rows[row + COUNT] += count;
    }
  }

  private void addExtreme(double[] rows, int row, double value) {
    double extreme = rows[row]; // an absent one is a NaN, too
    if (Double.isNaN(extreme) || (op == AggregateOp.MAX ? value > extreme : value < extreme)) {
      rows[row] = value;
    }
  }

  private void addCount(double[] rows, int row, double count) {
    rows[row] = op == AggregateOp.GROUP || Column.isAbsent(rows[row]) ? count : rows[row] + count;
  }

  /** The group's column; nothing may be added after it. */
  Column result() {
    if (width == 1) {
      return table.column();
    }
    double[] rows = table.cells();
    return table.column(row -> {
      double count = op == AggregateOp.AVG ? rows[row + COUNT] : 1;
      return rows[row] / count + rows[row + COMPENSATION] / count;
    });
  }

  void write(PushCodec.Writer out) {
    kept.work((long) table.count() + grid.count() / STEPS_PER_WORK);
    double[] rows = table.cells();
    ColumnCodec.write(out, table.column(), grid, Column.absent());
    if (width > COMPENSATION) {
      ColumnCodec.write(out, table.column(row -> rows[row + COMPENSATION]), grid, 0);
    }
    if (width > COUNT) {
      ColumnCodec.write(out, table.column(row -> rows[row + COUNT]), grid, 0);
    }
  }
}
