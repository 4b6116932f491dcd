package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Call;
import io.rafttsdb.promql.ast.Expr.MatrixSelector;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.ast.Modifiers.RangeEnds;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Histogram.Fit;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.storage.model.Labels;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Finds twins: a series of deltas and one of totals with otherwise equal labels, as a sender leaves
 * when it switches.
 *
 * <p>A function joins their values by giving them to the deltas at each step where both have one.
 * Both series keep their places, and a step depends on no other. So the order of a sum is the same
 * in all {@link RangeSlices}, even in one that selects only one of the two.
 *
 * @param <T> a series
 */
final class Twins<T> {

  private record Group<T>(List<T> deltas, List<T> totals) {}

  private final UnaryOperator<Labels> change;
  private final Map<Labels, Group<T>> groups = new HashMap<>();

  /** Labels are compared as they are after the {@code change}. */
  Twins(List<T> series, Function<T, Labels> labels, UnaryOperator<Labels> change, Kept kept) {
    this.change = change;
    kept.work(series.size());
    for (T each : series) {
      if (Deltas.areIn(labels.apply(each))) {
        Labels key = key(labels.apply(each));
        kept.add(2L * Kept.ENTRY_BYTES + Kept.of(key));
        groups
            .computeIfAbsent(key, _ -> new Group<>(new ArrayList<>(1), new ArrayList<>(0)))
            .deltas
            .add(each);
      }
    }
    if (groups.isEmpty()) {
      return;
    }
    for (T each : series) {
      Group<T> group =
          Deltas.areIn(labels.apply(each)) ? null : groups.get(key(labels.apply(each)));
      if (group != null) {
        kept.add(Kept.ENTRY_BYTES);
        group.totals.add(each);
      }
    }
    groups.values().removeIf(group -> group.totals.isEmpty());
  }

  /** Equal for twins. */
  Labels key(Labels labels) {
    return Deltas.plain(change.apply(labels));
  }

  boolean isEmpty() {
    return groups.isEmpty();
  }

  /** The twins of a series. There can be several if they lose different names. */
  List<T> of(Labels labels) {
    Group<T> group = isEmpty() ? null : groups.get(key(labels));
    return group == null ? List.of() : Deltas.areIn(labels) ? group.totals : group.deltas;
  }

  /** Whether the expression or a part of it joins twins, and so needs both on one node. */
  static boolean areJoinedIn(Expr expr) {
    if ((expr instanceof Call call && Deltas.areTotaledBy(call.function()))
        || (expr instanceof VectorSelector selector
            && selector.modifiers().ends() == RangeEnds.SMOOTHED)) {
      return true;
    }
    for (Expr child : expr.children()) { // a stream would need several stack frames a level
      if (areJoinedIn(child)) {
        return true;
      }
    }
    return false;
  }

  /** Whether it is {@code rate} or {@code increase} of a plain range selector. */
  static boolean isPlainRate(Expr expr) {
    return Expr.unwrap(expr) instanceof Call call
        && Deltas.areAddedBy(call.function())
        && RangeCall.range(call) instanceof MatrixSelector matrix
        && matrix.modifiers().ends() == RangeEnds.PLAIN;
  }

  /** Moves the values that can be added to those of the other column. */
  static void add(Evaluator evaluator, Column from, Column to) {
    HistogramTable table = evaluator.histograms;
    evaluator.budget.work(from.size());
    for (int i = 0; i < from.size(); i++) {
      double term = from.value(i);
      double other = to.at(from.step(i));
      if (!Column.isAbsent(term) && !Column.isAbsent(other) && canAdd(table, term, other)) {
        to.set(
            to.cellFrom(from.step(i)),
            HistogramTable.isHistogram(term)
                ? table.add(table.take(other).plus(table.take(term)))
                : other + term);
        from.set(i, Column.absent());
      }
    }
  }

  static boolean canAdd(HistogramTable table, double one, double other) {
    if (HistogramTable.isHistogram(one) && HistogramTable.isHistogram(other)) {
      return table.get(one).fit(table.get(other)) != Fit.CUSTOM_AND_EXPONENTIAL;
    }
    return !HistogramTable.isHistogram(one) && !HistogramTable.isHistogram(other);
  }

  /** Drops the values of a column at the steps where the other has one. */
  static void giveWay(Evaluator evaluator, Column column, Column other) {
    evaluator.budget.work(column.size());
    for (int i = 0; i < column.size(); i++) {
      if (!Column.isAbsent(other.at(column.step(i)))) {
        evaluator.drop(column, i);
      }
    }
  }
}
