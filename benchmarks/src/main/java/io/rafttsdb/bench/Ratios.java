package io.rafttsdb.bench;

import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/** Summarizes how two systems compare over several rounds. */
final class Ratios {

  private Ratios() {}

  static <R> void print(String name, List<R> rounds, ToDoubleFunction<R> ratio) {
    DoubleSummaryStatistics logs =
        rounds.stream().mapToDouble(ratio).map(Math::log).summaryStatistics();
    System.out.printf(
        Locale.ROOT,
        "  %s: geometric mean %.2f, rounds from %.2f to %.2f%n",
        name,
        Math.exp(logs.getAverage()),
        Math.exp(logs.getMin()),
        Math.exp(logs.getMax()));
  }
}
