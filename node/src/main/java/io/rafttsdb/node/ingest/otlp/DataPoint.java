package io.rafttsdb.node.ingest.otlp;

import static io.rafttsdb.wire.WireType.FIXED64;
import static io.rafttsdb.wire.WireType.LENGTH_DELIMITED;
import static io.rafttsdb.wire.WireType.TYPE_BITS;
import static io.rafttsdb.wire.WireType.VARINT;

import io.rafttsdb.node.ingest.SampleSource;
import io.rafttsdb.protocol.otlp.Otlp;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.ProcessMark;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.WriteMessage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An OTLP data point of any kind; fields that its kind lacks stay empty. Reused for each point, by
 * one thread.
 */
final class DataPoint {

  private static final int NO_RECORDED_VALUE = 1;
  private static final long NANOS_PER_MS = 1_000_000;

  /** The protobuf tags that differ between the kinds of point; -1 if a kind lacks the field. */
  enum Form {
    NUMBER(
        Otlp.NumberDataPoint.ATTRIBUTES_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED,
        Otlp.NumberDataPoint.FLAGS_FIELD_NUMBER << TYPE_BITS | VARINT,
        Otlp.NumberDataPoint.EXEMPLARS_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED),
    HISTOGRAM(
        Otlp.HistogramDataPoint.ATTRIBUTES_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED,
        Otlp.HistogramDataPoint.FLAGS_FIELD_NUMBER << TYPE_BITS | VARINT,
        Otlp.HistogramDataPoint.EXEMPLARS_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED),
    EXPONENTIAL(
        Otlp.ExponentialHistogramDataPoint.ATTRIBUTES_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED,
        Otlp.ExponentialHistogramDataPoint.FLAGS_FIELD_NUMBER << TYPE_BITS | VARINT,
        Otlp.ExponentialHistogramDataPoint.EXEMPLARS_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED),
    SUMMARY(
        Otlp.SummaryDataPoint.ATTRIBUTES_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED,
        Otlp.SummaryDataPoint.FLAGS_FIELD_NUMBER << TYPE_BITS | VARINT,
        -1);

    private final int attribute;
    private final int flags;
    private final int exemplar;

    Form(int attribute, int flags, int exemplar) {
      this.attribute = attribute;
      this.flags = flags;
      this.exemplar = exemplar;
    }
  }

  // The times, the count and the sum have the same numbers in every kind of point that has them.
  private static final int START =
      Otlp.NumberDataPoint.START_TIME_UNIX_NANO_FIELD_NUMBER << TYPE_BITS | FIXED64;
  private static final int TIME =
      Otlp.NumberDataPoint.TIME_UNIX_NANO_FIELD_NUMBER << TYPE_BITS | FIXED64;
  private static final int NUMBER_DOUBLE =
      Otlp.NumberDataPoint.AS_DOUBLE_FIELD_NUMBER << TYPE_BITS | FIXED64;
  private static final int NUMBER_INT =
      Otlp.NumberDataPoint.AS_INT_FIELD_NUMBER << TYPE_BITS | FIXED64;
  private static final int COUNT =
      Otlp.HistogramDataPoint.COUNT_FIELD_NUMBER << TYPE_BITS | FIXED64;
  private static final int SUM = Otlp.HistogramDataPoint.SUM_FIELD_NUMBER << TYPE_BITS | FIXED64;
  private static final int BUCKET_COUNT =
      Otlp.HistogramDataPoint.BUCKET_COUNTS_FIELD_NUMBER << TYPE_BITS | FIXED64;
  private static final int BUCKET_COUNTS =
      Otlp.HistogramDataPoint.BUCKET_COUNTS_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int BOUND =
      Otlp.HistogramDataPoint.EXPLICIT_BOUNDS_FIELD_NUMBER << TYPE_BITS | FIXED64;
  private static final int BOUNDS =
      Otlp.HistogramDataPoint.EXPLICIT_BOUNDS_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int SCALE =
      Otlp.ExponentialHistogramDataPoint.SCALE_FIELD_NUMBER << TYPE_BITS | VARINT;
  private static final int ZERO_COUNT =
      Otlp.ExponentialHistogramDataPoint.ZERO_COUNT_FIELD_NUMBER << TYPE_BITS | FIXED64;
  private static final int ZERO_THRESHOLD =
      Otlp.ExponentialHistogramDataPoint.ZERO_THRESHOLD_FIELD_NUMBER << TYPE_BITS | FIXED64;
  private static final int POSITIVE =
      Otlp.ExponentialHistogramDataPoint.POSITIVE_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int NEGATIVE =
      Otlp.ExponentialHistogramDataPoint.NEGATIVE_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int QUANTILE =
      Otlp.SummaryDataPoint.QUANTILE_VALUES_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int QUANTILE_OF =
      Otlp.ValueAtQuantile.QUANTILE_FIELD_NUMBER << TYPE_BITS | FIXED64;
  private static final int QUANTILE_VALUE =
      Otlp.ValueAtQuantile.VALUE_FIELD_NUMBER << TYPE_BITS | FIXED64;
  private static final int BUCKETS_OFFSET = Otlp.Buckets.OFFSET_FIELD_NUMBER << TYPE_BITS | VARINT;
  private static final int BUCKETS_COUNT =
      Otlp.Buckets.BUCKET_COUNTS_FIELD_NUMBER << TYPE_BITS | VARINT;
  private static final int BUCKETS_COUNTS =
      Otlp.Buckets.BUCKET_COUNTS_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;

