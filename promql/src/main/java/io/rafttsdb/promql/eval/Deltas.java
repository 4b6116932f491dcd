package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.AggregateOp;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Aggregation;
import io.rafttsdb.promql.ast.Expr.Call;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Series.SeriesMerge;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Temporality;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Drops the label of deltas with the metric's name.
 *
 * <p>A sender that switches to deltas leaves two series that differ only in that label, perhaps in
 * two shards. So it is first replaced by a mark that no query can name, which keeps them apart
 * wherever series are evaluated one by one. The mark goes where all series are at hand anyway: in
 * groups, in the operands of a binary operator, in a union, and in the result.
 */
record Deltas(Evaluator evaluator, Expr expr, Grid grid) {

  private static final String MARK = Temporality.LABEL + "\0";
  private static final Labels MARKED = Labels.of(MARK, "1");

  /** Beside the mark, it tells the changes of a {@link DeltaSum}, which never leave a subquery. */
  private static final String CHANGES = MARK + "changes";

  /** They depend only on how a total changes, which its deltas tell. */
  private static final Set<String> OF_TOTALS =
      Set.of("rate", "increase", "irate", "resets", "delta", "idelta", "changes", "deriv");

  /** For a series that loses its name. */
  static Labels marked(Labels labels) {
    return Temporality.isDelta(labels) ? ofDeltas(labels.without(Temporality.LABEL)) : labels;
  }

  static Labels ofDeltas(Labels plain) {
    return plain.with(MARK, "1");
  }

  static Labels ofChanges(Labels plain) {
    return ofDeltas(plain).with(CHANGES, "1");
  }

  static boolean areChanges(Labels labels) {
    return labels.has(CHANGES);
  }

  static boolean isMarked(Labels labels) {
    return labels.contains(MARKED);
  }

  /** Whether a series has deltas, or is computed from such a series. */
  static boolean areIn(Labels labels) {
    return Temporality.isDelta(labels) || isMarked(labels);
  }

  static boolean areTotaledBy(String function) {
    return OF_TOTALS.contains(function);
  }

  /** Without the label and the marks. */
  static Labels plain(Labels labels) {
    return Temporality.without(isMarked(labels) ? labels.without(MARK).without(CHANGES) : labels);
  }

  /** Whether a function adds up the deltas in its range. */
  static boolean areAddedBy(String function) {
    return function.equals("rate") || function.equals("increase");
  }

  /** Whether a function takes a total that falls to have begun again at 0. */
  static boolean correctsResets(String function) {
    return areAddedBy(function) || function.equals("irate");
  }

  /** For each series that a selector finds: only there, perhaps in a shard, are deltas known. */
  static void warnIfTakenForTotals(Evaluator evaluator, VectorSelector selector, Labels labels) {
    String function = evaluator.plan.needingTotal(selector);
    if (function != null && Temporality.isDelta(labels)) {
      warn(evaluator, function, selector);
    }
  }

  private static void warn(Evaluator evaluator, String function, Expr place) {
    evaluator.annotations.warning(
        function
            + " needs a total, but this subquery makes none of deltas; apply "
            + function
            + " to the selector instead",
        place.span());
  }

  /** Emits what a producer makes of an aggregation that {@link DeltaSubquery#needsOneKind}. */
  void warnOfMixedGroups(SeriesSink sink, Consumer<SeriesSink> producer) {
    // Changes always come with another kind. They add up, but a mean misses those that are 0.
    boolean addsChanges = expr instanceof Aggregation each && each.op() == AggregateOp.SUM;
    Kept kept = new Kept(evaluator.budget);
    Map<Labels, StepSet> present = new HashMap<>();
    producer.accept((labels, column) -> {
      kept.add(Kept.ENTRY_BYTES + Kept.of(labels));
      StepSet steps = present.computeIfAbsent(plain(labels), _ -> new StepSet(kept));
      if (!(addsChanges && areChanges(labels)) && steps.addAll(column) < column.count()) {
        warn(evaluator, evaluator.plan.deltaSubquery(expr).function, expr);
      }
      sink.accept(labels, column);
    });
    kept.dropAll();
  }

  /** The expression's series without marks, all {@link Series#hold held}. */
  List<Series> collect() {
    List<Series> all = Series.collect(evaluator, expr, grid);
    for (Series each : all) {
      if (isMarked(each.labels)) {
        List<Series> unmarked = new ArrayList<>();
        emit(all, (labels, column) -> unmarked.add(held(labels, column)));
        return unmarked;
      }
    }
    return all;
  }

  /** Emits the expression's merged series without marks. */
  void flush(SeriesMerge merge, SeriesSink sink) {
    if (merge.labels().stream().noneMatch(Deltas::isMarked)) {
      merge.flush(sink);
      return;
    }
    List<Series> all = new ArrayList<>();
    merge.flush((labels, column) -> all.add(held(labels, column)));
    emit(all, sink);
  }

  Series held(Labels labels, Column column) {
    return new Series(labels, column).hold(evaluator.budget);
  }

  /**
   * Emits the expression's held series without marks, and merges those that become equal. If both
   * have a value at a step, two rates are added. Any other value of the deltas gets its label back.
   */
  void emit(List<Series> all, SeriesSink sink) {
    Kept kept = new Kept(evaluator.budget);
    kept.add((long) Kept.ENTRY_BYTES * all.size() + (long) Double.BYTES * grid.count());
    Map<Labels, Series> byLabels = new HashMap<>();
    all.forEach(each -> byLabels.put(each.labels, each));
    Map<Labels, Column> twins = new HashMap<>(); // of the marked series
    boolean areRates = Expr.unwrap(expr) instanceof Call call && areAddedBy(call.function());
    for (Series each : all) {
      Series twin = isMarked(each.labels) ? byLabels.get(each.labels.without(MARK)) : null;
      if (twin != null) {
        twins.put(each.labels, twin.column);
        if (areRates) {
          Twins.add(
              evaluator, each.column, twin.column); // with delayed name removal, of two metrics
        }
      }
    }
    byLabels.clear();
    SeriesMerge merge = new SeriesMerge(evaluator.budget, grid);
    Series.emitAll(
        evaluator.budget,
        all,
        (labels, column) -> {
          Labels unmarked = labels.without(MARK);
          Column twin = twins.remove(labels);
          Column apart = twin == null ? Column.EMPTY : takeOverlap(column, twin);
          if (!apart.isEmpty()) {
            merge.accept(unmarked.with(Temporality.LABEL, Temporality.DELTA), apart);
          }
          if (!column.isEmpty()) { // it would decide the place of its twin in a sorted vector
            merge.accept(unmarked, column);
          }
        });
    kept.dropAll();
    merge.flush(sink);
  }

  /** Takes the values out of a column at the steps where the other has one too. */
  private static Column takeOverlap(Column column, Column other) {
    double[] taken = new double[column.size()];
    Arrays.fill(taken, Column.absent());
    for (int i = 0; i < taken.length; i++) {
      if (!Column.isAbsent(other.at(column.step(i)))) {
        taken[i] = column.value(i);
        column.set(i, Column.absent());
      }
    }
    return column.with(taken);
  }
}
