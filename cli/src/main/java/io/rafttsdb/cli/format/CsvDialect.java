package io.rafttsdb.cli.format;

import io.rafttsdb.cli.format.SampleReader.ReadingReport;
import io.rafttsdb.node.text.EpochUnit;
import io.rafttsdb.storage.model.Samples;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The dialect of a CSV text, inferred from its first records and the user's options. {@code passed}
 * is the number of records to skip: the header and anything above them. {@code firstTime} is that
 * of the record after them, or empty. {@code fractionLabels} are the label columns that look like
 * further values.
 */
record CsvDialect(
    char separator,
    int passed,
    CsvColumns columns,
    CsvTimes times,
    CsvNumbers numbers,
    String firstTime,
    List<String> fractionLabels) {

  /** The header must be within this many records of the start. */
  static final int ABOVE_MAX = 32;

  private static final int SHOWN_RECORDS = 1000;
  private static final String SEPARATOR_LINE = "sep=";
  static final char[] SEPARATORS = {',', ';', '\t', '|'};
  private static final String PLAIN_TIME = "time";

  private record Table(char separator, List<List<String>> records, int headerRow) {
    int columns() {
      return headerRow < 0 ? 0 : records.get(headerRow).size();
    }
  }

  /**
   * Infers the dialect from the start of the text, or throws with the option that the user must
   * give.
   */
  static CsvDialect of(String start, CsvSamples.Options options) throws IOException {
    Table table = new Table(',', List.of(), -1);
    String line = start.substring(0, Math.min(start.length(), 6)).replace("\"", "");
    boolean isStated = line.startsWith(SEPARATOR_LINE) && line.length() > SEPARATOR_LINE.length();
    char stated = isStated ? line.charAt(SEPARATOR_LINE.length()) : 0;
    for (char separator : SEPARATORS) {
      if (!isStated || separator == stated) {
        List<List<String>> records = CsvRecords.first(start, separator, SHOWN_RECORDS);
        Table other = new Table(separator, records, headerRowOf(records, options));
        table = other.columns() > table.columns() ? other : table;
      }
    }
    if (table.columns() == 0) {
      throw new IllegalArgumentException(
          "expected a header with label names, then time,value; got "
              + start.lines().findFirst().orElse("nothing")
              + ". Name the columns, as in --columns room,time,value");
    }
    return of(table, options);
  }

  /** The index of the title record; -1 if none is recognized. */
  private static int headerRowOf(List<List<String>> records, CsvSamples.Options options) {
    int count = options.columns().size();
    for (int i = 0; i < Math.min(ABOVE_MAX, records.size()); i++) {
      List<String> cells = records.get(i);
      boolean isFound =
          count == 0
              ? CsvColumns.isHeader(header(cells))
                  || (i + 1 < records.size() && isDated(cells, records.get(i + 1)))
              : withoutEnd(cells).size() == count
                  || (cells.size() == count && hasTime(cells, options));
      if (isFound && (!CsvAnnotations.isOne(cells) || isHeadless(cells, options))) {
        return i;
      }
    }
    return -1;
  }

  private static boolean isHeadless(List<String> cells, CsvSamples.Options options) {
    return !options.columns().isEmpty() && hasTime(cells, options);
  }

  private static boolean isDated(List<String> cells, List<String> next) {
    return cells.size() == next.size()
        && cells.size() > 1
        && dated(header(cells), next).size() == 1;
  }

  private static List<Integer> dated(List<String> header, List<String> next) {
    return IntStream.range(0, header.size())
        .filter(i -> CsvTimes.isDate(next.get(i)) && !header.get(i).isEmpty())
        .filter(i -> !CsvTimes.isDate(header.get(i)))
        .boxed()
        .toList();
  }

  private static CsvDialect of(Table table, CsvSamples.Options options) {
    List<List<String>> all = table.records;
    int first = table.headerRow + 1;
    List<String> header = new ArrayList<>(header(all.get(table.headerRow)));
    if (!options.columns().isEmpty()) {
      header = options.columns();
      first -= hasTime(all.get(table.headerRow), options) ? 1 : 0;
    } else if (!CsvColumns.isHeader(header)) {
      header.set(dated(header, all.get(first)).getFirst(), PLAIN_TIME);
    }
    int count = header.size();
    List<List<String>> records =
        all.subList(first, all.size()).stream().filter(cells -> cells.size() >= count).toList();
    CsvColumns columns = CsvColumns.of(header, records, options);
    CsvNumbers numbers =
        CsvNumbers.of(
            columns.values().keySet().stream()
                .flatMap(i -> records.stream().map(cells -> cells.get(i)))
                .toList(),
            table.separator,
            options);
    List<String> times =
        records.stream().map(cells -> numbers.withPoint(columns.time(cells))).toList();
    CsvTimes.refuseAmbiguous(times, options);
    boolean isFirstWhole = first < all.size() && all.get(first).size() >= count;
    String firstTime = isFirstWhole ? times.getFirst() : "";
    return new CsvDialect(
        table.separator,
        first,
        columns,
        CsvTimes.of(times, options),
        numbers,
        firstTime,
        options.columns().isEmpty() ? columns.labelsOfFractions(records) : List.of());
  }

  /** The time of a record of this text; {@code table} may have begun further down. */
  long timestampMs(CsvColumns table, List<String> cells) {
    return times.ms(numbers.withPoint(table.time(cells)));
  }

  /** Whether a record has a time in the column that the user named, and so is data. */
  private static boolean hasTime(List<String> cells, CsvSamples.Options options) {
    String time = CsvColumns.time(CsvColumns.timesOf(options.columns()), cells).replace(',', '.');
    return CsvTimes.of(List.of(time), options).looksLikeTime(time);
  }

  /** A record's cells as a header, stripped of white space even inside quotes. */
  static List<String> header(List<String> cells) {
    return withoutEnd(cells).stream().map(String::strip).toList();
  }

  /** Without the empty cells that trailing separators produce. */
  static List<String> withoutEnd(List<String> cells) {
    int size = cells.size();
    while (size > 1 && cells.get(size - 1).isEmpty()) {
      size--;
    }
    return cells.subList(0, size);
  }

  /** Whether this is what {@code export} writes, which needs no explanation. */
  private boolean isPlain() {
    int count = columns.header().size();
    return separator == ','
        && passed == 1
        && numbers.mark() == '.'
        && !times.hasCompactDates()
        && times.unit() == EpochUnit.SECONDS
        && columns.header().subList(Math.max(0, count - 2), count).equals(CsvSamples.TAIL);
  }

  /** Reports what was inferred. */
  void describe(ReadingReport report, CsvSamples.Options options) {
    if (options.timeFormat() == null && times.isEpoch(firstTime)) {
      report.assume(times.unit());
    }
    if (!isPlain()) {
      report.note(
          "read as: "
              + columns.text()
              + (separator == ',' ? "" : "; \"" + separator + "\" between cells")
              + (numbers.mark() == '.' ? "" : "; decimal commas")
              + (passed > (options.columns().isEmpty() ? 1 : 0)
                  ? "; samples from record " + (passed + 1) + " on"
                  : "")
              + (times.isEpoch(firstTime) ? "; times in " + times.unit() : ""));
    }
    for (String title : fractionLabels) {
      report.note(
          "warning: the column \""
              + title
              + "\" has numbers with fractions, but is read as a label, so each number makes a new"
              + " series. To skip it, give it an empty name in --columns");
    }
    if (times.hasCompactDates()) {
      report.note(
          "times were read as dates, yyyyMMdd[HHmm[ss]]; for Unix times, pass --time-format s or ms");
    }
    if (options.zone() == null && (times.hasCompactDates() || CsvTimes.isLocal(firstTime))) {
      report.note("dates without a zone were read as UTC; use --time-zone to change that");
    }
  }

  /** Decimal numbers, optionally with spaces between thousands and a unit at the end. */
  record CsvNumbers(char mark, String unit) {

    private static final Pattern POINT =
        Pattern.compile("[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([eE][+-]?\\d+)?");

    /** Ambiguous: one mark followed by three digits may be a decimal or a thousands separator. */
    private static final Pattern AMBIGUOUS = Pattern.compile("[+-]?[1-9]\\d{0,2}[.,]\\d{3}");

    /** A number in any locale, with any unit after it, but not an IP address. */
    private static final Pattern ANY =
        Pattern.compile(
            "(?!\\d+\\.\\d+\\.\\d+\\.\\d+$)[+-]?[.,]?[0-9][0-9.,]*+([eE][+-]?\\d+)?"
                + "(\\s?[^0-9.,:/-]{1,12})?");

    /** Plain, no-break, thin and narrow no-break spaces. */
    private static final Pattern SPACE = Pattern.compile("[ \u00a0\u2009\u202f]");

    private static final Pattern GROUPED =
        Pattern.compile("[+-]?[1-9]\\d{0,2}(?:" + SPACE.pattern() + "\\d{3}){1,9}(?!\\d)");

    /** May as well be a label's value, such as a serial number. */
    private static final Pattern DIGIT_GROUPS = Pattern.compile("\\+?\\d++ [\\d ]++");

    private static final char MINUS_SIGN = '\u2212';

    /** Uses the user's decimal mark or infers it from the first values; throws if ambiguous. */
    static CsvNumbers of(List<String> first, char separator, CsvSamples.Options options) {
      Character stated = options.decimalMark();
      if (stated != null) {
        return new CsvNumbers(stated, options.unit());
      }
      String ambiguous = null;
      boolean hasPoint = false;
      boolean hasComma = false;
      for (String each : first) {
        String text = plain(withoutUnit(each, options.unit()));
        if (AMBIGUOUS.matcher(text).matches()) {
          ambiguous = ambiguous == null || text.contains(",") ? text : ambiguous;
        } else {
          hasPoint |= POINT.matcher(text).matches() && text.contains(".");
          hasComma |=
              text.indexOf('.') < 0
                  && POINT.matcher(text.replace(',', '.')).matches()
                  && text.contains(",");
        }
      }
      boolean isEnglish = separator == ',' && (ambiguous == null || ambiguous.contains("."));
      if (hasPoint == hasComma && ambiguous != null && !isEnglish) {
        throw new IllegalArgumentException(
            "\""
                + ambiguous
                + "\" has either a decimal mark or a thousands separator: pass --decimal-mark"
                + " . or --decimal-mark ,");
      }
      return new CsvNumbers(hasComma && !hasPoint ? ',' : '.', options.unit());
    }

    static boolean isLikeNumber(String text) {
      return ANY.matcher(DIGIT_GROUPS.matcher(text).matches() ? text : plain(text)).matches()
          || special(text) != null;
    }

    /** With an ASCII minus, and without the spaces between thousands. */
    private static String plain(String text) {
      String signed = text.replace(MINUS_SIGN, '-');
      Matcher grouped = GROUPED.matcher(signed);
      return grouped.lookingAt()
          ? SPACE.matcher(grouped.group()).replaceAll("") + signed.substring(grouped.end())
          : signed;
    }

    private static String withoutUnit(String text, String unit) {
      return text.endsWith(unit) ? text.substring(0, text.length() - unit.length()).strip() : text;
    }

    String withPoint(String number) {
      return mark == ',' ? number.replace(',', '.') : number;
    }

    long bits(String text) {
      Long special = special(text);
      if (special != null) {
        return special;
      }
      String number = plain(withoutUnit(text, unit));
      if (mark == ',') {
        number = number.indexOf('.') < 0 ? number.replace(',', '.') : "";
      }
      if (POINT.matcher(number).matches()) {
        double value = Double.parseDouble(number);
        if (!Double.isInfinite(value)) {
          return Double.doubleToRawLongBits(value);
        }
      }
      throw new IllegalArgumentException(
          "expected a number" + form() + ", got \"" + text + "\"" + hint(plain(text)));
    }

    private String form() {
      return (mark == ',' ? " with a decimal comma" : "")
          + (unit.isEmpty() ? "" : " and the unit " + unit);
    }

    private String hint(String text) {
      if (!ANY.matcher(text).matches()) {
        // Dashes and spaces of other kinds look just like the right ones.
        return text.codePoints()
            .filter(c -> c > '~' && !Character.isLetter(c))
            .mapToObj(c -> String.format(Locale.ROOT, ". It contains the character U+%04X", c))
            .findFirst()
            .orElse("");
      }
      String digits = text.replaceFirst("[^0-9]+$", "");
      String rest = text.substring(digits.length()).strip();
      if (!rest.isEmpty() && !rest.equals(unit)) {
        return ". If all values have this unit, --unit \"" + rest + "\" strips it";
      }
      return ". Remove thousands separators, or set the decimal mark with --decimal-mark";
    }

    private static @Nullable Long special(String text) {
      return switch (text.toLowerCase(Locale.ROOT)) {
        case CsvSamples.STALE -> (Long) Samples.STALE;
        case "nan" -> (Long) Double.doubleToRawLongBits(Double.NaN);
        case "+inf", "inf", "+infinity", "infinity" ->
            (Long) Double.doubleToRawLongBits(Double.POSITIVE_INFINITY);
        case "-inf", "-infinity" -> (Long) Double.doubleToRawLongBits(Double.NEGATIVE_INFINITY);
        default -> null;
      };
    }
  }
}