  // The numbers of fields that are noticed but not read, and which otlp.proto therefore lacks.
  static final int HISTOGRAM_MIN = 11;
  static final int HISTOGRAM_MAX = 12;
  static final int EXPONENTIAL_MIN = 12;
  static final int EXPONENTIAL_MAX = 13;

  /** Memory of an exemplar or a quantile, without attributes. */
  private static final int ITEM_BYTES = 192;

  record Quantile(long quantileBits, long valueBits) {}

  static final class Numbers {
    private static final int KEPT_MAX = 512;

    /** Memory per number: here, and in the buckets that are made of it. */
    private static final int NUMBER_BYTES = 3 * Long.BYTES;

    private final BudgetScope meter;
    private long[] values = new long[16];
    int count;

    private Numbers(BudgetScope meter) {
      this.meter = meter;
    }

    private void clear() {
      count = 0;
      if (values.length > KEPT_MAX) {
        values = new long[KEPT_MAX];
      }
    }

    void add(long value) {
      if (count == values.length) {
        meter.fill((long) NUMBER_BYTES * count);
        values = Arrays.copyOf(values, count * 2);
      }
      values[count++] = value;
    }

    long get(int i) {
      return values[i];
    }
  }

  static final class Buckets {
    int offset;
    final Numbers counts;

    private Buckets(BudgetScope meter) {
      this.counts = new Numbers(meter);
    }

    boolean isEmpty() {
      for (int i = 0; i < counts.count; i++) {
        if (counts.get(i) != 0) {
          return false;
        }
      }
      return true;
    }

    private void clear() {
      offset = 0;
      counts.clear();
    }
  }

  private final BudgetScope meter;
  private final Repeats<Attributes.Attribute> repeats;
  final Attributes attributes;
  final List<Exemplar> exemplars = new ArrayList<>();
  final List<Quantile> quantiles = new ArrayList<>();
  final Numbers bucketCounts;
  final Numbers boundBits; // upper bounds
  final Buckets positive;
  final Buckets negative;
  long timeNanos; // since the epoch, unsigned; 0 if absent
  long count; // unsigned
  boolean hasSum;
  boolean hasMinOrMax;
  int scale;
  long zeroCount;
  double zeroThreshold; // largest absolute value counted as zero; 0 if absent
  boolean isDelta;

  @Nullable SampleSource source;
  private long startNanos;
  private long mark;
  private long sentStartNanos;
  private long flags;
  private boolean hasValue;
  private long valueBits;
  private long sumBits;

  /** The meter holds the current point, and nothing else. */
  DataPoint(BudgetScope meter, Repeats<Attributes.Attribute> repeats) {
    this.repeats = repeats;
    this.meter = meter;
    this.attributes = new Attributes(meter, repeats);
    this.bucketCounts = new Numbers(meter);
    this.boundBits = new Numbers(meter);
    this.positive = new Buckets(meter);
    this.negative = new Buckets(meter);
  }

  void read(Form form, ProtoReader field) throws MalformedMessage {
    clear();
    mark = ProcessMark.NONE;
    meter.shrinkTo(0);
    meter.workOnBytes(ITEM_BYTES);
    ProtoReader cursor = field.message();
    while (cursor.hasMore()) {
      int tag = cursor.tag();
      if (tag == form.attribute) {
        attributes.add(cursor);
      } else if (tag == form.flags) {
        flags = cursor.varint();
      } else if (tag == form.exemplar) {
        meter.fill(ITEM_BYTES);
        exemplars.add(Exemplar.read(cursor, meter, repeats));
      } else if (tag == START) {
        startNanos = cursor.fixed64();
        sentStartNanos = startNanos;
      } else if (tag == TIME) {
        timeNanos = cursor.fixed64();
      } else if (form != Form.NUMBER && tag == COUNT) {
        count = cursor.fixed64();
      } else if (form != Form.NUMBER && tag == SUM) {
        hasSum = true;
        sumBits = cursor.fixed64();
      } else {
        switch (form) {
          case NUMBER -> number(tag, cursor);
          case HISTOGRAM -> histogram(tag, cursor);
          case EXPONENTIAL -> exponential(tag, cursor);
          case SUMMARY -> summary(tag, cursor);
        }
      }
    }
  }

