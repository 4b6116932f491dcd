package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.BinaryOp;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Adds or subtracts series in a {@link DeltaSubquery}.
 *
 * <p>At a step where both sides are totals, so is the result. At any other step it is a delta, and
 * a total contributes its <i>change</i> since the step before. Changes travel in a series of their
 * own, because the first step has none. The function above the subquery must then leave out the
 * first step of each range, or its answer would depend on where the query begins.
 */
final class DeltaSum {

  /** What would be one series if it had no deltas. */
  private record Parts(Column totals, Column deltas, Column changes) {

    static final Parts NONE = new Parts(Column.EMPTY, Column.EMPTY, Column.EMPTY);

    Parts with(Series part) {
      if (Deltas.areChanges(part.labels)) {
        return new Parts(totals, deltas, part.column);
      }
      return Deltas.areIn(part.labels)
          ? new Parts(totals, part.column, changes)
          : new Parts(part.column, deltas, changes);
    }

    boolean hasDelta(int step) {
      return !Column.isAbsent(deltas.at(step));
    }
  }

  private final Evaluator evaluator;
  private final HistogramTable table;
  private final Grid grid;
  private final Expr expr;
  private final DeltaSubquery subquery;
  private final boolean correctsResets;
  private final Kept kept;
  private final IdentityHashMap<Series, Parts> parts =
      new IdentityHashMap<>(); // of the series with deltas
  private final List<Series> replaced = new ArrayList<>(); // held for their parts
  private @Nullable StepSet withDeltas; // the steps at which the current match group has any

  DeltaSum(Evaluator evaluator, Expr carrier, Grid grid) {
    this.evaluator = evaluator;
    this.table = evaluator.histograms;
    this.grid = grid;
    this.expr = carrier;
    this.subquery = evaluator.plan.deltaSubquery(carrier);
    this.correctsResets = Deltas.correctsResets(subquery.function);
    this.kept = new Kept(evaluator.budget);
  }

  /** The operand's held series. Twins become one, so that they match as a counter would. */
  List<Series> collect(Expr operand) {
    if (!evaluator.plan.carriesDeltas(operand)) {
      return new Deltas(evaluator, operand, grid).collect();
    }
    List<Series> all = Series.collect(evaluator, operand, grid);
    if (all.stream().noneMatch(each -> Deltas.areIn(each.labels))) {
      return all;
    }
    kept.add(Evaluator.STEP_BYTES * grid.count()); // for the two columns that split adds
    Map<Labels, List<Series>> byLabels = new LinkedHashMap<>();
    for (Series each : all) {
      evaluator.budget.work(each.labels, 1);
      kept.add(2L * Kept.ENTRY_BYTES + Kept.of(each.labels));
      byLabels.computeIfAbsent(Deltas.plain(each.labels), _ -> new ArrayList<>(1)).add(each);
    }
    all.clear();
    byLabels.forEach((labels, twins) -> all.add(asOne(labels, twins)));
    return all;
  }

  private Series asOne(Labels labels, List<Series> twins) {
    Parts found = Parts.NONE;
    for (Series each : twins) {
      found = found.with(each);
    }
    Series one = twins.getFirst();
    if (twins.size() > 1) {
      replaced.addAll(twins);
      StepTable both = new StepTable(1, grid, kept);
      both.put(found.totals);
      both.put(found.deltas);
      Column column = both.column();
      evaluator.budget.work(column.size());
      for (int i = 0; i < column.size(); i++) {
        if (HistogramTable.isHistogram(column.value(i))) { // each column needs its own cells
          column.set(i, table.add(table.get(column.value(i))));
        }
      }
      one = new Series(labels, column).hold(evaluator.budget);
      both.free();
    }
    parts.put(one, found);
    return one;
  }

  /** Comes before the pairs of a match group are {@link #split}. */
  void begin(List<Series> manys, List<Series> ones, Kept ofGroup) {
    withDeltas = null;
    for (List<Series> side : List.of(manys, ones)) {
      for (Series each : side) {
        Parts found = parts.get(each);
        if (found != null) {
          withDeltas = withDeltas == null ? new StepSet(ofGroup) : withDeltas;
          int _ = withDeltas.addAll(found.deltas);
        }
      }
    }
    StepSet deltaSteps = withDeltas;
    if (deltaSteps != null
        && (losesInGap(manys, ones, deltaSteps, ofGroup)
            || losesInGap(ones, manys, deltaSteps, ofGroup))) {
      evaluator.annotations.warning(
          subquery.function
              + " misses what was counted while one side of this operator had no value; apply "
              + subquery.function
              + " to each side instead",
          expr.span());
    }
  }

  /** Whether a series grows between two matches within a range. A total would make up for that. */
  private boolean losesInGap(
      List<Series> side, List<Series> others, StepSet deltaSteps, Kept ofGroup) {
    StepSet matched = new StepSet(ofGroup);
    for (Series each : others) {
      int _ = matched.addAll(each.column);
    }
    for (Series each : side) {
      Parts own = partsOf(each);
      evaluator.budget.work(each.column.size());
      int last = -1; // the step of the last match
      boolean grew = false;
      for (int i = 0; i < each.column.size(); i++) {
        int step = each.column.step(i);
        if (!each.column.has(i) || !matched.contains(step)) {
          grew |= amount(own.deltas.at(step)) != 0 || amount(own.changes.at(step)) != 0;
          continue;
        }
        if (last >= 0
            && step > last + 1
            && (grew || amount(own.totals.at(last)) != amount(own.totals.at(step)))
            && (deltaSteps.contains(last) || deltaSteps.contains(step))
            && subquery.spans(grid.timeMs(last), grid.timeMs(step))) {
          return true;
        }
        last = step;
        grew = false;
      }
    }
    return false;
  }

