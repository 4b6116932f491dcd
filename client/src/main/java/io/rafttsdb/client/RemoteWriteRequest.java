package io.rafttsdb.client;

import io.rafttsdb.wire.HistogramMessage;
import io.rafttsdb.wire.ProtoWriter;
import io.rafttsdb.wire.SeriesMessage;
import io.rafttsdb.wire.Snappy;
import io.rafttsdb.wire.WriteMessage;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.Nullable;

/**
 * The body of a Prometheus remote write request, protocol 1.0: message {@code
 * prometheus.WriteRequest} as one snappy block. Values travel as bits, so that stale markers and
 * the sign of a zero survive. Immutable: a retry sends the same bytes.
 */
public final class RemoteWriteRequest {

  /** Value of the header {@code Content-Type}. */
  public static final String CONTENT_TYPE = "application/x-protobuf";

  /** Value of the header {@code Content-Encoding}. */
  public static final String CONTENT_ENCODING = "snappy";

  /** Name of the header with the protocol version. */
  public static final String VERSION_HEADER = "X-Prometheus-Remote-Write-Version";

  /** Its value. */
  public static final String VERSION = "0.1.0";

  private final byte[] body;
  private final int sampleCount;

  private RemoteWriteRequest(byte[] body, int sampleCount) {
    this.body = body;
    this.sampleCount = sampleCount;
  }

  /** A request with samples of these series, in their order. */
  public static RemoteWriteRequest of(Collection<TimeSeries> series) {
    Builder builder = new Builder();
    int samples = 0;
    for (TimeSeries each : series) {
      builder.add(each);
      samples += each.samples().size();
    }
    return new RemoteWriteRequest(builder.toBody(), samples);
  }

  /** A request with the metadata of these metric families. */
  public static RemoteWriteRequest describing(Collection<MetricMetadata> families) {
    Builder builder = new Builder();
    families.forEach(builder::add);
    return new RemoteWriteRequest(builder.toBody(), 0);
  }

  /** The compressed body itself, not a copy: do not modify it. */
  public byte[] body() {
    return body;
  }

  /** How many samples it has. */
  public int sampleCount() {
    return sampleCount;
  }

  /**
   * Builds bodies. Consecutive samples of one series share its labels. For one thread; reuses its
   * buffers.
   */
  static final class Builder {

    private final Snappy snappy = new Snappy();
    private final WriteMessage message = new WriteMessage();
    private final ProtoWriter nested = new ProtoWriter();
    private @Nullable Series series;

    /** Starts a new series in the message, even if it has the same labels as the previous one. */
    void add(TimeSeries of) {
      endSeries();
      Series next = Series.of(of);
      begin(next);
      of.samples().forEach(sample -> add(next, sample));
    }

    void add(Series of, SeriesSample sample) {
      begin(of);
      if (sample instanceof HistogramSample histogram) {
        nested.clear();
        write(nested, histogram.timestampMs(), histogram.histogram());
        message.field(SeriesMessage.HISTOGRAM, nested.bytes(), 0, nested.length());
      } else if (sample instanceof Sample number) {
        message.sample(number.timestampMs(), number.valueBits());
      }
    }

    void add(Series of, Exemplar exemplar) {
      begin(of);
      message.beginExemplar();
      new TreeMap<>(exemplar.labels()).forEach(message::exemplarLabel);
      message.endExemplar(exemplar.timestampMs(), Double.doubleToRawLongBits(exemplar.value()));
    }

    void add(MetricMetadata metadata) {
      message.metadata(metadata.type().code(), metadata.family(), metadata.help(), metadata.unit());
    }

    private void begin(Series next) {
      if (!next.equals(series)) {
        endSeries();
        series = next;
        message.beginSeries();
        message.labels(next.encoded());
      }
    }

    private void endSeries() {
      if (series != null) {
        message.endSeries();
        series = null;
      }
    }

    /** Discards whatever a failed build left behind. */
    void clear() {
      message.clear();
      series = null;
    }

    /** All that was added since the last body, as one snappy block. */
    byte[] toBody() {
      endSeries();
      byte[] built = message.build();
      return snappy.compress(built, built.length);
    }

    private static void write(ProtoWriter out, long timestampMs, NativeHistogram histogram) {
      BucketLayout layout = histogram.layout();
      if (histogram instanceof NativeHistogram.Integers integers) {
        HistogramMessage.integers(
            out,
            integers.count(),
            integers.zeroCount(),
            deltas(integers.negative()),
            deltas(integers.positive()));
      } else if (histogram instanceof NativeHistogram.Floats floats) {
        HistogramMessage.floats(
            out,
            Double.doubleToRawLongBits(floats.count()),
            Double.doubleToRawLongBits(floats.zeroCount()),
            bits(DoubleStream.of(floats.negative())),
            bits(DoubleStream.of(floats.positive())));
      }
      HistogramMessage.common(
          out,
          histogram.sumBits(),
          layout.schema(),
          Double.doubleToRawLongBits(layout.zeroThreshold()));
      spans(out, HistogramMessage.NEGATIVE_SPAN, layout.negative());
      spans(out, HistogramMessage.POSITIVE_SPAN, layout.positive());
      out.varint(HistogramMessage.RESET_HINT, histogram.reset().code())
          .varint(HistogramMessage.TIMESTAMP, timestampMs);
      HistogramMessage.floats(
          out,
          HistogramMessage.CUSTOM_BOUNDS,
          bits(layout.customBounds().stream().mapToDouble(Double::doubleValue)));
    }

    private static void spans(ProtoWriter out, int tag, List<BucketLayout.Span> spans) {
      HistogramMessage.spans(
          out,
          tag,
          spans.stream().mapToInt(BucketLayout.Span::offset).toArray(),
          spans.stream().mapToInt(BucketLayout.Span::length).toArray());
    }

    private static long[] deltas(long[] counts) {
      long[] deltas = counts.clone();
      for (int i = counts.length - 1; i > 0; i--) {
        deltas[i] -= counts[i - 1];
      }
      return deltas;
    }

    private static long[] bits(DoubleStream values) {
      return values.mapToLong(Double::doubleToRawLongBits).toArray();
    }
  }
}
