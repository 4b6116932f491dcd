package io.rafttsdb.node.ingest.otlp;

import io.rafttsdb.node.ingest.MessageSink;
import io.rafttsdb.node.ingest.Refusals;
import io.rafttsdb.node.ingest.otlp.DataPoint.Exemplar;
import io.rafttsdb.node.ingest.otlp.Metric.Part;
import io.rafttsdb.promql.ast.NumberText;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import io.rafttsdb.storage.model.ProcessMark;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.wire.HistogramMessage;
import io.rafttsdb.wire.ProtoWriter;
import io.rafttsdb.wire.SeriesMessage;
import io.rafttsdb.wire.WriteMessage;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Converts data points to Prometheus series. One instance per request. */
final class SeriesWriter {

  /** Range of native histogram schemas in Prometheus. */
  private static final int SCHEMA_MIN = -4;

  private static final int SCHEMA_MAX = 8;

  /** Prometheus's default, for points that have no threshold. */
  private static final double ZERO_THRESHOLD = 1e-128;

  /** Keeps offset plus bucket position from overflowing. */
  private static final int OFFSET_MAX = 1 << 30;

  private static final int SCALE_DOWN_MAX = 31;
  private static final int HISTOGRAM_BYTES_MAX = 1 << 20;

  private static final int DESCRIBED_BYTES_MAX = 512 << 10;

  private static final byte[] NO_BOUND = PointLabels.encode(PointLabels.BOUND, "+Inf");

  /** The value is the first field of a sample, after a tag of one byte. */
  private static final int VALUE_AT = 1;

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private final MessageSink sink;
  private final Refusals refusals;
  private final WriteMessage out;
  private final ProtoWriter histogram;
  private final ProtoWriter sample = new ProtoWriter();
  private final NumberLabels boundLabels;
  private final NumberLabels quantileLabels;

  /** The metrics whose metadata the current message has, by their names. */
  private final Map<String, Metric> described = new HashMap<>();

  /** Holds {@link #described}. */
  private final BudgetScope meter;

  private long sampleCount;

  SeriesWriter(MessageSink sink, Refusals refusals, RequestBudget budget) {
    this.out = sink.builder(budget);
    this.histogram = new ProtoWriter(HISTOGRAM_BYTES_MAX, BudgetScope.growthOf(budget));
    this.boundLabels = new NumberLabels(PointLabels.BOUND, budget);
    this.quantileLabels = new NumberLabels(PointLabels.QUANTILE, budget);
    this.meter = new BudgetScope(budget);
    this.sink = sink;
    this.refusals = refusals;
  }

  /** Leaves it out if it is the last that the current message says of that name. */
  void metadata(Metric metric) throws MessageSink.Stopped, InterruptedException {
    takeFull(); // metrics need not have points
    if (metric.equals(described.get(metric.name))) {
      return;
    }
    out.metadata(
        metric.kind.type().number(), metric.name, metric.sent.description(), metric.sent.unit());
    if (meter.usedBytes() > DESCRIBED_BYTES_MAX) {
      forgetMetadata();
    }
    meter.fill(metric.bytes());
    described.put(metric.name, metric);
  }

  private void forgetMetadata() {
    described.clear();
    meter.shrinkTo(0);
  }

  void point(Metric metric, PointLabels labels, DataPoint point)
      throws MessageSink.Stopped, InterruptedException {
    switch (metric.kind) {
      case GAUGE, COUNTER, UP_DOWN_COUNTER -> number(metric, labels, point);
      case HISTOGRAM -> histogram(metric, labels, point);
      case EXPONENTIAL_HISTOGRAM -> exponential(metric, labels, point);
      case SUMMARY -> summary(metric, labels, point);
    }
    takeFull();
  }

  private void takeFull() throws MessageSink.Stopped, InterruptedException {
    sink.takeFull(out);
    if (out.length() == 0) {
      forgetMetadata();
    }
  }

