package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.promql.value.SparseCounts;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import java.util.Arrays;

/** Encodes a column with its native histograms; docs/format/shard-read.md has the layout. */
final class PushValues {
  private PushValues() {}

  /** Consumes the column. */
  static void write(Column column, Grid grid, HistogramTable histograms, PushCodec.Writer out) {
    double[] floats = column.cells().clone();
    int count = 0;
    for (int i = 0; i < floats.length; i++) {
      if (HistogramTable.isHistogram(floats[i])) {
        floats[i] = 0;
        count++;
      }
    }
    ColumnCodec.write(out, column.with(floats), grid, Column.absent());
    out.number(count);
    for (int i = 0; count > 0 && i < floats.length; i++) {
      if (HistogramTable.isHistogram(column.value(i))) {
        writeHistogram(histograms.take(column.value(i)), out.number(column.step(i)));
      }
    }
  }

  static Column read(
      PushCodec.Reader in, Grid grid, HistogramTable histograms, ColumnBuilder builder) {
    Column column = ColumnCodec.read(in, grid, builder);
    for (int left = in.count(); left > 0; left--) {
      int step = in.count();
      in.require(column.at(step) == 0);
      column.set(column.cellFrom(step), histograms.add(readHistogram(in)));
    }
    return column;
  }

  private static void writeHistogram(Histogram histogram, PushCodec.Writer out) {
    out.signed(histogram.schema()).number(histogram.hint().code());
    out.value(histogram.zeroThreshold()).value(histogram.zeroCount());
    out.value(histogram.count()).value(histogram.sum());
    writeBuckets(histogram.positive(), out);
    writeBuckets(histogram.negative(), out);
    out.number(histogram.customBounds().length);
    Arrays.stream(histogram.customBounds()).forEach(out::value);
  }

  private static Histogram readHistogram(PushCodec.Reader in) {
    return new Histogram(
        in.signed(),
        CounterResetHint.of(in.count()),
        in.value(),
        in.value(),
        in.value(),
        in.value(),
        readBuckets(in),
        readBuckets(in),
        readBounds(in));
  }

  private static void writeBuckets(SparseCounts buckets, PushCodec.Writer out) {
    out.number(buckets.size());
    for (int i = 0; i < buckets.size(); i++) {
      out.signed(buckets.index(i) - (i == 0 ? 0 : buckets.index(i - 1))).value(buckets.count(i));
    }
  }

  private static SparseCounts readBuckets(PushCodec.Reader in) {
    int[] indexes = new int[in.length()];
    double[] counts = new double[indexes.length];
    for (int i = 0; i < indexes.length; i++) {
      indexes[i] = in.signed() + (i == 0 ? 0 : indexes[i - 1]);
      counts[i] = in.value();
    }
    return SparseCounts.of(indexes, counts);
  }

  private static double[] readBounds(PushCodec.Reader in) {
    double[] bounds = new double[in.length()];
    Arrays.setAll(bounds, _ -> in.value());
    return bounds;
  }
}
