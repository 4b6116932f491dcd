package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.PushedRow;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.promql.value.QueryException.QueryLimitExceeded;
import io.rafttsdb.storage.model.BudgetScope;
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
  private int next; // of all series, in the order in which they are emitted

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
    Kept kept = new Kept(evaluator.budget);
    kept.add(2L * BudgetScope.SLOT_BYTES * (withSamples.size() + rows.size()));
    List<SeriesView> byLabels = new ArrayList<>(series());
    byLabels.sort(evaluator.budget.counting(Comparator.comparing(SeriesView::labels)));
    List<SeriesView> all = evaluator.order.toRead(pushed.selector(), byLabels);
    ColumnBuilder builder = new ColumnBuilder(pushed.grid(), kept);
    trace.evaluate(
        evaluator,
        all.stream().filter(each -> !(each instanceof PushedRow)).toList(),
        (stored, labels, column) -> {
          while (!all.get(next).labels().equals(stored)) {
            emitIfRow(all.get(next++), evaluator, builder, sink);
          }
          sink.accept(labels, column);
        },
        _ -> {});
    while (next < all.size()) {
      emitIfRow(all.get(next++), evaluator, builder, sink);
    }
    kept.dropAll();
  }

  private void emitIfRow(
      SeriesView series, Evaluator evaluator, ColumnBuilder builder, SeriesSink sink) {
    if (!(series instanceof PushedRow row)) {
      return;
    }
    PushCodec.Reader in = afterPosition(row);
    int kind = in.count();
    if (kind != ColumnSender.NO_VALUES) {
      Labels labels = row.labels();
      Column column = PushValues.read(in, pushed.grid(), evaluator.histograms, builder);
      evaluator.budget.work(labels, column.size());
      boolean hasName =
          kind == ColumnSender.WITH_NAME || pushed.kind() == PushedColumns.Kind.UNMERGED;
      sink.accept(hasName ? labels : evaluator.names.without(labels), column);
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
