package io.rafttsdb.client;

import java.util.List;

/**
 * Which buckets a native histogram has.
 *
 * @param schema resolution: each bucket is 2^(2^-schema) times as wide as the one before, for -4 to
 *     8; {@link #CUSTOM_BOUNDS} for buckets with bounds of their own
 * @param zeroThreshold the greatest absolute value that is counted in the zero bucket
 * @param positive buckets of values above it
 * @param negative buckets of values below its negation
 * @param customBounds upper bounds, ascending, only for {@link #CUSTOM_BOUNDS}
 */
public record BucketLayout(
    int schema,
    double zeroThreshold,
    List<Span> positive,
    List<Span> negative,
    List<Double> customBounds) {

  /** The schema of buckets with given bounds, as a classic histogram has them. */
  public static final int CUSTOM_BOUNDS = -53;

  /** No buckets. */
  public static final BucketLayout EMPTY = new BucketLayout(0, 0, List.of(), List.of(), List.of());

  /**
   * A run of consecutive buckets.
   *
   * @param offset for the first span, the index of its first bucket, where bucket i ends at
   *     2^(i*2^-schema); for later spans, the gap to the previous one
   * @param length number of buckets
   */
  public record Span(int offset, int length) {
    public Span {
      if (length < 0) {
        throw new IllegalArgumentException("invalid histogram span of " + length + " buckets");
      }
    }
  }

  public BucketLayout {
    positive = List.copyOf(positive);
    negative = List.copyOf(negative);
    customBounds = List.copyOf(customBounds);
    if (schema != CUSTOM_BOUNDS && (schema < -4 || schema > 8)) {
      throw new IllegalArgumentException("schema " + schema + ", expected -4 to 8 or -53");
    }
  }

  /** The number of buckets in these spans. */
  static int count(List<Span> spans) {
    int count = 0;
    for (Span span : spans) {
      count = Math.addExact(count, span.length());
    }
    return count;
  }
}
