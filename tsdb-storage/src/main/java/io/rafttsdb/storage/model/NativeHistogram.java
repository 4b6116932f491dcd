package io.rafttsdb.storage.model;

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

  /** The same observations in a layout that has all buckets of this one, and perhaps more. */
  NativeHistogram in(BucketLayout wider);

  /**
   * Whether both have bit-identical numbers in the same buckets, and both or neither are gauges.
   * Ignores empty buckets, since a chunk adds them, and a counter's reset hint.
   */
  boolean sameSample(NativeHistogram other);

  /** Why Prometheus would refuse these numbers, or null if it would store them. */
  @Nullable String problem();
}
