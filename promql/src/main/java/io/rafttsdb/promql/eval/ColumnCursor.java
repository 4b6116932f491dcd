package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.function.Window.HeldHistograms;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleKind;

/** Reads a column as samples at the grid's times; removes histograms from it as they are read. */
final class ColumnCursor implements SampleCursor, HeldHistograms {

  private final Grid grid;
  private final Column column;
  private final HistogramTable histograms;
  private int cell = -1;

  ColumnCursor(Grid grid, Column column, HistogramTable histograms) {
    this.histograms = histograms;
    this.grid = grid;
    this.column = column;
  }

  @Override
  public boolean next() {
    do {
      cell = Math.min(cell + 1, column.size());
    } while (cell < column.size() && !column.has(cell));
    return cell < column.size();
  }

  @Override
  public boolean seek(long timestampMs) {
    long behind = timestampMs - grid.startMs();
    long first = behind <= 0 ? 0 : Math.ceilDiv(behind, grid.stepMs());
    int wanted = column.cellFrom((int) Math.min(first, grid.count()));
    if (wanted > cell) {
      cell = wanted - 1;
      return next();
    }
    return cell < column.size();
  }

  @Override
  public long timestampMs() {
    return grid.timeMs(column.step(cell));
  }

  @Override
  public SampleKind kind() {
    return HistogramTable.isHistogram(column.value(cell))
        ? SampleKind.FLOAT_HISTOGRAM
        : SampleKind.FLOAT;
  }

  @Override
  public Histogram held() {
    Histogram histogram = histograms.take(column.value(cell));
    column.set(cell, Column.absent());
    // The hint refers to the previous stored sample, which the steps may have skipped.
    return histogram.isGauge() ? histogram : histogram.with(CounterResetHint.UNKNOWN);
  }

  @Override
  public long valueBits() {
    return Double.doubleToRawLongBits(column.value(cell));
  }
}
