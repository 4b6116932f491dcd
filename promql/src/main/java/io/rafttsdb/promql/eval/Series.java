package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Costs;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.storage.model.Labels;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A buffered series, for operators that need several at once. */
final class Series {

  /** Replaces a series that was passed on, so that it can be garbage collected. */
  private static final Series GONE = new Series(Labels.EMPTY, Column.EMPTY);

  static final Comparator<Series> BY_LABELS = Comparator.comparing(series -> series.labels);

  final Labels labels;

  /** Empty while the series has {@link #merged} values. */
  Column column;

  private int count; // of the values that it was given
  private @Nullable StepTable merged; // only inside a SeriesMerge

  Series(Labels labels, Column column) {
    this.labels = labels;
    this.count = column.count();
    this.column = column.compact(count);
  }

  private long bytes() {
    return Kept.of(labels, column);
  }

  /** Counts its values and memory against the budget, until it is emitted or dropped. */
  Series hold(Budget budget) {
    budget.hold(count);
    budget.keep(bytes());
    return this;
  }

  /** The first step at which both have a value; the greatest int if there is none. */
  int overlap(Column other) {
    for (int i = 0; i < other.size(); i++) {
      int step = other.step(i);
      if (other.has(i) && !Column.isAbsent(merged == null ? column.at(step) : merged.at(step))) {
        return step;
      }
    }
    return Integer.MAX_VALUE;
  }

  /** A vector's series, all {@link #hold held}. */
  static List<Series> collect(Evaluator evaluator, Expr expr, Grid grid) {
    List<Series> collected = new ArrayList<>();
    evaluator.vector(
        expr,
        grid,
        (labels, column) -> collected.add(new Series(labels, column).hold(evaluator.budget)));
    return collected;
  }

  /** At which steps any of them has a value. */
  static boolean[] presence(List<Series> all, Grid grid) {
    boolean[] any = new boolean[grid.count()];
    for (Series series : all) {
      for (int i = 0; i < series.column.size(); i++) {
        any[series.column.step(i)] |= series.column.has(i);
      }
    }
    return any;
  }

  /** Releases all series and passes them to the sink, which accounts for those that it keeps. */
  static void emitAll(Budget budget, List<Series> collected, SeriesSink sink) {
    collected.forEach(series -> budget.release(series.count));
    for (int i = 0; i < collected.size(); i++) {
      Series series = collected.set(i, GONE);
      budget.drop(series.bytes());
      Column column = series.column;
      if (series.merged != null) {
        column = series.merged.column();
        series.merged.free();
      }
      budget.work(series.labels, column.size() + 1L);
      sink.accept(series.labels, column);
    }
  }

  static void drop(Budget budget, List<Series> collected) {
    for (Series series : collected) {
      budget.release(series.count);
      budget.drop(series.bytes());
    }
    collected.clear();
  }

  /** Merges series whose labels have become equal; two values at the same step are an error. */
  static final class SeriesMerge implements SeriesSink {

    static final String SAME_LABELS = "vector cannot contain metrics with the same labelset";

    private final Budget budget;
    private final Costs ofTables;
    private final Grid grid;
    private final Map<Labels, Series> byLabels = new LinkedHashMap<>();

    SeriesMerge(Budget budget, Grid grid) {
      this.budget = budget;
      this.ofTables = budget.costs();
      this.grid = grid;
    }

    @Override
    public void accept(Labels labels, Column column) {
      add(new Series(labels, column));
    }

    Set<Labels> labels() {
      return byLabels.keySet();
    }

    boolean has(Labels labels) {
      return byLabels.containsKey(labels);
    }

    /** The first series with some labels receives the values of the later ones. */
    void add(Series series) {
      Series first = byLabels.putIfAbsent(series.labels, series);
      if (first == null) {
        series.hold(budget);
      } else if (first.overlap(series.column) < grid.count()) {
        throw new EvaluationError(SAME_LABELS);
      } else if (series.count > 0) {
        budget.hold(series.count);
        first.count += series.count;
        table(first).put(series.column);
      }
    }

    private StepTable table(Series series) {
      StepTable table = series.merged;
      if (table == null) {
        table = new StepTable(1, grid, ofTables);
        table.put(series.column);
        budget.drop(series.column.cellBytes());
        series.column = Column.EMPTY;
        series.merged = table;
      }
      return table;
    }

    /**
     * Emits all series. For a single step they come in order of first appearance, as in Prometheus.
     * For several they are sorted by labels, so that the order does not depend on which steps are
     * evaluated together.
     */
    void flush(SeriesSink sink) {
      List<Series> all = new ArrayList<>(byLabels.values());
      byLabels.clear();
      if (grid.count() > 1) {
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
    void accept(Labels labels, Column column);
  }
}
