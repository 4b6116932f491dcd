package io.rafttsdb.cli.format;

import io.rafttsdb.node.text.EpochUnit;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.TemporalAccessor;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses epoch numbers, dates with an unambiguous field order, or the user's pattern. */
record CsvTimes(EpochUnit unit, @Nullable DateTimeFormatter pattern, ZoneId zone) {

  private static final Pattern NUMBER = Pattern.compile("[+-]?[0-9]+(\\.[0-9]*)?([eE][+-]?\\d+)?");

  private static final String TIME_OF_DAY =
      "(?:(?:T| +)(?<hour>\\d{1,2}):(?<minute>\\d\\d)"
          + "(?::(?<second>\\d\\d)(?:[.,](?<fraction>\\d{1,9}))?)?)?";

  private static final String ZONE = " *(?<zone>Z|UTC|GMT|[+-]\\d\\d(?::?\\d\\d)?)?";

  private static final List<Pattern> SURE =
      List.of(
          Pattern.compile(
              "(?<year>-?\\d{4,6})(?<mark>[-/])(?<month>\\d{1,2})\\k<mark>(?<day>\\d{1,2})"
                  + TIME_OF_DAY
                  + ZONE,
              Pattern.CASE_INSENSITIVE),
          Pattern.compile(
              "(?<day>\\d{1,2})\\.(?<month>\\d{1,2})\\.(?<year>\\d{4})" + TIME_OF_DAY + ZONE,
              Pattern.CASE_INSENSITIVE));

  private static final int NANO_DIGITS = 9;

  /** Uses the user's format, or infers the unit from the first times of the text. */
  static CsvTimes of(List<String> first, @Nullable String format, ZoneId zone) {
    if (format != null) {
      Optional<EpochUnit> said = EpochUnit.of(format);
      if (said.isPresent()) {
        return new CsvTimes(said.get(), null, zone);
      }
      DateTimeFormatter pattern =
          new DateTimeFormatterBuilder()
              .parseCaseInsensitive()
              .appendPattern(format)
              .toFormatter(Locale.ENGLISH);
      return new CsvTimes(EpochUnit.SECONDS, pattern, zone);
    }
    double largest =
        first.stream()
            .filter(text -> NUMBER.matcher(text).matches())
            .mapToDouble(text -> Math.abs(Double.parseDouble(text)))
            .max()
            .orElse(0);
    EpochUnit unit =
        EpochUnit.likely(largest)
            .filter(likely -> likely != EpochUnit.SPREADSHEET_DAYS)
            .orElse(EpochUnit.SECONDS);
    return new CsvTimes(unit, null, zone);
  }

  /** Whether this is a date with an unambiguous field order, such as 31.1.2026 12:00. */
  static boolean isDate(String text) {
    return SURE.stream().anyMatch(sure -> sure.matcher(text).matches());
  }

  /** Whether this is a date without a zone. */
  static boolean isLocal(String text) {
    return SURE.stream()
        .map(sure -> sure.matcher(text))
        .anyMatch(date -> date.matches() && date.group("zone") == null);
  }

  static boolean isNumber(String text) {
    return NUMBER.matcher(text).matches();
  }

  long ms(String text) {
    try {
      if (pattern != null) {
        return said(
            pattern.parseBest(text, ZonedDateTime::from, LocalDateTime::from, LocalDate::from));
      }
      if (NUMBER.matcher(text).matches()) {
        return number(text);
      }
      for (Pattern sure : SURE) {
        Matcher date = sure.matcher(text);
        if (date.matches()) {
          return date(date);
        }
      }
    } catch (DateTimeException | ArithmeticException e) {
      throw new IllegalArgumentException(
          "expected a time, got \"" + text + "\": " + e.getMessage(), e);
    }
    throw new IllegalArgumentException(
        ("expected a time as 2026-01-31T12:00:00Z or in " + unit + " since 1970, got \"" + text)
            + "\". Another form is told by --time-format, as 'd/M/yyyy H:mm' or 'M/d/yyyy h:mm a'");
  }

  private long said(TemporalAccessor date) {
    return switch (date) {
      case ZonedDateTime zoned -> zoned.toInstant().toEpochMilli();
      case LocalDateTime local -> ms(local);
      default -> ms(LocalDate.from(date).atStartOfDay());
    };
  }

  private long number(String text) {
    BigDecimal count = new BigDecimal(text);
    if (count.scale() < 0) {
      throw new IllegalArgumentException(
          "expected all digits of a time, got \""
              + text
              + "\": a spreadsheet has rounded it. Format the column as a number without"
              + " decimals, and save it again");
    }
    return unit.toMs(count);
  }

  private long date(Matcher date) {
    String fraction = Objects.requireNonNullElse(date.group("fraction"), "");
    LocalDateTime local =
        LocalDateTime.of(
            Integer.parseInt(date.group("year")),
            Integer.parseInt(date.group("month")),
            Integer.parseInt(date.group("day")),
            number(date, "hour"),
            number(date, "minute"),
            number(date, "second"),
            Integer.parseInt(fraction + "0".repeat(NANO_DIGITS - fraction.length())));
    String said = date.group("zone");
    if (said == null) {
      return ms(local);
    }
    boolean isOffset = said.startsWith("+") || said.startsWith("-");
    return local.toInstant(isOffset ? ZoneOffset.of(said) : ZoneOffset.UTC).toEpochMilli();
  }

  private static int number(Matcher date, String group) {
    String text = date.group(group);
    return text == null ? 0 : Integer.parseInt(text);
  }

  /** Rejects a local time that a daylight-saving change skips or repeats. */
  private long ms(LocalDateTime local) {
    List<ZoneOffset> offsets = zone.getRules().getValidOffsets(local);
    if (offsets.size() != 1) {
      throw new DateTimeException(
          ("the clocks of " + zone + (offsets.isEmpty() ? " never showed it" : " showed it twice"))
              + ". Save the times in UTC");
    }
    Instant at = local.toInstant(offsets.getFirst());
    return at.toEpochMilli();
  }
}
