package io.rafttsdb.cli.format;

import java.text.ParsePosition;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.ChronoField;
import java.time.temporal.Temporal;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalQueries;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * The user's pattern for dates. It refuses what {@link DateTimeFormatter} would silently drop or
 * adjust. The formatter's strict mode is no help: it also refuses 24:00, and yyyy without an era.
 */
final class DatePattern {

  private static final List<ChronoField> TIME_FIELDS =
      Stream.of(ChronoField.values()).filter(ChronoField::isTimeBased).toList();

  private static final int END_OF_DAY_HOUR = 24;

  private final DateTimeFormatter formatter;

  /** Throws IllegalArgumentException for a pattern that is invalid or leaves the hour open. */
  DatePattern(String pattern) {
    String letters = pattern.replaceAll("'[^']*'", "");
    if (letters.matches(".*[hK].*") && !letters.matches(".*[aBHk].*")) {
      throw new IllegalArgumentException(
          "--time-format '"
              + pattern
              + "' has a 12-hour clock without AM or PM."
              + " Write HH for the hours 0 to 23, or add the letter a, as in 'h:mm a'");
    }
    formatter =
        new DateTimeFormatterBuilder()
            .parseCaseInsensitive()
            .appendPattern(pattern)
            .toFormatter(Locale.ENGLISH);
  }

  /** Whether the text has this form, even if there is no such date. */
  boolean matches(String text) {
    ParsePosition position = new ParsePosition(0);
    try {
      return formatter.parseUnresolved(text, position) != null
          && position.getIndex() == text.length();
    } catch (DateTimeException | ArithmeticException e) {
      return false;
    }
  }

  /** A ZonedDateTime if the text has a zone, else a LocalDateTime. Throws DateTimeException. */
  Temporal parse(String text) {
    TemporalAccessor parsed = formatter.parse(text);
    LocalDate date = parsed.query(TemporalQueries.localDate());
    if (date == null) {
      throw new DateTimeException(
          "--time-format gives no complete date. The year is yyyy, the month MM and the day dd");
    }
    refuseAdjustedDay(text, date);
    LocalTime time = parsed.query(TemporalQueries.localTime());
    ZoneId zone = parsed.query(TemporalQueries.zone());
    if (time != null) {
      return zone == null ? date.atTime(time) : ZonedDateTime.from(parsed);
    }
    if (TIME_FIELDS.stream().anyMatch(parsed::isSupported)) {
      throw new DateTimeException(
          "--time-format gives no complete time of day. Hours are HH, minutes mm and seconds ss");
    }
    return zone == null ? date.atStartOfDay() : date.atStartOfDay(zone);
  }

  /** The formatter turns 30 February into the month's last day, and at 24:00 into 1 March. */
  private void refuseAdjustedDay(String text, LocalDate date) {
    if (date.getDayOfMonth() != 1 && date.getDayOfMonth() != date.lengthOfMonth()) {
      return;
    }
    TemporalAccessor typed = formatter.parseUnresolved(text, new ParsePosition(0));
    boolean isEndOfDay = valueOrZero(typed, ChronoField.HOUR_OF_DAY) == END_OF_DAY_HOUR;
    YearMonth month = YearMonth.from(isEndOfDay ? date.minusDays(1) : date);
    if (valueOrZero(typed, ChronoField.DAY_OF_MONTH) > month.lengthOfMonth()) {
      throw new DateTimeException(month + " has only " + month.lengthOfMonth() + " days");
    }
  }

  private static long valueOrZero(TemporalAccessor fields, ChronoField field) {
    return fields.isSupported(field) ? fields.getLong(field) : 0;
  }
}
