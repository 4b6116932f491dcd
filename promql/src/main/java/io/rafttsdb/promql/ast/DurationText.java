package io.rafttsdb.promql.ast;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** PromQL's duration syntax: {@code 1h30m}, with units in descending order, each at most once. */
public final class DurationText {

  /** Longest duration, 2^63 nanoseconds (about 292 years), as in Prometheus. */
  public static final long MAX_MS = Long.MAX_VALUE / 1_000_000;

  /** Digits and what follows them; either may be empty in an invalid text. */
  private static final Pattern PART = Pattern.compile("([0-9]*)([^0-9]*)");

  private static final List<String> UNITS = List.of("y", "w", "d", "h", "m", "s", "ms");
  private static final int DAYS = UNITS.indexOf("d");
  private static final long[] UNIT_MS = {
    365L * 24 * 3600 * 1000, 7L * 24 * 3600 * 1000, 24L * 3600 * 1000, 3600_000, 60_000, 1000, 1
  };

  private DurationText() {}

  /** The length of a unit, such as {@code h}. */
  public static long unitMs(String unit) {
    return UNIT_MS[UNITS.indexOf(unit)];
  }

  /** Throws IllegalArgumentException with Prometheus's message if the text is invalid. */
  public static long parseMs(String text) {
    if (text.equals("0")) {
      return 0;
    }
    if (text.isEmpty()) {
      throw new IllegalArgumentException("empty duration string");
    }
    long total = 0;
    int previous = -1;
    Matcher part = PART.matcher(text);
    while (part.find() && part.start() < text.length()) {
      String digits = part.group(1);
      String name = part.group(2);
      int unit = UNITS.indexOf(name);
      if (!digits.isEmpty() && !name.isEmpty() && unit < 0) {
        throw new IllegalArgumentException(
            "unknown unit " + Quoting.quote(name) + " in duration " + Quoting.quote(text));
      }
      if (digits.isEmpty() || unit <= previous) {
        throw new IllegalArgumentException("not a valid duration string: " + Quoting.quote(text));
      }
      total = addChecked(total, digits, UNIT_MS[unit]);
      previous = unit;
    }
    return total;
  }

  private static long addChecked(long total, String digits, long unitMs) {
    try {
      long sum = Math.addExact(total, Math.multiplyExact(Long.parseLong(digits), unitMs));
      if (sum <= MAX_MS) {
        return sum;
      }
    } catch (ArithmeticException | NumberFormatException e) {
      throw new IllegalArgumentException("duration out of range", e);
    }
    throw new IllegalArgumentException("duration out of range");
  }

  /** Formats a non-negative duration; years and weeks are used only if they divide it evenly. */
  public static String format(long durationMs) {
    return format(durationMs, 0);
  }

  /** Like {@link #format(long)}, but without years and weeks. */
  public static String formatInDays(long durationMs) {
    return format(durationMs, DAYS);
  }

  private static String format(long durationMs, int largestUnit) {
    if (durationMs == 0) {
      return "0s";
    }
    StringBuilder text = new StringBuilder();
    long rest = durationMs;
    for (int unit = largestUnit; unit < UNITS.size(); unit++) {
      boolean wholeOnly = unit < DAYS;
      if (wholeOnly && rest % UNIT_MS[unit] != 0) {
        continue;
      }
      long count = rest / UNIT_MS[unit];
      if (count > 0) {
        text.append(count).append(UNITS.get(unit));
        rest -= count * UNIT_MS[unit];
      }
    }
    return text.toString();
  }
}
