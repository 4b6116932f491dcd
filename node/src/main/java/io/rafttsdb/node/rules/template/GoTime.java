package io.rafttsdb.node.rules.template;

import java.math.BigDecimal;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.TextStyle;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Go's {@code time.Time}, in UTC and whole milliseconds. */
record GoTime(ZonedDateTime time) {

  private static final double NANOS = 1e9;

  /** Maps the elements of Go's reference time (January 2, 2006) to Java patterns. */
  private static final Map<String, String> PARTS =
      Map.ofEntries(
          Map.entry("2006", "uuuu"),
          Map.entry("06", "uu"),
          Map.entry("January", "MMMM"),
          Map.entry("Jan", "MMM"),
          Map.entry("01", "MM"),
          Map.entry("1", "M"),
          Map.entry("Monday", "EEEE"),
          Map.entry("Mon", "EEE"),
          Map.entry("02", "dd"),
          Map.entry("_2", "ppd"),
          Map.entry("2", "d"),
          Map.entry("002", "DDD"),
          Map.entry("15", "HH"),
          Map.entry("03", "hh"),
          Map.entry("3", "h"),
          Map.entry("04", "mm"),
          Map.entry("4", "m"),
          Map.entry("05", "ss"),
          Map.entry("5", "s"),
          Map.entry("PM", "a"),
          Map.entry(".000", ".SSS"),
          Map.entry("MST", "'UTC'"),
          Map.entry("Z07:00", "'Z'"),
          Map.entry("Z0700", "'Z'"),
          Map.entry("-07:00", "xxx"),
          Map.entry("-0700", "xx"));

  private static final Pattern PART =
      Pattern.compile(
          "2006|January|Jan|Monday|Mon|MST|Z07:00|Z0700|-07:00|-0700|\\.000(?!\\d)|002"
              + "|0[1-6]|15|_2(?!006)|PM|[1-5]");

  /** Truncates to milliseconds, the precision of Prometheus's timestamps. */
  static GoTime ofSeconds(double seconds) {
    double nanos = seconds * NANOS;
    if (Double.isNaN(seconds) || Double.isInfinite(seconds)) {
      throw new IllegalArgumentException("value is NaN or Inf");
    }
    if (Math.abs(nanos) > Long.MAX_VALUE) {
      throw new IllegalArgumentException(
          "expected seconds since 1970 within the years 1678 to 2261, got " + seconds);
    }
    return new GoTime(Instant.ofEpochMilli((long) nanos / 1_000_000).atZone(ZoneOffset.UTC));
  }

  Object call(String method, List<Object> arguments) {
    if (method.equals("Format") && arguments.size() == 1) {
      if (arguments.getFirst() instanceof String layout) {
        return format(layout);
      }
      throw new IllegalArgumentException("Format takes a layout, as \"2006-01-02\"");
    }
    if (!arguments.isEmpty()) {
      throw new IllegalArgumentException(method + " of a time with arguments is not supported");
    }
    return switch (method) {
      case "UTC" -> this;
      case "Unix" -> time.toEpochSecond();
      case "UnixMilli" -> time.toInstant().toEpochMilli();
      case "Year" -> (long) time.getYear();
      case "Month" -> time.getMonth().getDisplayName(TextStyle.FULL, Locale.ENGLISH);
      case "Day" -> (long) time.getDayOfMonth();
      case "YearDay" -> (long) time.getDayOfYear();
      case "Weekday" -> time.getDayOfWeek().getDisplayName(TextStyle.FULL, Locale.ENGLISH);
      case "Hour" -> (long) time.getHour();
      case "Minute" -> (long) time.getMinute();
      case "Second" -> (long) time.getSecond();
      case "String" -> toString();
      default -> throw new IllegalArgumentException("a time has no " + method + " here");
    };
  }

  private String format(String layout) {
    BoundedText text = new BoundedText();
    Matcher part = PART.matcher(layout);
    int start = 0;
    while (part.find()) {
      text.append(layout.substring(start, part.start()));
      String pattern = PARTS.getOrDefault(part.group(), "");
      text.append(time.format(DateTimeFormatter.ofPattern(pattern, Locale.ENGLISH)));
      start = part.end();
    }
    return text.append(layout.substring(start)).toString();
  }

  @Override
  public String toString() {
    int millis = time.getNano() / 1_000_000;
    String fraction =
        millis == 0 ? "" : "." + String.format(Locale.ROOT, "%03d", millis).replaceAll("0+$", "");
    return format("2006-01-02 15:04:05") + fraction + " +0000 UTC";
  }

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
}