  void end() throws MessageSink.Stopped, InterruptedException {
    sink.takeRest(out);
    forgetMetadata();
  }

  private void number(Metric metric, PointLabels labels, DataPoint point) {
    if (!point.hasValue()) {
      refusals.addOne(
          "expected a point with a value, found one without in \""
              + Refusals.excerpt(metric.name)
              + "\"");
      return;
    }
    prepareSamples(point, metric.kind == MetricName.Kind.COUNTER);
    labels.begin(out, metric.nameLabel(Part.PLAIN));
    sample(point.valueBits());
    exemplars(point.exemplars);
    out.endSeries();
  }

  /** Encodes all of the point's next samples but their values. */
  private void prepareSamples(DataPoint point, boolean areOfCounters) {
    beginSamples(point.timestampMs());
    if (areOfCounters && point.startMs() != 0) {
      sample.varint(SeriesMessage.SAMPLE_START, point.startMs());
    }
    addOrigin(point, areOfCounters ? point.mark() : ProcessMark.NONE, sample);
  }

  private void beginSamples(long timestampMs) {
    sample.clear();
    sample
        .fixed64(SeriesMessage.SAMPLE_VALUE, 0)
        .varint(SeriesMessage.SAMPLE_TIMESTAMP, timestampMs);
  }

  private void sample(long valueBits) {
    sampleCount++;
    LONG.set(sample.bytes(), VALUE_AT, valueBits);
    out.field(SeriesMessage.SAMPLE, sample.bytes(), 0, sample.length());
  }

  private void endSeriesWith(long valueBits) {
    sample(valueBits);
    out.endSeries();
  }

  /** Adds the fields that only nodes know. */
  private static void addOrigin(DataPoint point, long mark, ProtoWriter sample) {
    if (mark != ProcessMark.NONE) {
      sample.varint(MessageSink.PROCESS_MARK, mark);
    }
    if (point.source != null) {
      point.source.writeTo(sample);
    }
  }

  private void exemplars(List<Exemplar> exemplars) {
    for (Exemplar exemplar : exemplars) {
      if (exemplar.hasValue()) {
        exemplar.writeTo(out);
      }
    }
  }

  /** Groups exemplars by bucket index. Values above all bounds get the index {@code bounds}. */
  private static Map<Integer, List<Exemplar>> byBucket(DataPoint point, int bounds) {
    if (point.exemplars.isEmpty()) {
      return Map.of();
    }
    Map<Integer, List<Exemplar>> buckets = new HashMap<>();
    for (Exemplar exemplar : point.exemplars) {
      if (!Double.isNaN(exemplar.value())) {
        int bucket = bucket(exemplar.value(), point.boundBits, bounds);
        buckets.computeIfAbsent(bucket, _ -> new ArrayList<>()).add(exemplar);
      }
    }
    return Map.copyOf(buckets);
  }

