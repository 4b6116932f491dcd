package io.rafttsdb.node.template;

import java.math.BigDecimal;
import java.util.List;

/** Go's {@code time.Duration}. */
record GoDuration(long nanos) {

  private static final double NANOS = 1e9;

  static GoDuration ofSeconds(double seconds) {
    return new GoDuration((long) (seconds * NANOS));
  }

  double seconds() {
    return nanos / NANOS;
  }

  Object call(String method, List<Object> arguments) {
    if (!arguments.isEmpty()) {
      throw new IllegalArgumentException(method + " of a duration takes nothing");
    }
    return switch (method) {
      case "Hours" -> seconds() / 3600;
      case "Minutes" -> seconds() / 60;
      case "Seconds" -> seconds();
      case "Milliseconds" -> nanos / 1_000_000;
      case "String" -> toString();
      default -> throw new IllegalArgumentException("a duration has no " + method + " here");
    };
  }

  /** Like {@code 1h2m3.5s}; below a second, in the largest unit with a non-zero integer part. */
  @Override
  public String toString() {
    if (nanos == 0) {
      return "0s";
    }
    String sign = nanos < 0 ? "-" : "";
    BigDecimal rest = BigDecimal.valueOf(nanos).abs();
    if (rest.compareTo(BigDecimal.valueOf(1_000_000_000)) < 0) {
      int power = rest.precision() > 6 ? 6 : rest.precision() > 3 ? 3 : 0;
      String unit = power == 6 ? "ms" : power == 3 ? "\u00b5s" : "ns";
      return sign + plain(rest.movePointLeft(power)) + unit;
    }
    BigDecimal[] minutes = rest.movePointLeft(9).divideAndRemainder(BigDecimal.valueOf(60));
    long whole = minutes[0].longValue();
    String seconds = plain(minutes[1]) + "s";
    if (whole == 0) {
      return sign + seconds;
    }
    return sign + (whole >= 60 ? whole / 60 + "h" : "") + whole % 60 + "m" + seconds;
  }

  private static String plain(BigDecimal number) {
    return number.signum() == 0 ? "0" : number.stripTrailingZeros().toPlainString();
  }
}
