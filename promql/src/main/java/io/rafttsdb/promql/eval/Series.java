package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.storage.model.Labels;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A buffered series, for operators that need several at once. */
final class Series {

  /** Replaces a series that was passed on, so that it can be garbage collected. */
  private static final Series GONE = new Series(Labels.EMPTY, new double[0]);

  static final Comparator<Series> BY_LABELS = Comparator.comparing(series -> series.labels);

  final Labels labels;
  final double[] column;

  Series(Labels labels, double[] column) {
    this.labels = labels;
    this.column = column;
  }

  private long bytes() {
    return Kept.of(labels, column);
  }

  /** A vector's series, held against the budget until {@link #release}. */
  static List<Series> collect(Evaluator evaluator, Expr expr, Grid grid) {
    List<Series> collected = new ArrayList<>();
    Budget budget = evaluator.budget;
    evaluator.vector(
        expr,
        grid,
        (labels, column) -> {
          budget.hold(column.length);
          Series series = new Series(labels, column);
          budget.keep(series.bytes());
          collected.add(series);
        });
    return collected;
  }

  /** Empties the map; the series stay held against the budget. */
  static List<Series> takeAll(Map<Labels, double[]> byLabels) {
    List<Series> all = new ArrayList<>(byLabels.size());
    byLabels.forEach((labels, column) -> all.add(new Series(labels, column)));
    byLabels.clear();
    return all;
  }

  /** At which steps any of them has a value. */
  static boolean[] presence(List<Series> all, Grid grid) {
    boolean[] any = new boolean[grid.count()];
    for (Series series : all) {
      for (int i = 0; i < any.length; i++) {
        any[i] |= !Column.isAbsent(series.column[i]);
      }
    }
    return any;
  }

  /**
   * Releases the sample count; the memory stays accounted until the series are passed on or
   * dropped.
   */
  static void release(Budget budget, List<Series> collected) {
    if (!collected.isEmpty()) {
      budget.release((long) collected.size() * collected.getFirst().column.length);
    }
  }

  /** Releases all series and passes them to the sink, which accounts for those that it keeps. */
  static void emitAll(Budget budget, List<Series> collected, SeriesSink sink) {
    release(budget, collected);
    for (int i = 0; i < collected.size(); i++) {
      Series series = collected.set(i, GONE);
      budget.drop(series.bytes());
      budget.work(series.labels, series.column.length);
      sink.accept(series.labels, series.column);
    }
  }

  static void drop(Budget budget, List<Series> collected) {
    for (Series series : collected) {
      budget.drop(series.bytes());
    }
    collected.clear();
  }

  /** Merges series whose labels have become equal; two values at the same step are an error. */
  static final class SeriesMerge implements SeriesSink {

    static final String SAME_LABELS = "vector cannot contain metrics with the same labelset";

    private final Budget budget;
    private final Map<Labels, double[]> byLabels = new LinkedHashMap<>();

    SeriesMerge(Budget budget) {
      this.budget = budget;
    }

    @Override
    public void accept(Labels labels, double[] column) {
      double[] merged = byLabels.get(labels);
      if (merged == null) {
        budget.hold(column.length);
        budget.keep(Kept.of(labels, column));
        byLabels.put(labels, column);
        return;
      }
      for (int i = 0; i < column.length; i++) {
        if (!Column.isAbsent(column[i])) {
          if (!Column.isAbsent(merged[i])) {
            throw new EvaluationError(SAME_LABELS);
          }
          merged[i] = column[i];
        }
      }
    }

    /**
     * Emits all series. For a single step they come in order of first appearance, as in Prometheus.
     * For several they are sorted by labels, so that the order does not depend on which steps are
     * evaluated together.
     */
    void flush(SeriesSink sink) {

      List<Series> all = takeAll(byLabels);
      if (!all.isEmpty() && all.getFirst().column.length > 1) {
        all.sort(budget.counting(BY_LABELS));
      }
      emitAll(budget, all, sink);
    }
  }

  /**
   * Receives the series of a vector one by one, in the vector's order.
   *
   * <p>No label set comes twice. The sink owns the column: it may change it, and the producer
   * neither reads nor reuses it.
   */
  @FunctionalInterface
  public interface SeriesSink {
    void accept(Labels labels, double[] column);
  }
}
