package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.PushedRow;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.promql.value.QueryException.QueryLimitExceeded;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SeriesView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The asker's end of one {@link PushedColumns}. It emits the columns that other nodes have computed
 * between those of the series that it has itself, in the order that a single shard would give.
 */
final class ColumnReceiver {
  final PushedColumns pushed;
  private final ColumnTrace trace;
  private final List<SeriesView> withSamples;
  private final List<PushedRow> rows = new ArrayList<>();
  private final List<PushedRow> outcomes = new ArrayList<>();
  private int next; // of the rows

  ColumnReceiver(PushedColumns pushed, List<SeriesView> withSamples) {
    this.pushed = pushed;
    this.trace = new ColumnTrace(pushed);
    this.withSamples = withSamples;
  }

  void add(PushedRow row) {
    (afterPosition(row).count() >= ColumnSender.COMPUTED ? outcomes : rows).add(row);
  }

  /** Whether the series with samples are being evaluated. */
  boolean isEvaluating() {
    return !trace.run.isEmpty();
  }

  /** The selector's series. Unless it {@link #isEvaluating}, they are unsorted and only labels. */
  List<SeriesView> series() {
    return isEvaluating() ? trace.run : Stream.concat(withSamples.stream(), rows.stream()).toList();
  }

  /** Call it at most once. */
  void emit(Evaluator evaluator, SeriesSink sink) {
    outcomes.forEach(row -> adopt(afterPosition(row), evaluator));
    outcomes.forEach(PushedRow::release);
    rows.sort(evaluator.budget.counting(Comparator.comparing(PushedRow::labels)));
    if (pushed.mayCollide()) {
      Expr range = RangeCall.range((Expr.Call) pushed.expr());
      evaluator.withoutNames(range, pushed.grid(), sink, target -> interleave(evaluator, target));
    } else {
      interleave(evaluator, sink);
    }
  }

  private void interleave(Evaluator evaluator, SeriesSink target) {
    Kept kept = new Kept(evaluator.budget);
    ColumnBuilder builder = new ColumnBuilder(pushed.grid(), kept);
    trace.evaluate(
        evaluator,
        withSamples,
        (stored, labels, column) -> {
          while (next < rows.size() && rows.get(next).labels().compareTo(stored) < 0) {
            emitRow(evaluator, builder, target);
          }
          target.accept(labels, column);
        },
        _ -> {});
    while (next < rows.size()) {
      emitRow(evaluator, builder, target);
    }
    kept.dropAll();
  }

  private void emitRow(Evaluator evaluator, ColumnBuilder builder, SeriesSink sink) {
    PushedRow row = rows.get(next++);
    PushCodec.Reader in = afterPosition(row);
    int kind = in.count();
    if (kind != ColumnSender.NO_VALUES) {
      Labels labels = row.labels();
      Column column = PushValues.read(in, pushed.grid(), evaluator.histograms, builder);
      evaluator.budget.work(labels, column.size());
      sink.accept(
          kind == ColumnSender.WITH_NAME ? labels : evaluator.names.without(labels), column);
    }
    row.release();
  }

  private static void adopt(PushCodec.Reader outcome, Evaluator evaluator) {
    switch (outcome.count()) {
      case ColumnSender.COMPUTED -> PushReport.read(outcome, evaluator);
      case ColumnSender.LIMIT_EXCEEDED -> throw new QueryLimitExceeded(outcome.text());
      default -> throw new EvaluationError(outcome.text());
    }
  }

  private static PushCodec.Reader afterPosition(PushedRow row) {
    PushCodec.Reader in = new PushCodec.Reader(row.bytes());
    int _ = in.count();
    return in;
  }
}
