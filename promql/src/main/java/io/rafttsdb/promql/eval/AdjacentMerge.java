package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Series.SeriesMerge;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.storage.model.Labels;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Drops the names after a range function. It emits what {@link Evaluator#withoutNames} does, but
 * holds only the series that it is merging. So a sum of rates over several metrics needs memory for
 * its groups, and not for all rates. For that it has the series of the range come in the order of
 * the result, where those that merge are adjacent.
 */
record AdjacentMerge(Evaluator evaluator, Expr range, Grid grid) {

  /** The producer emits a column for some of the series of the range, in their order. */
  void withoutNames(SeriesSink sink, Consumer<SeriesSink> producer) {
    if (evaluator.staysDistinct(range)) {
      producer.accept((labels, column) -> sink.accept(evaluator.names.without(labels), column));
    } else if (grid.count() == 1 && evaluator.plan.query.count() == 1) {
      refuseRepeats(sink, producer);
    } else {
      merge(sink, producer);
    }
  }

  /**
   * A single step has nothing to merge, and its series keep their order, as in Prometheus. Not so
   * within a range query, whose order must be the same in each of its {@link RangeSlices}.
   */
  private void refuseRepeats(SeriesSink sink, Consumer<SeriesSink> producer) {
    Kept kept = new Kept(evaluator.budget);
    Set<Labels> seen = new HashSet<>();
    producer.accept((named, column) -> {
      Labels labels = evaluator.names.without(named);
      kept.add(Kept.ENTRY_BYTES + Kept.of(labels));
      if (!seen.add(labels)) {
        throw new EvaluationError(SeriesMerge.SAME_LABELS);
      }
      sink.accept(labels, column);
    });
    kept.dropAll();
  }

  private void merge(SeriesSink sink, Consumer<SeriesSink> producer) {
    Kept kept = new Kept(evaluator.budget);
    Set<Labels> repeated = new HashSet<>();
    evaluator.order.ask(range, new SeriesOrder.Request(evaluator.names::without, repeated, kept));
    SeriesMerge merge = new SeriesMerge(evaluator.budget, grid);
    producer.accept((named, column) -> {
      Labels labels = evaluator.names.without(named);
      if (!merge.has(labels)) {
        merge.flush(sink);
      }
      (repeated.contains(labels) ? merge : sink).accept(labels, column);
    });
    merge.flush(sink);
    kept.dropAll();
  }
}
