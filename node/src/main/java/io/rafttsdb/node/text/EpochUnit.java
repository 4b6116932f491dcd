package io.rafttsdb.node.text;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;

/** The unit of a timestamp that is written as a number. */
public enum EpochUnit {
  SECONDS("s", "seconds", 1_000),
  MILLISECONDS("ms", "milliseconds", 1),
  MICROSECONDS("us", "microseconds", 1e-3),
  NANOSECONDS("ns", "nanoseconds", 1e-6),
  /** Days since 1899-12-30, as spreadsheets count them. */
  SPREADSHEET_DAYS("days", "days of a spreadsheet", 86_400_000);

  /** March 1973 in seconds. From then on, a number's magnitude identifies its unit. */
  private static final double SECONDS_MIN = 1e8;

  private static final int DIGITS_MAX = 400;

  private static final double STEP = 1e3;
  private static final double DAYS_MIN = 20_000; // 1954
  private static final double DAYS_MAX = 80_000; // 2119
  private static final long DAYS_TO_1970 = 25_569;
  private static final long DAY_S = 86_400;
  private static final Duration AHEAD_MAX = Duration.ofDays(1);

  /** In every unit, 10^30 overflows and 10^-30 is less than a millisecond. */
  private static final int EXPONENT_MAX = 30;

  private final String word;
  private final String plural;
  private final double ms;

  EpochUnit(String word, String plural, double ms) {
    this.word = word;
    this.plural = plural;
    this.ms = ms;
  }

  public static Optional<EpochUnit> of(String word) {
    return Stream.of(values()).filter(unit -> unit.word.equals(word)).findFirst();
  }

  public String word() {
    return word;
  }

  @Override
  public String toString() {
    return plural;
  }

  /**
   * Rounds down to milliseconds (days: to the nearest second). Throws ArithmeticException on
   * overflow.
   */
  public long toMs(BigDecimal number) {
    BigDecimal count = withSmallExponent(number);
    if (this == SPREADSHEET_DAYS) {
      return count
          .subtract(BigDecimal.valueOf(DAYS_TO_1970))
          .multiply(BigDecimal.valueOf(DAY_S))
          .setScale(0, RoundingMode.HALF_UP) // they are saved with five decimals
          .movePointRight(3)
          .longValueExact();
    }
    return count.multiply(BigDecimal.valueOf(ms)).setScale(0, RoundingMode.FLOOR).longValueExact();
  }

  /** Rounding 1e-99999999 would compute a power of ten with that many digits. */
  private static BigDecimal withSmallExponent(BigDecimal number) {
    long exponent = (long) number.precision() - number.scale();
    if (number.signum() == 0 || exponent < -EXPONENT_MAX) {
      return BigDecimal.valueOf(number.signum(), EXPONENT_MAX);
    }
    if (exponent > EXPONENT_MAX) {
      throw new ArithmeticException("the time is out of range");
    }
    return number;
  }

  /**
   * Parses a decimal number for {@link #toMs}. Throws ArithmeticException if it is far too long for
   * a time, since parsing is quadratic in the number of digits.
   */
  public static BigDecimal count(String text) {
    if (text.length() > DIGITS_MAX) {
      throw new ArithmeticException("a time with more than " + DIGITS_MAX + " digits");
    }
    return new BigDecimal(text);
  }

  /** The unit in which a number is a plausible present-day time; empty if there is none. */
  public static Optional<EpochUnit> likely(double count) {
    double size = Math.abs(count);
    if (size < SECONDS_MIN) {
      return count >= DAYS_MIN && count <= DAYS_MAX
          ? Optional.of(SPREADSHEET_DAYS)
          : Optional.empty();
    }
    double end = SECONDS_MIN * STEP;
    for (EpochUnit unit : new EpochUnit[] {SECONDS, MILLISECONDS, MICROSECONDS}) {
      if (size < end) {
        return Optional.of(unit);
      }
      end *= STEP;
    }
    return Optional.of(NANOSECONDS);
  }

  /**
   * The unit probably intended for a timestamp that was read in this one: another unit in which the
   * number is plausible and at most a day in the future.
   */
  public Optional<EpochUnit> meant(long timestampMs, long nowMs) {
    double count = timestampMs / ms;
    return likely(count)
        .filter(other -> other != this)
        .filter(other -> other.toMs(BigDecimal.valueOf(count)) <= nowMs + AHEAD_MAX.toMillis());
  }

  /**
   * A message for a timestamp that seems to be in another unit; empty if this unit is plausible.
   */
  public Optional<String> doubt(long timestampMs, long nowMs) {
    return meant(timestampMs, nowMs)
        .map(other ->
            "expected a time in "
                + this
                + " since 1970, found one that looks like "
                + other
                + ": it would be "
                + Instant.ofEpochMilli(timestampMs));
  }
}
