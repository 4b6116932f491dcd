package io.rafttsdb.node.config;

import java.math.BigDecimal;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Sizes in Prometheus's notation, {@code 512MB}, where both KB and KiB are 1,024 bytes. All sizes
 * in the configuration use it. Also accepts {@code 64mb}, {@code 1.5 GiB} and {@code 2G}.
 */
public final class PrometheusSize {

  private static final Pattern FORM =
      Pattern.compile(
          "(?<count>\\d{1,18}(?:\\.\\d{1,9})?)\\s*"
              + "(?:(?<unit>[KMGTPE])I?B?|B|(?<word>KILO|MEGA|GIGA|TERA|PETA|EXA|[KMGTPE]I?BI)?BYTES?)");

  private static final List<String> UNITS = List.of("", "K", "M", "G", "T", "P", "E");
  private static final int UNIT_BITS = 10;

  private PrometheusSize() {}

  /** Parses a number and a unit; the size must be below 8 EB. */
  public static long parse(String text) {
    Matcher matcher = FORM.matcher(text.strip().toUpperCase(Locale.ROOT));
    if (!matcher.matches()) {
      throw new IllegalArgumentException(
          "\"" + text + "\" is not a size, expected a value such as 512MB or 20GB");
    }
    String unit = matcher.group("unit") == null ? matcher.group("word") : matcher.group("unit");
    int shift = unit == null ? 0 : UNITS.indexOf(unit.substring(0, 1)) * UNIT_BITS;
    BigDecimal bytes = new BigDecimal(matcher.group("count")).multiply(new BigDecimal(1L << shift));
    if (bytes.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) > 0) {
      throw new IllegalArgumentException("\"" + text + "\" is too large a size");
    }
    return bytes.longValue();
  }

  /** The shortest text that {@link #parse} reads as this size. */
  public static String format(long bytes) {
    int unit = 0;
    long count = bytes;
    while (count != 0 && count % (1 << UNIT_BITS) == 0 && unit < UNITS.size() - 1) {
      count >>= UNIT_BITS;
      unit++;
    }
    return count + UNITS.get(unit) + "B";
  }
}
