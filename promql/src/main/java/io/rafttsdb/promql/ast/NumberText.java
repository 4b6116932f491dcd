package io.rafttsdb.promql.ast;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;

/**
 * Formats floats as Go does, by default with the fewest digits that read back as the same number.
 */
public final class NumberText {

  private static final int EXPONENT_MIN = -4;
  private static final int EXPONENT_MAX = 6;

  private NumberText() {}

  /** Decimal without an exponent, or {@code NaN}, {@code +Inf}, {@code -Inf}. */
  public static String plain(double value) {
    if (Double.isNaN(value)) {
      return "NaN";
    }
    if (Double.isInfinite(value)) {
      return value > 0 ? "+Inf" : "-Inf";
    }
    if (value == 0) {
      return 1 / value < 0 ? "-0" : "0";
    }
    return shortest(value).toPlainString();
  }

  /** As Go's %g: plain decimal from 1e-4 to below 1e+06, else with an exponent. */
  public static String general(double value) {
    if (Double.isNaN(value) || Double.isInfinite(value) || value == 0) {
      return plain(value);
    }
    return withExponent(shortest(value), EXPONENT_MAX);
  }

  /** As Go's %g with a given number of significant digits. */
  public static String rounded(double value, int digits) {
    if (Double.isNaN(value) || Double.isInfinite(value) || value == 0) {
      return plain(value);
    }
    BigDecimal rounded =
        new BigDecimal(value).round(new MathContext(digits, RoundingMode.HALF_EVEN));
    return withExponent(rounded.stripTrailingZeros(), digits);
  }

  private static String withExponent(BigDecimal digits, int exponentMax) {
    int exponent = digits.precision() - digits.scale() - 1;
    if (exponent >= EXPONENT_MIN && exponent < exponentMax) {
      return digits.toPlainString();
    }
    return digits.movePointLeft(exponent).toPlainString() + exponent('e', exponent);
  }

  /** The end of a number with an exponent: the letter, a sign and at least two digits. */
  public static String exponent(char letter, int exponent) {
    int size = Math.abs(exponent);
    return letter + (exponent < 0 ? "-" : "+") + (size < 10 ? "0" : "") + size;
  }

  private static BigDecimal shortest(double value) {
    BigDecimal digits = new BigDecimal(Double.toString(value)).stripTrailingZeros();
    if (digits.precision() == 2) {
      // Double.toString writes two digits even where one would do (4.9E-324 for 5E-324).
      BigDecimal one = digits.round(new MathContext(1));
      if (one.doubleValue() == value) {
        return one.stripTrailingZeros();
      }
    }
    return digits;
  }
}
