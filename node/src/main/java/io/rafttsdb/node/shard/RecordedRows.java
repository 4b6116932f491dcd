package io.rafttsdb.node.shard;

import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.SampleBatch;

/** The rows of a transaction's samples, which have labels and nothing but floats and histograms. */
public final class RecordedRows {

  private RecordedRows() {}

  public static void copy(SampleBatch from, int row, SampleBatch.Builder to) {
    to.series(from.definition(row));
    for (int i = from.sampleStart(row); i < from.sampleEnd(row); i++) {
      NativeHistogram histogram = from.histogram(i);
      if (histogram == null) {
        to.sample(from.timestampMs(i), from.valueBits(i));
      } else {
        to.histogram(from.timestampMs(i), histogram);
      }
    }
  }
}