  /** A float, the count of a histogram, or 0 if the cell is absent. */
  private double amount(double cell) {
    if (HistogramTable.isHistogram(cell)) {
      return table.get(cell).count();
    }
    return Column.isAbsent(cell) ? 0 : cell;
  }

  /** For series that are no longer charged. */
  void forget(List<Series> side) {
    side.forEach(parts::remove);
  }

  /**
   * Emits the totals, deltas and changes of a pair of series. {@code result} is what the operator
   * has made of their columns, which tells at which steps they match.
   */
  void split(
      Labels labels, Column result, Series left, BinaryOp op, Series right, Consumer<Series> sink) {
    Labels plain = Deltas.plain(labels);
    StepSet deltaSteps = withDeltas;
    if (deltaSteps != null) {
      Parts first = partsOf(left);
      Parts second = partsOf(right);
      double sign = op == BinaryOp.SUBTRACT ? -1 : 1;
      Column deltas = result.with(absent(result.size()));
      Column changes = result.with(absent(result.size()));
      evaluator.budget.work(result.size());
      for (int i = 0; i < result.size(); i++) {
        int step = result.step(i);
        boolean isDelta = first.hasDelta(step) || second.hasDelta(step);
        // Totals that follow deltas can't tell how much they have grown at their first step.
        boolean follows =
            step > 0 && deltaSteps.contains(step - 1) && Column.isAbsent(result.at(step - 1));
        if (result.has(i) && (isDelta || follows)) {
          double change = plusChanges(Column.absent(), first, step, 1);
          changes.set(i, plusChanges(change, second, step, sign));
        }
        if (result.has(i) && isDelta) {
          evaluator.drop(result, i);
          double delta = plus(Column.absent(), first.deltas.at(step), 1);
          deltas.set(i, plus(delta, second.deltas.at(step), sign));
        }
      }
      emit(Deltas.ofDeltas(plain), deltas, sink);
      emit(Deltas.ofChanges(plain), changes, sink);
    }
    emit(plain, result, sink);
  }

  private Parts partsOf(Series series) {
    return parts.getOrDefault(series, new Parts(series.column, Column.EMPTY, Column.EMPTY));
  }

  private static void emit(Labels labels, Column column, Consumer<Series> sink) {
    if (!column.isEmpty()) {
      sink.accept(new Series(labels, column));
    }
  }

  void release() {
    replaced.forEach(each -> evaluator.dropHistograms(each.column));
    Series.drop(evaluator.budget, replaced);
    kept.dropAll();
  }

  /** How much the series grow at each step. The caller has charged the new column. */
  Column growth(List<Series> twins) {
    double[] cells = absent(grid.count());
    for (Series each : twins) {
      Parts part = Parts.NONE.with(each);
      evaluator.budget.work(each.column.size());
      for (int i = 0; i < each.column.size(); i++) {
        int step = each.column.step(i);
        double cell = plusChanges(plus(cells[step], part.deltas.at(step), 1), part, step, 1);
        // A total that stands still has a sample all the same.
        cells[step] = Column.isAbsent(cell) ? plus(cell, each.column.value(i), 0) : cell;
      }
    }
    return Column.from(0, cells);
  }

  private static double[] absent(int size) {
    double[] cells = new double[size];
    Arrays.fill(cells, Column.absent());
    return cells;
  }

  /** A total that stands still adds nothing, so that the deltas beside it stay exact. */
  private double plusChanges(double sum, Parts part, int step, double sign) {
    double result = plus(sum, part.changes.at(step), sign);
    double now = part.totals.at(step);
    double before = part.totals.at(step - 1);
    if (Column.isAbsent(now) || Column.isAbsent(before) || !Twins.canAdd(table, now, before)) {
      return result;
    }
    boolean isHistogram = HistogramTable.isHistogram(now);
    if (isHistogram ? table.get(now).sameAs(table.get(before)) : now == before) {
      return result;
    }
    result = plus(result, now, sign);
    return correctsResets && isReset(before, now) ? result : plus(result, before, -sign);
  }

  /** What is negative is no counter, but perhaps one with a minus sign. */
  private boolean isReset(double before, double now) {
    if (!HistogramTable.isHistogram(now)) {
      return now >= 0 && now < before;
    }
    // The hint refers to the previous stored sample, which the steps may have skipped.
    Histogram later = table.get(now);
    return !later.isGauge() && later.with(CounterResetHint.UNKNOWN).isResetSince(table.get(before));
  }

  /** Uses up the cell of the sum, but not that of the term. Either may be absent. */
  private double plus(double sum, double term, double factor) {
    boolean isFirst = Column.isAbsent(sum);
    if (Column.isAbsent(term) || (!isFirst && !Twins.canAdd(table, sum, term))) {
      return sum;
    }
    if (!HistogramTable.isHistogram(term)) {
      return (isFirst ? 0 : sum) + factor * term;
    }
    Histogram scaled = table.get(term).times(factor);
    Histogram result = isFirst ? scaled : table.take(sum).plus(scaled);
    return table.add(result.with(CounterResetHint.GAUGE));
  }
}
