package io.rafttsdb.metrics;

import java.math.BigDecimal;
import java.util.regex.Pattern;

/** How Prometheus writes names, and numbers in labels. */
final class PrometheusText {

  private static final Pattern NOT_IN_A_METRIC = Pattern.compile("[^a-zA-Z0-9_:]");
  private static final Pattern NOT_IN_A_LABEL = Pattern.compile("[^a-zA-Z0-9_]");

  /** Numbers with an exponent outside this range are written in scientific notation. */
  private static final int EXPONENT_MIN = -4;

  private static final int EXPONENT_END = 6;

  private PrometheusText() {}

  static String metricName(String name) {
    return named(NOT_IN_A_METRIC.matcher(name).replaceAll("_"));
  }

  static String labelName(String name) {
    return named(NOT_IN_A_LABEL.matcher(name).replaceAll("_"));
  }

  private static String named(String name) {
    return name.isEmpty() || Character.isDigit(name.charAt(0)) ? "_" + name : name;
  }

  /** Appends a suffix unless the name already has it. */
  static String ending(String name, String ending) {
    return name.endsWith(ending) ? name : name + ending;
  }

  /** A bound of a bucket or a quantile, as Prometheus 3 stores it: 0.005, 1.0, 1e+06, +Inf. */
  static String number(double value) {
    if (Double.isInfinite(value)) {
      return value > 0 ? "+Inf" : "-Inf";
    }
    if (value == 0 || Double.isNaN(value)) {
      return value == 0 ? "0.0" : "NaN";
    }
    BigDecimal decimal = BigDecimal.valueOf(value).stripTrailingZeros();
    int exponent = decimal.precision() - decimal.scale() - 1;
    if (exponent >= EXPONENT_MIN && exponent < EXPONENT_END) {
      return decimal.scale() <= 0 ? decimal.toBigInteger() + ".0" : decimal.toPlainString();
    }
    String digits = decimal.movePointLeft(exponent).toPlainString();
    int size = Math.abs(exponent);
    return digits + (exponent < 0 ? "e-" : "e+") + (size < 10 ? "0" : "") + size;
  }
}