  private void clear() {
    attributes.clear();
    exemplars.clear();
    quantiles.clear();
    bucketCounts.clear();
    boundBits.clear();
    positive.clear();
    negative.clear();
    isDelta = false;
    startNanos = 0;
    sentStartNanos = 0;
    timeNanos = 0;
    flags = 0;
    hasValue = false;
    valueBits = 0;
    count = 0;
    hasSum = false;
    hasMinOrMax = false;
    sumBits = 0;
    scale = 0;
    zeroCount = 0;
    zeroThreshold = 0;
  }

  private void number(int tag, ProtoReader cursor) throws MalformedMessage {
    hasValue |= tag == NUMBER_DOUBLE || tag == NUMBER_INT;
    switch (tag) {
      case NUMBER_DOUBLE -> valueBits = cursor.fixed64();
      case NUMBER_INT -> valueBits = Double.doubleToRawLongBits((double) cursor.fixed64());
      default -> cursor.skip(tag);
    }
  }

  private void histogram(int tag, ProtoReader cursor) throws MalformedMessage {
    hasMinOrMax |= isDouble(tag, HISTOGRAM_MIN) || isDouble(tag, HISTOGRAM_MAX);
    switch (tag) {
      case BUCKET_COUNT -> bucketCounts.add(cursor.fixed64());
      case BUCKET_COUNTS -> fixed64s(bucketCounts, cursor);
      case BOUND -> boundBits.add(cursor.fixed64());
      case BOUNDS -> fixed64s(boundBits, cursor);
      default -> cursor.skip(tag);
    }
  }

  private static boolean isDouble(int tag, int field) {
    return tag == (field << TYPE_BITS | FIXED64);
  }

  private static void fixed64s(Numbers numbers, ProtoReader cursor) throws MalformedMessage {
    ProtoReader packed = cursor.message();
    while (packed.hasMore()) {
      numbers.add(packed.fixed64());
    }
  }

  private void exponential(int tag, ProtoReader cursor) throws MalformedMessage {
    hasMinOrMax |= isDouble(tag, EXPONENTIAL_MIN) || isDouble(tag, EXPONENTIAL_MAX);
    switch (tag) {
      case SCALE -> scale = cursor.sint32();
      case ZERO_COUNT -> zeroCount = cursor.fixed64();
      case ZERO_THRESHOLD -> zeroThreshold = Double.longBitsToDouble(cursor.fixed64());
      case POSITIVE -> buckets(positive, cursor);
      case NEGATIVE -> buckets(negative, cursor);
      default -> cursor.skip(tag);
    }
  }

  private static void buckets(Buckets buckets, ProtoReader outer) throws MalformedMessage {
    ProtoReader cursor = outer.message();
    while (cursor.hasMore()) {
      int tag = cursor.tag();
      switch (tag) {
        case BUCKETS_OFFSET -> buckets.offset = cursor.sint32();
        case BUCKETS_COUNT -> buckets.counts.add(cursor.varint());
        case BUCKETS_COUNTS -> {
          ProtoReader packed = cursor.message();
          while (packed.hasMore()) {
            buckets.counts.add(packed.varint());
          }
        }
        default -> cursor.skip(tag);
      }
    }
  }

  private void summary(int tag, ProtoReader outer) throws MalformedMessage {
    if (tag != QUANTILE) {
      outer.skip(tag);
      return;
    }
    ProtoReader cursor = outer.message();
    long quantileBits = 0;
    long bits = 0;
    while (cursor.hasMore()) {
      int field = cursor.tag();
      switch (field) {
        case QUANTILE_OF -> quantileBits = cursor.fixed64();
        case QUANTILE_VALUE -> bits = cursor.fixed64();
        default -> cursor.skip(field);
      }
    }
    meter.fill(ITEM_BYTES);
    quantiles.add(new Quantile(quantileBits, bits));
  }

  long timestampMs() {
    return timeNanos / NANOS_PER_MS;
  }

  /** The start time; 0 if absent. */
  long startMs() {
    return startNanos / NANOS_PER_MS;
  }

  /** Notes the start time as the mark of the point's process, before it may be dropped. */
  void markProcess(boolean wasZero, boolean mayFork) {
    mark = ProcessMark.NONE;
    if (startMs() > 0) {
      long plain = ProcessMark.of(startMs(), wasZero);
      mark = mayFork ? ProcessMark.forking(plain) : plain;
    }
  }

  long mark() {
    return mark;
  }

  /** The start time, also if it has been dropped. */
  long sentStartMs() {
    return sentStartNanos / NANOS_PER_MS;
  }

