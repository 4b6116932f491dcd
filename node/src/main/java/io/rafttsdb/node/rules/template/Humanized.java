package io.rafttsdb.node.rules.template;

import io.rafttsdb.promql.ast.NumberText;
import java.util.List;

/** Prometheus's {@code humanize} functions, with four significant digits. */
final class Humanized {

  private static final int DIGITS = 4;
  private static final List<String> LARGE = List.of("k", "M", "G", "T", "P", "E", "Z", "Y");
  private static final List<String> SMALL = List.of("m", "u", "n", "p", "f", "a", "z", "y");
  private static final List<String> BINARY =
      List.of("ki", "Mi", "Gi", "Ti", "Pi", "Ei", "Zi", "Yi");

  private Humanized() {}

  static String decimal(double value) {
    return value == 0 || Math.abs(value) >= 1 ? large(value, 1000, LARGE) : small(value);
  }

  static String binary(double value) {
    return large(value, 1024, BINARY);
  }

  static String percentage(double value) {
    return digits(value * 100) + "%";
  }

  static String timestamp(double seconds) {
    return Double.isFinite(seconds) ? GoTime.ofSeconds(seconds).toString() : digits(seconds);
  }

  static String duration(double seconds) {
    if (!Double.isFinite(seconds)) {
      return digits(seconds);
    }
    if (seconds != 0 && Math.abs(seconds) < 1) {
      return small(seconds) + "s";
    }
    String sign = seconds < 0 ? "-" : "";
    long whole = (long) Math.abs(seconds);
    if (whole < 60) {
      return sign + digits(Math.abs(seconds)) + "s";
    }
    String text = whole / 60 % 60 + "m " + whole % 60 + "s";
    if (whole >= 3600) {
      text = whole / 3600 % 24 + "h " + text;
    }
    return sign + (whole >= 86_400 ? whole / 86_400 + "d " : "") + text;
  }

  private static String large(double value, int base, List<String> prefixes) {
    double rest = value;
    String prefix = "";
    for (int i = 0; i < prefixes.size() && Double.isFinite(value) && Math.abs(rest) >= base; i++) {
      rest /= base;
      prefix = prefixes.get(i);
    }
    return digits(rest) + prefix;
  }

  private static String small(double value) {
    double rest = value;
    String prefix = "";
    for (int i = 0; i < SMALL.size() && Math.abs(rest) < 1; i++) {
      rest *= 1000;
      prefix = SMALL.get(i);
    }
    return digits(rest) + prefix;
  }

  private static String digits(double value) {
    return NumberText.rounded(value, DIGITS);
  }
}
