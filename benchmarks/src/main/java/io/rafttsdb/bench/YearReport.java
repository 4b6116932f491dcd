package io.rafttsdb.bench;

import io.rafttsdb.bench.Contender.Tuned;
import io.rafttsdb.bench.QueryTurns.Times;
import io.rafttsdb.bench.YearQueries.Query;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.BiPredicate;
import java.util.function.IntFunction;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Compares the times and answers of the first system with those of each other one. */
record YearReport(List<Tuned> systems, List<Row> rows) {

  /** Shorter queries mostly measure HTTP. */
  private static final int LARGE_QUERY_MS = 10;

  /** The turns are in the order of the systems. */
  record Row(Query query, List<QueryTurns> turns) {

    boolean isComparable(int other) {
      return turns.getFirst().isAnswered() && turns.get(other).isAnswered();
    }

    double ratio(int other, ToDoubleFunction<Times> figure) {
      return turns.getFirst().median(figure) / turns.get(other).median(figure);
    }

    boolean isLarge(int other) {
      return Math.max(
              turns.getFirst().median(Times::wallMs), turns.get(other).median(Times::wallMs))
          > LARGE_QUERY_MS;
    }
  }

  void printTimes() {
    List<String> columns = new ArrayList<>(systems.stream().map(Tuned::name).toList());
    columns.addAll(ofOthers(other -> "ratio to " + systems.get(other).name()));
    Markdown.header("CPU / wall ms", columns);
    for (Row row : rows) {
      List<String> cells = new ArrayList<>(row.turns.stream().map(QueryTurns::cell).toList());
      cells.addAll(ofOthers(other -> row.isComparable(other) ? means(List.of(row), other) : ""));
      Markdown.row("`" + row.query.name() + "`", cells);
    }
    if (systems.size() > 1) {
      printMeans();
    }
  }

  private void printMeans() {
    Markdown.header(
        "geometric mean, CPU / wall (queries)",
        ofOthers(other -> "ratio to " + systems.get(other).name()));
    printMean("all that both answer", (_, _) -> true);
    printMean("over " + LARGE_QUERY_MS + " ms in either", Row::isLarge);
    for (String group : List.of("steady", "slo", "pods", "lookup")) {
      printMean("`" + group + "_*`", (row, _) -> row.query.name().startsWith(group));
    }
    System.out.println();
    for (int i = 1; i < systems.size(); i++) {
      List<Row> slower =
          comparable(i, (row, other) -> row.isLarge(other) && row.ratio(other, Times::wallMs) > 1);
      System.out.printf(
          Locale.ROOT,
          "- Over %d ms, and slower than %s: %s%n",
          LARGE_QUERY_MS,
          systems.get(i).name(),
          slower.isEmpty() ? "none" : slower.stream().map(row -> row.query.name()).toList());
    }
  }

  private void printMean(String name, BiPredicate<Row, Integer> isCounted) {
    Markdown.row(
        name,
        ofOthers(other -> {
          List<Row> counted = comparable(other, isCounted);
          return counted.isEmpty() ? "" : means(counted, other) + " (" + counted.size() + ")";
        }));
  }

  private List<Row> comparable(int other, BiPredicate<Row, Integer> isCounted) {
    return rows.stream()
        .filter(row -> row.isComparable(other) && isCounted.test(row, other))
        .toList();
  }

  private List<String> ofOthers(IntFunction<String> cell) {
    return IntStream.range(1, systems.size()).mapToObj(cell).toList();
  }

  private static String means(List<Row> rows, int other) {
    return mean(rows, other, Times::cpuMs) + " / " + mean(rows, other, Times::wallMs);
  }

  private static String mean(List<Row> rows, int other, ToDoubleFunction<Times> figure) {
    double logs = rows.stream().mapToDouble(row -> Math.log(row.ratio(other, figure))).sum();
    return Markdown.number(Math.exp(logs / rows.size()), 2);
  }

  /** Returns whether this version of ours has answered every query. */
  boolean printFailures() {
    boolean isWell = true;
    for (int i = 0; i < systems.size(); i++) {
      for (Row row : rows) {
        QueryTurns turns = row.turns.get(i);
        if (!turns.isAnswered()) {
          System.out.println(
              "- " + systems.get(i).name() + ", " + row.query.name() + ": " + turns.failure());
          isWell &=
              !(systems.get(i).base() instanceof Contender.RaftTsdb ours) || ours.isBaseline();
        }
      }
    }
    return isWell;
  }

  /**
   * Returns whether all panels agree, but for VictoriaMetrics's, whose functions differ by design.
   * A lookup may list more than its range has, and any series up to its limit.
   */
  boolean printDifferences() throws IOException {
    boolean isWell = true;
    for (int other = 1; other < systems.size(); other++) {
      boolean mayDiffer =
          Stream.of(systems.getFirst(), systems.get(other))
              .anyMatch(system -> system.base() instanceof Contender.VictoriaMetrics);
      List<Row> both = comparable(other, (_, _) -> true);
      int equal = 0;
      Markdown.header(
          "different answers", List.of(systems.getFirst().name(), systems.get(other).name()));
      for (Row row : both) {
        byte[] first = row.turns.getFirst().answer();
        byte[] second = row.turns.get(other).answer();
        if (QueryAnswer.areSame(first, second)) {
          equal++;
        } else {
          Markdown.row(
              "`" + row.query.name() + "`",
              List.of(QueryAnswer.summary(first), QueryAnswer.summary(second)));
          isWell &= mayDiffer || !row.query.isPanel();
        }
      }
      System.out.println("\n" + equal + " of " + both.size() + " answers are equal.");
    }
    return isWell;
  }
}
