package io.rafttsdb.cli.terminal;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;

/** A table whose columns are as wide as their widest cell, ignoring very long cells. */
public final class TextTable {

  private static final String GAP = "  ";

  /** A longer cell does not widen its column. */
  private static final int WIDTH_MAX = 200;

  private final List<List<String>> rows = new ArrayList<>();

  public TextTable(List<String> head) {
    rows.add(head);
  }

  public void add(List<String> cells) {
    rows.add(cells.stream().map(cell -> Terminal.escaped(cell.replace('\n', ' '))).toList());
  }

  /** Prints the table, with numeric columns right-aligned. */
  public void print(PrintWriter out) {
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
