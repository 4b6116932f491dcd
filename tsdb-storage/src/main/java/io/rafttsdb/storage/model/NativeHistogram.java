package io.rafttsdb.storage.model;

import io.rafttsdb.storage.model.BucketLayout.BucketSpans;
import org.jspecify.annotations.Nullable;

/**
 * A native histogram: how many observations fell into which bucket. Immutable; owns its arrays,
 * which always fit its layout. {@link #problem} validates the numbers.
 */
public sealed interface NativeHistogram permits IntegerHistogram, FloatHistogram {

  BucketLayout layout();

  CounterResetHint hint();

  /** Bits of the sum of all observations; {@link Samples#STALE} marks the end of the series. */
  long sumBits();

  SampleKind kind();

  /**
   * The count of all observations. Like the three numbers below it is an integer or the bits of a
   * float, as {@link #kind} says.
   */
  long countBits();

  long zeroCountBits();

  /** The count of each positive bucket; not to be modified. */
  long[] positiveBits();

  long[] negativeBits();

  /** Whether this is a stale marker, of which only the hint is meaningful. */
  default boolean isStale() {
    return sumBits() == Samples.STALE;
  }

  /** Drops the meaningless numbers of a stale marker; returns any other histogram unchanged. */
  default NativeHistogram stripped() {
    if (!isStale()) {
      return this;
    }
    return switch (this) {
      case IntegerHistogram stale -> IntegerHistogram.stale(stale.hint());
      case FloatHistogram stale -> FloatHistogram.stale(stale.hint());
    };
  }

  NativeHistogram empty();

  /** The same observations with another counter reset hint. */
  NativeHistogram with(CounterResetHint hint);

  /** For use after another sample than the one that its hint refers to. A gauge stays a gauge. */
  default NativeHistogram withUnknownReset() {
    return hint() == CounterResetHint.GAUGE ? this : with(CounterResetHint.UNKNOWN);
  }

  /** The same observations in a layout that has all buckets of this one, and perhaps more. */
  NativeHistogram in(BucketLayout wider);

  /**
   * Whether both have bit-identical numbers in the same buckets, and both or neither are gauges.
   * Ignores empty buckets, since a chunk adds them, and a counter's reset hint.
   */
  default boolean sameSample(NativeHistogram other) {
    if (kind() != other.kind() || sumBits() != other.sumBits()) {
      return false;
    }
    if (isStale()) {
      return true;
    }
    BucketLayout mine = layout();
    BucketLayout its = other.layout();
    return countBits() == other.countBits()
        && zeroCountBits() == other.zeroCountBits()
        && (hint() == CounterResetHint.GAUGE) == (other.hint() == CounterResetHint.GAUGE)
        && mine.schema() == its.schema()
        && mine.zeroThresholdBits() == its.zeroThresholdBits()
        && mine.sameBounds(its)
        && BucketSpans.sameBuckets(
            mine.positive(), positiveBits(), its.positive(), other.positiveBits())
        && BucketSpans.sameBuckets(
            mine.negative(), negativeBits(), its.negative(), other.negativeBits());
  }

  /** Why Prometheus would refuse these numbers, or null if it would store them. */
  @Nullable String problem();

  /**
   * Whether a native histogram continues the previous one as a counter. The codes are those of
   * Prometheus's protobuf and of our own encodings.
   */
  enum CounterResetHint {
    /** Nothing is known: a reader has to compare the numbers. */
    UNKNOWN(0),
    /** The counter was reset at this histogram, regardless of its values. */
    RESET(1),
    NOT_RESET(2),
    /** A gauge: its numbers rise and fall, nothing is ever reset. */
    GAUGE(3);

    private final int code;

    CounterResetHint(int code) {
      this.code = code;
    }

    public int code() {
      return code;
    }

    public static CounterResetHint of(int code) {
      for (CounterResetHint hint : values()) {
        if (hint.code == code) {
          return hint;
        }
      }
      throw new IllegalArgumentException("expected a counter reset hint from 0 to 3, got " + code);
    }
  }
}
