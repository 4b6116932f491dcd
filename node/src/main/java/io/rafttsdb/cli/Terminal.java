package io.rafttsdb.cli;

import java.io.Console;
import java.io.FilterWriter;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * Makes untrusted text, such as labels, safe for a terminal. Control characters and bidirectional
 * overrides are printed as PromQL escapes, such as {@code \x1b}.
 */
final class Terminal extends FilterWriter {

  private Terminal(Writer out) {
    super(out);
  }

  /** Whether the output goes to a terminal rather than to a file or a pipe. */
  @SuppressWarnings("SystemConsoleNull") // whether it is null depends on the JVM's console
  static boolean isInteractive() {
    Console console = System.console();
    return console != null && console.isTerminal();
  }

  /** The writer for data: escaped on a terminal, exact otherwise. */
  static PrintWriter data(PrintWriter out) {
    return isInteractive() ? new PrintWriter(new Terminal(out), true) : out;
  }

  static String escaped(String text) {
    StringBuilder plain = null;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      boolean control = isControl(c);
      if (control && plain == null) {
        plain = new StringBuilder(text.substring(0, i));
      }
      if (plain != null) {
        plain.append(control ? escaped(c) : String.valueOf(c));
      }
    }
    return plain == null ? text : plain.toString();
  }

  private static boolean isControl(char c) {
    return (Character.isISOControl(c) && c != '\n' && c != '\t')
        || (c >= '\u202a' && c <= '\u202e')
        || (c >= '\u2066' && c <= '\u2069');
  }

  private static String escaped(char c) {
    HexFormat hex = HexFormat.of();
    return c < 0x80 ? "\\x" + hex.toHexDigits((byte) c) : "\\u" + hex.toHexDigits(c);
  }

  @Override
  public void write(int c) throws IOException {
    out.write(escaped(String.valueOf((char) c)));
  }

  @Override
  public void write(char[] text, int from, int length) throws IOException {
    out.write(escaped(new String(text, from, length)));
  }

  @Override
  public void write(String text, int from, int length) throws IOException {
    out.write(escaped(text.substring(from, from + length)));
  }

  /** A table whose columns are as wide as their widest cell, ignoring very long cells. */
  static final class TextTable {

    private static final String GAP = "  ";

    /** A longer cell does not widen its column. */
    private static final int WIDTH_MAX = 200;

    private final List<List<String>> rows = new ArrayList<>();

    TextTable(List<String> head) {
      rows.add(head);
    }

    void add(List<String> cells) {
      rows.add(cells.stream().map(cell -> Terminal.escaped(cell.replace('\n', ' '))).toList());
    }

    /** Prints the table, with numeric columns right-aligned. */
    void print(PrintWriter out) {
      int columns = rows.getFirst().size();
      int[] widths = new int[columns];
      boolean[] numbers = new boolean[columns];
      for (int column = 0; column < columns; column++) {
        boolean number = rows.size() > 1;
        for (int row = 0; row < rows.size(); row++) {
          String cell = rows.get(row).get(column);
          if (cell.length() <= WIDTH_MAX) {
            widths[column] = Math.max(widths[column], cell.length());
          }
          number &= row == 0 || cell.matches("-?[0-9.]+(e[-+]?[0-9]+)?|[-+]Inf|NaN|\\?");
        }
        numbers[column] = number;
      }
      for (List<String> row : rows) {
        StringBuilder line = new StringBuilder();
        for (int column = 0; column < columns; column++) {
          String cell = row.get(column);
          String pad = " ".repeat(Math.max(0, widths[column] - cell.length()));
          line.append(column == 0 ? "" : GAP).append(numbers[column] ? pad + cell : cell + pad);
        }
        out.println(line.toString().stripTrailing());
      }
    }
  }
}
