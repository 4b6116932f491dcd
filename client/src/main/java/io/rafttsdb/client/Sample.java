package io.rafttsdb.client;

/**
 * One float sample.
 *
 * @param timestampMs milliseconds since 1970
 * @param valueBits the value as bits: a stale marker and other NaNs differ in bits only
 */
public record Sample(long timestampMs, long valueBits) implements SeriesSample {

  /** The bits of the stale marker, which says that a series has ended. */
  public static final long STALE_BITS = 0x7ff0000000000002L;

  /** A sample with this value. */
  public static Sample of(long timestampMs, double value) {
    return new Sample(timestampMs, Double.doubleToRawLongBits(value));
  }

  /** The value; as a double every NaN is the same. */
  public double value() {
    return Double.longBitsToDouble(valueBits);
  }

  /** Whether this says that the series has ended. */
  public boolean isStale() {
    return valueBits == STALE_BITS;
  }

  /** {@code 21.5@1767225600000}. A NaN is shown with its bits, since only they distinguish NaNs. */
  @Override
  public String toString() {
    double value = value();
    String text = Double.isNaN(value) ? "NaN(" + Long.toHexString(valueBits) + ")" : value + "";
    return text + "@" + timestampMs;
  }
}
