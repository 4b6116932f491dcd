package io.rafttsdb.bench;

import java.util.List;
import java.util.Locale;

/** Prints tables of figures. */
final class Markdown {

  private Markdown() {}

  static void header(String first, List<String> others) {
    System.out.println();
    row(first, others);
    System.out.println("|---|" + "---:|".repeat(others.size()));
  }

  static void row(String first, List<String> others) {
    System.out.println("| " + first + " | " + String.join(" | ", others) + " |");
  }

  static String number(double value, int decimals) {
    return String.format(Locale.ROOT, "%,." + decimals + "f", value);
  }
}
