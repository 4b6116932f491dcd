package io.rafttsdb.node.query;

import io.rafttsdb.storage.model.BucketLayout;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram;
import org.jspecify.annotations.Nullable;

/**
 * The newest sample of a series.
 *
 * @param metric the name as it is stored, which the samples of a metric share
 * @param hasPlainNames whether neither that nor the name of a label needs quotes or escaping
 * @param bits of the float, or of the histogram's sum
 */
record FederatedSample(
    Labels labels,
    String metric,
    boolean hasPlainNames,
    long timestampMs,
    long bits,
    @Nullable NativeHistogram histogram) {

  /** This record, and its slots in the list of all and in its family. */
  private static final int OWN_BYTES = 48 + 2 * BudgetScope.SLOT_BYTES;

  /** A histogram and its layout, with empty arrays. */
  private static final int HISTOGRAM_BYTES = 256;

  /** The same sample in a series whose names need no escaping. */
  FederatedSample renamed(Labels plain) {
    return new FederatedSample(plain, plain.metricName(), true, timestampMs, bits, histogram);
  }

  long bytes() {
    long bytes = OWN_BYTES + BudgetScope.bytesOf(labels);
    if (histogram == null) {
      return bytes;
    }
    BucketLayout layout = histogram.layout();
    long numbers = layout.customBounds().length;
    numbers += layout.positive().bucketCount() + layout.positive().spanCount();
    numbers += layout.negative().bucketCount() + layout.negative().spanCount();
    return bytes + HISTOGRAM_BYTES + Long.BYTES * numbers;
  }
}
