package io.rafttsdb.client;

import io.rafttsdb.client.BucketLayout.Span;
import io.rafttsdb.client.ChunkSamples.ChunkBits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Walks a chunk of native histograms, whose samples share a layout. For one thread. */
final class HistogramChunk implements ChunkSamples {

  /** In the upper two bits of the third byte. */
  private static final int GAUGE = 0b11;

  private static final int THRESHOLD_ZERO = 0;
  private static final int THRESHOLD_RAW = 255;
  private static final int THRESHOLD_EXPONENT_BIAS = 244;
  private static final double THOUSAND = 1000;

  private final ChunkBits in;
  private final HistogramFields fields;
  private final int count;
  private final boolean isGauge;
  private BucketLayout layout = BucketLayout.EMPTY;
  private int read;
  private long timestampMs;
  private long distanceMs;

  private HistogramChunk(ChunkBits in, HistogramFields fields) throws IOException {
    this.in = in;
    this.fields = fields;
    this.count = (int) in.take(Short.SIZE);
    this.isGauge = in.take(Byte.SIZE) >>> 6 == GAUGE;
  }

  static HistogramChunk ofIntegers(ChunkBits in) throws IOException {
    return new HistogramChunk(in, new IntegerFields());
  }

  static HistogramChunk ofFloats(ChunkBits in) throws IOException {
    return new HistogramChunk(in, new FloatFields());
  }

  @Override
  public boolean next() throws IOException {
    if (read == count) {
      return false;
    }
    if (read == 0) {
      layout = readLayout();
      timestampMs = in.takeVarbitInt();
      fields.readFirst(
          in, BucketLayout.count(layout.positive()), BucketLayout.count(layout.negative()));
    } else {
      distanceMs += in.takeVarbitInt();
      timestampMs += distanceMs;
      fields.readNext(in);
    }
    read++;
    return true;
  }

  @Override
  public long timestampMs() {
    return timestampMs;
  }

  /** The current histogram, as a new object. */
  NativeHistogram histogram() {
    CounterReset follows = read == 1 ? CounterReset.UNKNOWN : CounterReset.NOT_RESET;
    return fields.toHistogram(layout, isGauge ? CounterReset.GAUGE : follows);
  }

  private BucketLayout readLayout() throws IOException {
    int code = (int) in.take(Byte.SIZE);
    double threshold =
        switch (code) {
          case THRESHOLD_ZERO -> 0;
          case THRESHOLD_RAW -> Double.longBitsToDouble(in.take(Long.SIZE));
          default -> Math.scalb(1.0, code - THRESHOLD_EXPONENT_BIAS);
        };
    int schema = (int) in.takeVarbitInt();
    List<Span> positive = readSpans();
    List<Span> negative = readSpans();
    List<Double> bounds = new ArrayList<>();
    if (schema == BucketLayout.CUSTOM_BOUNDS) {
      for (long left = length(in.takeVarbitUint()); left > 0; left--) {
        long thousandths = in.takeVarbitUint();
        bounds.add(
            thousandths == 0
                ? Double.longBitsToDouble(in.take(Long.SIZE))
                : (thousandths - 1) / THOUSAND);
      }
    }
    try {
      return new BucketLayout(schema, threshold, positive, negative, bounds);
    } catch (IllegalArgumentException e) {
      throw new IOException("corrupt chunk: " + e.getMessage(), e);
    }
  }

  private List<Span> readSpans() throws IOException {
    List<Span> spans = new ArrayList<>();
    long buckets = 0;
    for (long left = length(in.takeVarbitUint()); left > 0; left--) {
      long length = length(in.takeVarbitUint());
      buckets = length(buckets + length);
      spans.add(new Span((int) in.takeVarbitInt(), (int) length));
    }
    return spans;
  }

  /** Checks a count of items that each take at least one of the remaining bits. */
  private long length(long stated) throws IOException {
    if (stated < 0 || stated > in.remaining()) {
      throw new IOException(
          "corrupt chunk: "
              + Long.toUnsignedString(stated)
              + " buckets in "
              + in.remaining()
              + " bits");
    }
    return stated;
  }

  /** Decoder state: the current histogram's numbers and their last deltas. For one thread. */
  private sealed interface HistogramFields {

    /** Reads the first histogram, given its number of buckets on each side. */
    void readFirst(ChunkBits in, int positives, int negatives) throws IOException;

