package io.rafttsdb.cli.format;

import io.rafttsdb.client.Sample;
import java.math.BigDecimal;

/** Formats values and times so that they parse back exactly. On the hot path of an export. */
public final class ExactText {

  /** Every integer below this is exactly representable as a double. */
  private static final double WHOLE_END = 1L << 53;

  private static final int SECOND_MS = 1000;

  private ExactText() {}

  public static String ofBits(long bits) {
    return bits == Sample.STALE_BITS ? CsvSamples.STALE : of(Double.longBitsToDouble(bits));
  }

  public static String of(double value) {
    if (Double.isNaN(value)) {
      return "NaN";
    }
    if (Double.isInfinite(value)) {
      return value > 0 ? "+Inf" : "-Inf";
    }
    boolean isWhole = value == (long) value && Math.abs(value) < WHOLE_END;
    boolean isNegativeZero = value == 0 && 1 / value < 0;
    return isWhole && !isNegativeZero ? Long.toString((long) value) : Double.toString(value);
  }

  public static String seconds(long ms) {
    long rest = Math.floorMod(ms, SECOND_MS);
    if (ms < 0 && rest > 0) {
      return BigDecimal.valueOf(ms, 3).toPlainString();
    }
    String whole = Long.toString(Math.floorDiv(ms, SECOND_MS));
    return rest == 0 ? whole : whole + "." + Integer.toString(SECOND_MS + (int) rest).substring(1);
  }
}
