package io.rafttsdb.client;

import java.math.BigDecimal;
import java.time.Duration;

/** Makes durations safe for arithmetic: applications say "forever" with the longest ones. */
final class Durations {

  /** The sum of three of these still fits in a long of nanoseconds. */
  private static final Duration FOREVER = Duration.ofDays(80 * 365);

  private Durations() {}

  static Duration capped(Duration duration) {
    return duration.compareTo(FOREVER) > 0 ? FOREVER : duration;
  }

  /** For messages: "0.3 s", where {@link Duration#toString} gives "PT0.3S". */
  static String text(Duration duration) {
    BigDecimal seconds =
        BigDecimal.valueOf(duration.getSeconds()).add(BigDecimal.valueOf(duration.getNano(), 9));
    return seconds.stripTrailingZeros().toPlainString() + " s";
  }

  /** At least 0, and at most 80 years. */
  static long nanos(Duration duration) {
    return duration.isNegative() ? 0 : capped(duration).toNanos();
  }
}