  /** Turns the point into one that ends each of its series. */
  void makeStale() {
    flags |= NO_RECORDED_VALUE;
    source = null;
    startNanos = 0;
    mark = ProcessMark.NONE;
    zeroCount = 0;
    exemplars.clear();
    positive.clear();
    negative.clear();
  }

  void dropStart() {
    startNanos = 0;
  }

  /** Whether the point has a number or is a stale marker. */
  boolean hasValue() {
    return hasValue || isStale();
  }

  boolean isStale() {
    return (flags & NO_RECORDED_VALUE) != 0;
  }

  /** The bits of the value, or the stale marker if the series has ended. */
  long bits(double value) {
    return isStale() ? Samples.STALE : Double.doubleToRawLongBits(value);
  }

  long valueBits() {
    return isStale() ? Samples.STALE : valueBits;
  }

  long sumBits() {
    return isStale() ? Samples.STALE : sumBits;
  }

  static double unsigned(long number) {
    double half = (double) (number >>> 1);
    return number >= 0 ? (double) number : half * 2 + (number & 1);
  }

  /** An exemplar of a data point. One without a value is ignored. */
  record Exemplar(
      List<Attributes.Attribute> labels,
      long timestampMs,
      double value,
      boolean hasValue,
      boolean isUtf8) {

    /** Limit on the characters of all labels. If it is exceeded, the attributes are dropped. */
    private static final int CHARACTERS_MAX = 128;

    private static final int TIME =
        Otlp.Exemplar.TIME_UNIX_NANO_FIELD_NUMBER << TYPE_BITS | FIXED64;
    private static final int DOUBLE = Otlp.Exemplar.AS_DOUBLE_FIELD_NUMBER << TYPE_BITS | FIXED64;
    private static final int SPAN =
        Otlp.Exemplar.SPAN_ID_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
    private static final int TRACE =
        Otlp.Exemplar.TRACE_ID_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
    private static final int INT = Otlp.Exemplar.AS_INT_FIELD_NUMBER << TYPE_BITS | FIXED64;
    private static final int ATTRIBUTE =
        Otlp.Exemplar.FILTERED_ATTRIBUTES_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;

    static Exemplar read(
        ProtoReader field, BudgetScope meter, Repeats<Attributes.Attribute> repeats)
        throws MalformedMessage {
      ProtoReader cursor = field.message();
      Attributes attributes = new Attributes(meter, repeats);
      String trace = "";
      String span = "";
      long timeNanos = 0;
      double value = 0;
      boolean hasValue = false;
      while (cursor.hasMore()) {
        int tag = cursor.tag();
        switch (tag) {
          case ATTRIBUTE -> attributes.add(cursor);
          case TIME -> timeNanos = cursor.fixed64();
          case DOUBLE, INT -> {
            long bits = cursor.fixed64();
            value = tag == INT ? (double) bits : Double.longBitsToDouble(bits);
            hasValue = true;
          }
          case SPAN -> span = id(cursor, meter);
          case TRACE -> trace = id(cursor, meter);
          default -> cursor.skip(tag);
        }
      }
      return new Exemplar(
          labels(trace, span, attributes),
          timeNanos / NANOS_PER_MS,
          value,
          hasValue,
          attributes.isUtf8());
    }

    /** The id in hexadecimal; empty if it is all zeros. */
    private static String id(ProtoReader cursor, BudgetScope meter) throws MalformedMessage {
      Attributes.chargeText(cursor, meter);
      byte[] id = cursor.blob();
      boolean isEmpty = true;
      for (byte b : id) {
        isEmpty &= b == 0;
      }
      return isEmpty ? "" : HexFormat.of().formatHex(id);
    }

    private static List<Attributes.Attribute> labels(
        String trace, String span, Attributes attributes) {
      List<Attributes.Attribute> labels = new ArrayList<>();
      if (!trace.isEmpty()) {
        labels.add(new Attributes.Attribute("trace_id", trace));
      }
      if (!span.isEmpty()) {
        labels.add(new Attributes.Attribute("span_id", span));
      }
      if (characters(labels) + characters(attributes.all()) <= CHARACTERS_MAX) {
        labels.addAll(attributes.all());
      }
      return labels;
    }

    private static int characters(List<Attributes.Attribute> labels) {
      return labels.stream()
          .mapToInt(l ->
              l.key().codePointCount(0, l.key().length())
                  + l.text().codePointCount(0, l.text().length()))
          .sum();
    }

    void writeTo(WriteMessage out) {
      out.beginExemplar();
      for (Attributes.Attribute label : labels) {
        out.exemplarLabel(label.key(), label.text());
      }
      out.endExemplar(timestampMs, Double.doubleToRawLongBits(value));
    }
  }
}
