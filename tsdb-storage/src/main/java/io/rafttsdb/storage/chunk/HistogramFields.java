package io.rafttsdb.storage.chunk;

import io.rafttsdb.storage.chunk.Continuation.CounterState;
import io.rafttsdb.storage.model.BucketLayout;
import io.rafttsdb.storage.model.FloatHistogram;
import io.rafttsdb.storage.model.IntegerHistogram;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.Samples;
import java.util.Arrays;
import java.util.Locale;

/**
 * The codec state of a histogram chunk: the newest histogram and its deltas, against which the next
 * is encoded. Writing and reading leave the same state, except for the counts after a stale marker,
 * which only stale markers can follow. Not thread-safe.
 */
sealed interface HistogramFields {

  static HistogramFields of(SampleKind kind, BucketLayout layout) {
    return switch (kind) {
      case HISTOGRAM -> new IntegerFields(layout);
      case FLOAT_HISTOGRAM -> new FloatFields(layout);
      case FLOAT ->
          throw new IllegalArgumentException("expected a histogram sample type, got " + kind);
    };
  }

  void writeFirst(BitWriter out, NativeHistogram histogram);

  /** Writes a later histogram, which has this layout or is a stale marker. */
  void writeNext(BitWriter out, NativeHistogram histogram);

  void readFirst(BitReader in);

  void readNext(BitReader in);

  /** The newest histogram, which must not be a stale marker. */
  NativeHistogram histogram(CounterResetHint hint);

  long sumBits();

  default boolean isStale() {
    return sumBits() == Samples.STALE;
  }

  default NativeHistogram newest(CounterState state, boolean isFirst) {
    if (!isStale()) {
      return histogram(state.hint(isFirst));
    }
    CounterResetHint hint = state.hint(true);
    return this instanceof IntegerFields
        ? IntegerHistogram.stale(hint)
        : FloatHistogram.stale(hint);
  }

  /** Memory of the state, in bytes: a function of the layout. */
  int stateBytes();

  /**
   * Integer histograms: counts and buckets as delta-of-deltas, the sum XORed (Prometheus,
   * tsdb/chunkenc/histogram.go). The second sample needs no special case: the previous delta is 0.
   */
  static final class IntegerFields implements HistogramFields {

    private static final int SUM = 0;

    private final BucketLayout layout;
    private final int positives;
    private final XorFields sum = new XorFields(1);

    /** Positive, then negative buckets, each as a delta from the previous bucket. */
    private final long[] buckets;

    private final long[] bucketChanges;
    private long count;
    private long countChange;
    private long zeroCount;
    private long zeroCountChange;

    IntegerFields(BucketLayout layout) {
      this.layout = layout;
      positives = layout.positive().bucketCount();
      buckets = new long[positives + layout.negative().bucketCount()];
      bucketChanges = new long[buckets.length];
    }

    @Override
    public void writeFirst(BitWriter out, NativeHistogram histogram) {
      IntegerHistogram first = (IntegerHistogram) histogram;
      count = first.count();
      zeroCount = first.zeroCount();
      out.putVarbitUint(count);
      out.putVarbitUint(zeroCount);
      sum.writeFirst(out, SUM, first.sumBits());
      for (int i = 0; i < buckets.length; i++) {
        buckets[i] = bucketOf(first, i);
        out.putVarbitInt(buckets[i]);
      }
    }

    @Override
    public void readFirst(BitReader in) {
      count = in.takeVarbitUint();
      zeroCount = in.takeVarbitUint();
      sum.readFirst(in, SUM);
      for (int i = 0; i < buckets.length; i++) {
        buckets[i] = in.takeVarbitInt();
      }
    }

    @Override
    public void writeNext(BitWriter out, NativeHistogram histogram) {
      IntegerHistogram next = (IntegerHistogram) histogram;
      if (next.isStale()) {
        out.put(0, 1);
        out.put(0, 1);
        sum.write(out, SUM, next.sumBits());
        return;
      }
      long change = next.count() - count;
      out.putVarbitInt(change - countChange);
      countChange = change;
      count = next.count();
      change = next.zeroCount() - zeroCount;
      out.putVarbitInt(change - zeroCountChange);
      zeroCountChange = change;
      zeroCount = next.zeroCount();
      sum.write(out, SUM, next.sumBits());
      for (int i = 0; i < buckets.length; i++) {
        long bucket = bucketOf(next, i);
        change = bucket - buckets[i];
        out.putVarbitInt(change - bucketChanges[i]);
        bucketChanges[i] = change;
        buckets[i] = bucket;
      }
    }

    @Override
    public void readNext(BitReader in) {
      countChange += in.takeVarbitInt();
      count += countChange;
      zeroCountChange += in.takeVarbitInt();
      zeroCount += zeroCountChange;
      sum.read(in, SUM);
      if (isStale()) {
        return;
      }
      for (int i = 0; i < buckets.length; i++) {
        bucketChanges[i] += in.takeVarbitInt();
        buckets[i] += bucketChanges[i];
      }
    }

    private long bucketOf(IntegerHistogram histogram, int i) {
      return i < positives
          ? histogram.positiveDeltas()[i]
          : histogram.negativeDeltas()[i - positives];
    }

    @Override
    public NativeHistogram histogram(CounterResetHint hint) {
      return new IntegerHistogram(
          layout,
          hint,
          count,
          zeroCount,
          sumBits(),
          Arrays.copyOf(buckets, positives),
          Arrays.copyOfRange(buckets, positives, buckets.length));
    }