    void readNext(ChunkBits in) throws IOException;

    NativeHistogram toHistogram(BucketLayout layout, CounterReset reset);
  }

  /** Integer histograms: every field but the sum is stored as a delta of deltas. */
  private static final class IntegerFields implements HistogramFields {

    private static final int COUNT = 0;
    private static final int ZERO_COUNT = 1;

    /** Index of the first bucket. Each bucket is stored as a delta from the previous bucket. */
    private static final int BUCKETS = 2;

    private final ChunkBits.XorValue sum = new ChunkBits.XorValue();
    private long[] numbers = {};
    private long[] changes = {};
    private int negativesFrom;

    @Override
    public void readFirst(ChunkBits in, int positives, int negatives) throws IOException {
      negativesFrom = BUCKETS + positives;
      numbers = new long[negativesFrom + negatives];
      changes = new long[numbers.length];
      numbers[COUNT] = in.takeVarbitUint();
      numbers[ZERO_COUNT] = in.takeVarbitUint();
      sum.readFirst(in);
      for (int i = BUCKETS; i < numbers.length; i++) {
        numbers[i] = in.takeVarbitInt();
      }
    }

    @Override
    public void readNext(ChunkBits in) throws IOException {
      change(in, COUNT);
      change(in, ZERO_COUNT);
      sum.readNext(in);
      if (sum.bits() != Sample.STALE_BITS) { // a stale marker has no buckets
        for (int i = BUCKETS; i < numbers.length; i++) {
          change(in, i);
        }
      }
    }

    private void change(ChunkBits in, int i) throws IOException {
      changes[i] += in.takeVarbitInt();
      numbers[i] += changes[i];
    }

    @Override
    public NativeHistogram toHistogram(BucketLayout layout, CounterReset reset) {
      return sum.bits() == Sample.STALE_BITS
          ? NativeHistogram.Integers.stale(reset)
          : new NativeHistogram.Integers(
              layout,
              reset,
              numbers[COUNT],
              numbers[ZERO_COUNT],
              sum.bits(),
              counts(BUCKETS, negativesFrom),
              counts(negativesFrom, numbers.length));
    }

    private long[] counts(int from, int to) {
      long[] counts = new long[to - from];
      long count = 0;
      for (int i = from; i < to; i++) {
        count += numbers[i];
        counts[i - from] = count;
      }
      return counts;
    }
  }

  /** Float histograms: every field is XOR-encoded like a float sample. */
  private static final class FloatFields implements HistogramFields {

    private static final int COUNT = 0;
    private static final int ZERO_COUNT = 1;
    private static final int SUM = 2;
    private static final int BUCKETS = 3;

    private ChunkBits.XorValue[] numbers = {};
    private int negativesFrom;

    @Override
    public void readFirst(ChunkBits in, int positives, int negatives) throws IOException {
      negativesFrom = BUCKETS + positives;
      numbers = new ChunkBits.XorValue[negativesFrom + negatives];
      for (int i = 0; i < numbers.length; i++) {
        numbers[i] = new ChunkBits.XorValue();
        numbers[i].readFirst(in);
      }
    }

    @Override
    public void readNext(ChunkBits in) throws IOException {
      for (int i = 0; i < BUCKETS; i++) {
        numbers[i].readNext(in);
      }
      if (numbers[SUM].bits() != Sample.STALE_BITS) { // a stale marker has no buckets
        for (int i = BUCKETS; i < numbers.length; i++) {
          numbers[i].readNext(in);
        }
      }
    }

    @Override
    public NativeHistogram toHistogram(BucketLayout layout, CounterReset reset) {
      long sumBits = numbers[SUM].bits();
      return sumBits == Sample.STALE_BITS
          ? NativeHistogram.Floats.stale(reset)
          : new NativeHistogram.Floats(
              layout,
              reset,
              value(COUNT),
              value(ZERO_COUNT),
              sumBits,
              values(BUCKETS, negativesFrom),
              values(negativesFrom, numbers.length));
    }

    private double value(int i) {
      return Double.longBitsToDouble(numbers[i].bits());
    }

    private double[] values(int from, int to) {
      double[] values = new double[to - from];
      for (int i = from; i < to; i++) {
        values[i - from] = value(i);
      }
      return values;
    }
  }
}
