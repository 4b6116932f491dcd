package io.rafttsdb.cli.format;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Writes records of CSV (RFC 4180), which {@link CsvReader} reads. */
public final class CsvLine {

  private CsvLine() {}

  /** A record of several lines has all cells quoted, or it could pass for two stray quotes. */
  public static String of(List<String> cells) {
    boolean hasBreak = cells.stream().anyMatch(CsvLine::hasBreak);
    return cells.stream()
        .map(cell -> hasBreak || needsQuotes(cell) ? quoted(cell) : cell)
        .collect(Collectors.joining(","));
  }

  static boolean hasBreak(String text) {
    return hasAny(text, "\r\n");
  }

  private static boolean needsQuotes(String cell) {
    return !cell.equals(cell.strip()) || hasAny(cell, ",\""); // readers strip white space
  }

  private static boolean hasAny(String cell, String characters) {
    for (int i = 0; i < characters.length(); i++) {
      if (cell.indexOf(characters.charAt(i)) >= 0) {
        return true;
      }
    }
    return false;
  }

  private static String quoted(String cell) {
    return '"' + cell.replace("\"", "\"\"") + '"';
  }

  /** Numbers such as {@code -5} and {@code +Inf} are not formulas. */
  private static final Pattern NUMBER = Pattern.compile("[-+]?(\\d[\\d.]*(e[-+]?\\d+)?|Inf)|-");

  /** A formula, or text that looks like an already escaped one. */
  private static final Pattern FORMULA = Pattern.compile("(?s)'*[-=+@\t\r].*");

  private static final String MARK = "'";

  /**
   * Guards against CSV injection: a spreadsheet would evaluate a label value such as {@code =1+1},
   * but shows it as text after a leading apostrophe.
   */
  public static String spreadsheetCell(String value) {
    return FORMULA.matcher(value).matches() && !NUMBER.matcher(value).matches()
        ? MARK + value
        : value;
  }

  public static String cellValue(String cell) {
    return cell.startsWith(MARK) && FORMULA.matcher(cell).matches() ? cell.substring(1) : cell;
  }
}
