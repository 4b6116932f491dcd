package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.value.Column;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SeriesView;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Evaluates {@link PushedColumns} for some series, and tells which one each column came from.
 * Columns are ordered by those labels, since their own may lack the name and sort differently.
 */
final class ColumnTrace {
  @FunctionalInterface
  interface Sink {
    void accept(Labels stored, Labels labels, Column column);
  }

  final PushedColumns pushed;

  /** What the evaluator must find for the selector. Empty outside of {@link #evaluate}. */
  final List<SeriesView> run = new ArrayList<>();

  private int next; // in the run

  ColumnTrace(PushedColumns pushed) {
    this.pushed = pushed;
  }

  /** {@code skipped} gets the series without a column. */
  void evaluate(Evaluator evaluator, List<SeriesView> series, Sink sink, Consumer<Labels> skipped) {
    if (series.isEmpty()) {
      return;
    }
    run.addAll(series);
    next = 0;
    pushed.evaluate(
        evaluator,
        (labels, column) -> {
          Labels stored = run.get(next++).labels();
          while (!stored.equals(labels) && !evaluator.names.without(stored).equals(labels)) {
            skipped.accept(stored);
            stored = run.get(next++).labels();
          }
          sink.accept(stored, labels, column);
        });
    run.subList(next, run.size()).forEach(each -> skipped.accept(each.labels()));
    run.clear();
  }
}
