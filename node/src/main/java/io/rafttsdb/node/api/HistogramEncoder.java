package io.rafttsdb.node.api;

import io.rafttsdb.storage.model.BucketLayout;
import io.rafttsdb.storage.model.BucketLayout.BucketSpans;
import io.rafttsdb.storage.model.FloatHistogram;
import io.rafttsdb.storage.model.IntegerHistogram;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.wire.HistogramMessage;
import io.rafttsdb.wire.ProtoWriter;

/** Encodes the message {@code prometheus.Histogram} of remote read and remote write. */
public final class HistogramEncoder {

  private HistogramEncoder() {}

  public static void write(ProtoWriter out, long timestampMs, NativeHistogram histogram) {
    switch (histogram) {
      case IntegerHistogram integers ->
          HistogramMessage.integers(
              out,
              integers.count(),
              integers.zeroCount(),
              integers.negativeDeltas(),
              integers.positiveDeltas());
      case FloatHistogram floats ->
          HistogramMessage.floats(
              out,
              floats.countBits(),
              floats.zeroCountBits(),
              floats.negativeBits(),
              floats.positiveBits());
    }
    BucketLayout layout = histogram.layout();
    HistogramMessage.common(out, histogram.sumBits(), layout.schema(), layout.zeroThresholdBits());
    spans(out, HistogramMessage.NEGATIVE_SPAN, layout.negative());
    spans(out, HistogramMessage.POSITIVE_SPAN, layout.positive());
    out.varint(HistogramMessage.RESET_HINT, histogram.hint().code())
        .varint(HistogramMessage.TIMESTAMP, timestampMs);
    HistogramMessage.floats(out, HistogramMessage.CUSTOM_BOUNDS, layout.customBounds());
  }

  private static void spans(ProtoWriter out, int tag, BucketSpans spans) {
    HistogramMessage.spans(out, tag, spans.offsets(), spans.lengths());
  }
}