  /** The first bucket whose upper bound is at least the value. */
  private static int bucket(double value, DataPoint.Numbers boundBits, int bounds) {
    int low = 0;
    int high = bounds;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (value <= Double.longBitsToDouble(boundBits.get(middle))) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  private void histogram(Metric metric, PointLabels labels, DataPoint point) {
    prepareSamples(point, true);
    if (point.hasSum) {
      labels.begin(out, metric.nameLabel(Part.SUM));
      endSeriesWith(point.sumBits());
    }
    long count = point.bits(DataPoint.unsigned(point.count));
    labels.begin(out, metric.nameLabel(Part.COUNT));
    endSeriesWith(count);
    byte[] bucket = metric.nameLabel(Part.BUCKET);
    long cumulative = 0;
    int bounds = finiteBounds(point);
    Map<Integer, List<Exemplar>> exemplars = byBucket(point, bounds);
    for (int i = 0; i <= bounds; i++) {
      boolean isLast = i == bounds;
      cumulative += isLast ? 0 : point.bucketCounts.get(i);
      labels.begin(out, bucket, isLast ? NO_BOUND : boundLabels.of(point.boundBits.get(i)));
      if (!exemplars.isEmpty()) {
        exemplars(exemplars.getOrDefault(i, List.of()));
      }
      endSeriesWith(isLast ? count : point.bits(DataPoint.unsigned(cumulative)));
    }
  }

  /** The number of buckets before the +Inf bucket. */
  private static int finiteBounds(DataPoint point) {
    int bounds = Math.min(point.boundBits.count, point.bucketCounts.count);
    while (bounds > 0
        && Double.longBitsToDouble(point.boundBits.get(bounds - 1)) == Double.POSITIVE_INFINITY) {
      bounds--;
    }
    return bounds;
  }

  private void summary(Metric metric, PointLabels labels, DataPoint point) {
    prepareSamples(point, true);
    labels.begin(out, metric.nameLabel(Part.SUM));
    endSeriesWith(point.sumBits());
    labels.begin(out, metric.nameLabel(Part.COUNT));
    endSeriesWith(point.bits(DataPoint.unsigned(point.count)));
    prepareSamples(point, false);
    for (DataPoint.Quantile quantile : point.quantiles) {
      labels.begin(out, metric.nameLabel(Part.PLAIN), quantileLabels.of(quantile.quantileBits()));
      endSeriesWith(point.isStale() ? Samples.STALE : quantile.valueBits());
    }
  }

  private void exponential(Metric metric, PointLabels labels, DataPoint point) {
    int scale = point.scale;
    int scaleDown = Math.max(0, scale - SCHEMA_MAX);
    int offset = Math.max(Math.abs(point.positive.offset), Math.abs(point.negative.offset));
    if (scale < SCHEMA_MIN || scaleDown > SCALE_DOWN_MAX || offset < 0 || offset > OFFSET_MAX) {
      refusals.addOne(
          "expected a histogram of scale -4 or more and buckets around 1, found scale "
              + scale
              + " and an offset of "
              + offset
              + " in \""
              + Refusals.excerpt(metric.name)
              + "\"");
      return;
    }
    // A sum takes the coarsest schema, and some SDKs send scale 0 until they have a bucket.
    boolean isFinest =
        point.positive.isEmpty() && point.negative.isEmpty() && !sink.mayHaveEarlierRelease();
    write(point, isFinest ? SCHEMA_MAX : scale - scaleDown, scaleDown);
    labels.begin(out, metric.nameLabel(Part.PLAIN));
    sampleCount++;
    out.field(SeriesMessage.HISTOGRAM, histogram.bytes(), 0, histogram.length());
    exemplars(point.exemplars);
    out.endSeries();
  }

  /** Encodes the point as a {@code prometheus.Histogram}. */
  private void write(DataPoint point, int schema, int scaleDown) {
    double threshold = point.zeroThreshold == 0 ? ZERO_THRESHOLD : point.zeroThreshold;
    histogram.clear();
    histogram
        .varint(HistogramMessage.COUNT_INT, point.isStale() ? 0 : point.count)
        .varint(HistogramMessage.ZERO_COUNT_INT, point.zeroCount);
    HistogramMessage.common(
        histogram, point.sumBits(), schema, Double.doubleToRawLongBits(threshold));
    new NativeBuckets(point.negative, scaleDown)
        .writeTo(histogram, HistogramMessage.NEGATIVE_SPAN, HistogramMessage.NEGATIVE_DELTAS);
    new NativeBuckets(point.positive, scaleDown)
        .writeTo(histogram, HistogramMessage.POSITIVE_SPAN, HistogramMessage.POSITIVE_DELTAS);
    histogram
        .varint(HistogramMessage.TIMESTAMP, point.timestampMs())
        .varint(HistogramMessage.START, point.startMs());
    addOrigin(point, point.mark(), histogram);
    if (point.isDelta) { // its counts go down without a reset
      histogram.varint(HistogramMessage.RESET_HINT, CounterResetHint.GAUGE.code());
    }
  }

  /** Whether this many samples may be written by {@link #derived}. */
  boolean takesDerived(long more) {
    return sink.takesDerived(sampleCount + more);
  }

  /** Writes a sample that was not sent, with labels encoded by {@link #written}. */
  void derived(byte[] labels, long timestampMs, double value)
      throws MessageSink.Stopped, InterruptedException {
    out.beginSeries();
    out.labels(labels);
    beginSamples(timestampMs);
    sample.varint(MessageSink.DERIVED, 1);
    endSeriesWith(Double.doubleToRawLongBits(value));
    takeFull();
  }

  byte[] written(Map<String, String> labels) {
    out.beginSeries();
    labels.forEach(out::label);
    return out.writtenLabels();
  }

  /** The encoded labels of the bounds or quantiles that a request has had. */
  private static final class NumberLabels {

    private static final int COUNT_MAX = 256;

    private static final int ENTRY_BYTES = 96;

    private final String name;
    private final BudgetScope meter;
    private final Map<Long, byte[]> byBits = new HashMap<>();

    NumberLabels(String name, RequestBudget budget) {
      this.name = name;
      this.meter = new BudgetScope(budget);
    }

    byte[] of(long bits) {
      byte[] label = byBits.get(bits);
      if (label == null) {
        if (byBits.size() == COUNT_MAX) {
          byBits.clear();
          meter.shrinkTo(0);
        }
        label = PointLabels.encode(name, NumberText.plain(Double.longBitsToDouble(bits)));
        meter.fill((long) ENTRY_BYTES + label.length);
        byBits.put(bits, label);
      }
      return label;
    }
  }

  /**
   * One side of a native histogram, built from OpenTelemetry's dense buckets. A run of more than
   * two empty buckets becomes a gap between spans. Bucket 0 is (1, base] in OpenTelemetry and
   * (1/base, 1] in Prometheus.
   */
  private static final class NativeBuckets {

    /** Longest run of empty buckets that is written out instead of starting a new span. */
    private static final int GAP_FILLED_MAX = 2;

    private final int[] offsets;
    private final int[] lengths;
    private final long[] deltas;
    private int spanCount;
    private int deltaCount;
    private int nextIndex;
    private long before;

    /** Merges each 2^scaleDown adjacent buckets into one. */
    NativeBuckets(DataPoint.Buckets buckets, int scaleDown) {
      int count = buckets.counts.count;
      int spansMax = Math.ceilDiv(count, 1 + GAP_FILLED_MAX);
      offsets = new int[spansMax];
      lengths = new int[spansMax];
      deltas = new long[count];
      int at = 0;
      while (at < count) {
        int index = ((buckets.offset + at) >> scaleDown) + 1;
        long merged = 0;
        for (; at < count && ((buckets.offset + at) >> scaleDown) + 1 == index; at++) {
          merged += buckets.counts.get(at);
        }
        if (merged != 0) {
          add(index, merged);
        }
      }
    }

    private void add(int index, long bucket) {
      int gap = index - nextIndex;
      if (spanCount == 0 || gap > GAP_FILLED_MAX) {
        offsets[spanCount++] = gap;
      } else {
        for (int i = 0; i < gap; i++) {
          append(0);
        }
      }
      append(bucket);
      nextIndex = index + 1;
    }

    private void append(long bucket) {
      lengths[spanCount - 1]++;
      deltas[deltaCount++] = bucket - before;
      before = bucket;
    }

    void writeTo(ProtoWriter out, int spanTag, int deltasTag) {
      HistogramMessage.spans(
          out, spanTag, Arrays.copyOf(offsets, spanCount), Arrays.copyOf(lengths, spanCount));
      HistogramMessage.deltas(out, deltasTag, Arrays.copyOf(deltas, deltaCount));
    }
  }
}
