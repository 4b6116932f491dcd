package io.rafttsdb.cli.format;

import io.rafttsdb.node.text.EpochUnit;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.TemporalAccessor;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses epoch numbers, dates with an unambiguous field order, or the user's pattern. */
record CsvTimes(
    EpochUnit unit, @Nullable DatePattern pattern, ZoneId zone, boolean hasCompactDates) {

  private static final Pattern NUMBER = Pattern.compile("[+-]?[0-9]+(\\.[0-9]*)?([eE][+-]?\\d+)?");

  private static final String TIME_OF_DAY =
      "(?:(?:T| +)(?<hour>\\d{1,2}):(?<minute>\\d\\d)"
          + "(?::(?<second>\\d\\d)(?:[.,](?<fraction>\\d{1,9}))?)?)?";

  private static final String ZONE = " *(?<zone>Z|UTC|GMT|[+-]\\d\\d(?::?\\d\\d)?)?";

  private static final List<Pattern> UNAMBIGUOUS =
      List.of(
          Pattern.compile(
              "(?<year>-?\\d{4,6})(?<mark>[-/])(?<month>\\d{1,2})\\k<mark>(?<day>\\d{1,2})"
                  + TIME_OF_DAY
                  + ZONE,
              Pattern.CASE_INSENSITIVE),
          Pattern.compile(
              "(?<day>\\d{1,2})\\.(?<month>\\d{1,2})\\.(?<year>\\d{4})" + TIME_OF_DAY + ZONE,
              Pattern.CASE_INSENSITIVE));

  /**
   * A date without separators. As a Unix time it would be in the 1970s or centuries ahead. Ten
   * digits (a date and an hour) are not taken, since they are also seconds of the 2030s. Tools that
   * hold the column as floats append ".0".
   */
  private static final Pattern COMPACT =
      Pattern.compile(
          "(?<year>(?:1[789]|20)\\d\\d)(?<month>0[1-9]|1[0-2])(?<day>0[1-9]|[12]\\d|3[01])"
              + "(?:(?<hour>[0-2]\\d)(?<minute>[0-5]\\d)(?<second>\\d\\d)?)?(?:\\.0)?");

  /**
   * Other dates without separators, whose order of fields nothing tells: three pairs of digits with
   * an optional time of day, or a year at the end. As a Unix time they would be before 2002.
   */
  private static final Pattern AMBIGUOUS =
      Pattern.compile(
          ("(?:(?:YY MM DD|DD MM YY|MM DD YY)(?:[0-2]\\d[0-5]\\d[0-5]\\d)?"
                  + "|(?:DD MM|MM DD)(?:19|20)YY(?:[0-2]\\d[0-5]\\d)?)(?:\\.0)?")
              .replace("YY", "\\d\\d")
              .replace("MM", "(?:0[1-9]|1[0-2])")
              .replace("DD", "(?:0[1-9]|[12]\\d|3[01])"),
          Pattern.COMMENTS);

  private static final int NANO_DIGITS = 9;

  /** Uses the user's format, or infers the unit from the first times of the text. */
  static CsvTimes of(List<String> first, CsvSamples.Options options) {
    String format = options.timeFormat();
    ZoneId zone = Objects.requireNonNullElse(options.zone(), ZoneOffset.UTC);
    if (format != null) {
      Optional<EpochUnit> named = EpochUnit.of(format);
      if (named.isPresent()) {
        return new CsvTimes(named.get(), null, zone, false);
      }
      return new CsvTimes(EpochUnit.SECONDS, new DatePattern(format), zone, false);
    }
    List<String> numbers = first.stream().filter(CsvTimes::isNumber).toList();
    if (areMostly(COMPACT, numbers)) {
      return new CsvTimes(EpochUnit.SECONDS, null, zone, true);
    }
    double largest =
        numbers.stream().mapToDouble(text -> Math.abs(Double.parseDouble(text))).max().orElse(0);
    EpochUnit unit =
        EpochUnit.likely(largest)
            .filter(likely -> likely != EpochUnit.SPREADSHEET_DAYS)
            .orElse(EpochUnit.SECONDS);
    return new CsvTimes(unit, null, zone, false);
  }

  /** Half suffices, so that a mistyped date does not move all others to 1970. */
  private static boolean areMostly(Pattern form, List<String> numbers) {
    long dates = numbers.stream().filter(form.asMatchPredicate()).count();
    return dates > 0 && 2 * dates >= numbers.size();
  }

  /** Throws if the first times of a text would be read as Unix times, but look like dates. */
  static void refuseAmbiguous(List<String> first, CsvSamples.Options options) {
    List<String> numbers = first.stream().filter(CsvTimes::isNumber).toList();
    if (options.timeFormat() == null
        && !areMostly(COMPACT, numbers)
        && areMostly(AMBIGUOUS, numbers)) {
      throw new IllegalArgumentException(
          "the time \""
              + numbers.stream().filter(AMBIGUOUS.asMatchPredicate()).findFirst().orElseThrow()
              + "\" may be a date or a Unix time. Pass --time-format with its pattern, such as yyMMdd or ddMMyyyy, or with its unit, s or ms");
    }
  }

  /** Whether this is a date with an unambiguous field order, such as 31.1.2026 12:00. */
  static boolean isDate(String text) {
    return UNAMBIGUOUS.stream().anyMatch(form -> form.matcher(text).matches());
  }

  /** Whether this is a date without a zone. */
  static boolean isLocal(String text) {
    return UNAMBIGUOUS.stream()
        .map(form -> form.matcher(text))
        .anyMatch(date -> date.matches() && date.group("zone") == null);
  }

  static boolean isNumber(String text) {
    return NUMBER.matcher(text).matches();
  }

  /** Whether this is read as a number of {@link #unit}. */
  boolean isEpoch(String text) {
    return pattern == null && !hasCompactDates && isNumber(text);
  }

  /** Also true for a date that does not exist, which must be reported and is no title. */
  boolean looksLikeTime(String text) {
    return pattern == null ? isNumber(text) || isDate(text) : pattern.matches(text);
  }

  long ms(String text) {
    try {
      if (pattern != null) {
        return toEpochMs(pattern.parse(text));
      }
      if (NUMBER.matcher(text).matches()) {
        return hasCompactDates ? compactDate(text) : number(text);
      }
      for (Pattern form : UNAMBIGUOUS) {
        Matcher date = form.matcher(text);
        if (date.matches()) {
          return date(date);
        }
      }
    } catch (DateTimeException | ArithmeticException e) {
      throw new IllegalArgumentException(
          "expected a time, got \"" + text + "\": " + e.getMessage(), e);
    }
    throw new IllegalArgumentException(
        "expected a time such as 2026-01-31T12:00:00Z or in "
            + unit
            + " since 1970, got \""
            + text
            + "\". For other formats pass --time-format, such as 'd/M/yyyy H:mm' or"
            + " 'M/d/yyyy h:mm a'");
  }

  private long toEpochMs(TemporalAccessor date) {
    return date instanceof ZonedDateTime zoned
        ? zoned.toInstant().toEpochMilli()
        : ms(LocalDateTime.from(date));
  }

  private long compactDate(String text) {
    Matcher date = COMPACT.matcher(text);
    if (!date.matches()) {
      throw new DateTimeException("the other times are dates of 1700 to 2099, yyyyMMdd[HHmm[ss]]");
    }
    return ms(wholeSeconds(date));
  }

  private long number(String text) {
    BigDecimal count = EpochUnit.count(text);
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
        wholeSeconds(date)
            .withNano(Integer.parseInt(fraction + "0".repeat(NANO_DIGITS - fraction.length())));
    String zoneText = date.group("zone");
    if (zoneText == null) {
      return ms(local);
    }
    boolean isOffset = zoneText.startsWith("+") || zoneText.startsWith("-");
    return local.toInstant(isOffset ? ZoneOffset.of(zoneText) : ZoneOffset.UTC).toEpochMilli();
  }

  private static LocalDateTime wholeSeconds(Matcher date) {
    return LocalDateTime.of(
        number(date, "year"),
        number(date, "month"),
        number(date, "day"),
        number(date, "hour"),
        number(date, "minute"),
        number(date, "second"));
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
          "a clock change in "
              + zone
              + (offsets.isEmpty() ? " skips that time" : " makes that time ambiguous")
              + ". Save the times in UTC");
    }
    return local.toInstant(offsets.getFirst()).toEpochMilli();
  }
}