    @Override
    public long sumBits() {
      return sum.values[SUM];
    }

    @Override
    public int stateBytes() {
      return 2 * Long.BYTES * buckets.length;
    }
  }

  /** Each field has an XOR window of its own (Prometheus, tsdb/chunkenc/float_histogram.go). */
  static final class FloatFields implements HistogramFields {

    private static final int COUNT = 0;
    private static final int ZERO_COUNT = 1;
    private static final int SUM = 2;

    /** Index of the first bucket; positive buckets precede negative ones. */
    private static final int BUCKETS = 3;

    private final BucketLayout layout;
    private final int positives;
    private final XorFields fields;

    FloatFields(BucketLayout layout) {
      this.layout = layout;
      positives = layout.positive().bucketCount();
      fields = new XorFields(BUCKETS + positives + layout.negative().bucketCount());
    }

    @Override
    public void writeFirst(BitWriter out, NativeHistogram histogram) {
      for (int i = 0; i < fields.values.length; i++) {
        fields.writeFirst(out, i, bitsOf((FloatHistogram) histogram, i));
      }
    }

    @Override
    public void writeNext(BitWriter out, NativeHistogram histogram) {
      int count = histogram.isStale() ? BUCKETS : fields.values.length;
      for (int i = 0; i < count; i++) {
        fields.write(out, i, bitsOf((FloatHistogram) histogram, i));
      }
    }

    @Override
    public void readFirst(BitReader in) {
      for (int i = 0; i < fields.values.length; i++) {
        fields.readFirst(in, i);
      }
    }

    @Override
    public void readNext(BitReader in) {
      for (int i = 0; i < BUCKETS; i++) {
        fields.read(in, i);
      }
      for (int i = BUCKETS; i < fields.values.length && !isStale(); i++) {
        fields.read(in, i);
      }
    }

    private long bitsOf(FloatHistogram histogram, int field) {
      int bucket = field - BUCKETS;
      return switch (field) {
        case COUNT -> histogram.countBits();
        case ZERO_COUNT -> histogram.zeroCountBits();
        case SUM -> histogram.sumBits();
        default ->
            bucket < positives
                ? histogram.positiveBits()[bucket]
                : histogram.negativeBits()[bucket - positives];
      };
    }

    @Override
    public NativeHistogram histogram(CounterResetHint hint) {
      return new FloatHistogram(
          layout,
          hint,
          fields.values[COUNT],
          fields.values[ZERO_COUNT],
          sumBits(),
          Arrays.copyOfRange(fields.values, BUCKETS, BUCKETS + positives),
          Arrays.copyOfRange(fields.values, BUCKETS + positives, fields.values.length));
    }

    @Override
    public long sumBits() {
      return fields.values[SUM];
    }

    @Override
    public int stateBytes() {
      return (Long.BYTES + 2) * fields.values.length;
    }
  }

  /**
   * XOR-encoded floats, each field with its own window of significant bits (Gorilla, VLDB 2015,
   * section 4.1). Writing and reading leave the same state.
   */
  static final class XorFields {

    private static final byte NO_WINDOW = (byte) 0xff;

    private static final int LEADING_MAX = 31;

    private final long[] values;
    private final byte[] leading;
    private final byte[] trailing;

    XorFields(int count) {
      values = new long[count];
      leading = new byte[count];
      trailing = new byte[count];
      Arrays.fill(leading, NO_WINDOW);
    }

    void writeFirst(BitWriter out, int field, long bits) {
      values[field] = bits;
      out.put(bits, Long.SIZE);
    }

    void readFirst(BitReader in, int field) {
      values[field] = in.take(Long.SIZE);
    }

    void write(BitWriter out, int field, long bits) {
      long xor = bits ^ values[field];
      values[field] = bits;
      if (xor == 0) {
        out.put(0, 1);
        return;
      }
      int newLeading = Math.min(Long.numberOfLeadingZeros(xor), LEADING_MAX);
      int newTrailing = Long.numberOfTrailingZeros(xor);
      if (leading[field] != NO_WINDOW
          && newLeading >= leading[field]
          && newTrailing >= trailing[field]) {
        out.put(0b10, 2);
        out.put(xor >>> trailing[field], 64 - leading[field] - trailing[field]);
      } else {
        leading[field] = (byte) newLeading;
        trailing[field] = (byte) newTrailing;
        int significant = 64 - newLeading - newTrailing;
        out.put(0b11L << 11 | (long) newLeading << 6 | (significant & 0x3f), 13);
        out.put(xor >>> newTrailing, significant);
      }
    }

    void read(BitReader in, int field) {
      if (in.take(1) == 0) {
        return;
      }
      if (in.take(1) == 0) {
        if (leading[field] == NO_WINDOW) {
          throw new CorruptChunk(
              String.format(
                  Locale.ROOT,
                  "invalid XOR value at bit %s: it reuses a bit window that was never set",
                  in.bitLength()));
        }
      } else {
        int newLeading = (int) in.take(5);
        int significant = (int) in.take(6);
        int newTrailing = 64 - newLeading - (significant == 0 ? 64 : significant);
        if (newTrailing < 0) {
          throw new CorruptChunk(
              "expected at most 64 bits of a value at bit "
                  + in.bitLength()
                  + ", found "
                  + newLeading
                  + " leading and "
                  + significant);
        }
        leading[field] = (byte) newLeading;
        trailing[field] = (byte) newTrailing;
      }
      values[field] ^= in.take(64 - leading[field] - trailing[field]) << trailing[field];
    }
  }
}
