package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.AggregateOp;
import io.rafttsdb.promql.ast.BinaryOp;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Aggregation;
import io.rafttsdb.promql.ast.Expr.Binary;
import io.rafttsdb.promql.ast.Expr.Call;
import io.rafttsdb.promql.ast.Expr.MatrixSelector;
import io.rafttsdb.promql.ast.Expr.Paren;
import io.rafttsdb.promql.ast.Expr.Subquery;
import io.rafttsdb.promql.ast.Expr.Unary;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.ast.Modifiers.RangeEnds;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Grid.Lookback;
import io.rafttsdb.promql.function.Functions.Types;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.HistogramTable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Finds how deltas pass through a subquery to a function that needs their total.
 *
 * <p>A selector would find one delta at several steps, and another at none. So here it adds up
 * those since the step before. These sums are deltas again, and stay so as long as the operand only
 * scales, adds, averages, renames or chooses them. Between two deltas a union would take its other
 * side, an operator would find no match, and a mean would have too few terms. So a selector below
 * those gives zeros there, for as long as it finds the series.
 */
final class DeltaSubquery {

  /** Their values do not depend on those of their argument. */
  private static final Set<String> OF_PRESENCE =
      Set.of("timestamp", "absent", "absent_over_time", "present_over_time", "count_over_time");

  final String function;
  final long stepMs;
  private final long rangeMs;
  private final Lookback ends; // of its ranges

  /**
   * The subquery itself, and the expressions that deltas pass in it. Empty if its operand does
   * anything else to them. An operand of {@code +} or {@code -} that does so is left out alone.
   */
  final List<Expr> carriers = new ArrayList<>();

  private final Set<Expr> givingZeros = Collections.newSetFromMap(new IdentityHashMap<>());
  private final Set<Expr> ofOneKind = Collections.newSetFromMap(new IdentityHashMap<>());
  private int sums; // of two vectors, so far
  private boolean makesTotals;

  DeltaSubquery(String function, Subquery subquery, long stepMs, Lookback ends) {
    this.function = function;
    this.stepMs = stepMs;
    this.rangeMs = subquery.rangeMs();
    this.ends = ends;
    carriers.add(subquery);
    if (!passes(subquery.operand(), false)) {
      carriers.clear();
    }
  }

  /** Whether one of its ranges has both times. */
  boolean spans(long fromMs, long toMs) {
    int step = ends.stepFrom(toMs);
    return step < ends.count() && ends.timeMs(step) - rangeMs < fromMs;
  }

  /** Whether a selector among the carriers gives zeros between its deltas. */
  boolean givesZeros(VectorSelector selector) {
    return givingZeros.contains(selector);
  }

  /**
   * Whether an aggregation among the carriers is wrong for a group with both deltas and totals. Two
   * means don't add up to one. And a total that meets deltas in a {@link DeltaSum} leaves the sum
   * of the totals, which looks like a reset.
   */
  boolean needsOneKind(Aggregation aggregation) {
    return ofOneKind.contains(aggregation);
  }

  /** Whether it may have other series than deltas even if its selectors find only those. */
  boolean makesTotals() {
    return makesTotals;
  }

  /** The selectors whose values reach the subquery without passing a function of a total. */
  static List<VectorSelector> untotaled(Subquery subquery) {
    return origins(
        subquery,
        expr ->
            switch (expr) {
              case Call call ->
                  Deltas.areTotaledBy(call.function()) || OF_PRESENCE.contains(call.function());
              case Aggregation each ->
                  each.op() == AggregateOp.COUNT || each.op() == AggregateOp.GROUP;
              default -> false;
            });
  }

  /** Its selectors, but for those that only choose series or are in a part that is left out. */
  static List<VectorSelector> origins(Subquery subquery, Predicate<Expr> isLeftOut) {
    List<VectorSelector> found = new ArrayList<>();
    Deque<Expr> open = new ArrayDeque<>(List.of(subquery));
    while (!open.isEmpty()) {
      switch (open.pop()) {
        case VectorSelector selector -> found.add(selector);
        case MatrixSelector matrix -> found.add(matrix.selector());
        case Binary binary when binary.op().isSet() && binary.op() != BinaryOp.OR ->
            open.push(binary.left());
        case Expr other -> {
          if (!isLeftOut.test(other)) {
            open.addAll(other.children());
          }
        }
      }
    }
    return found;
  }

  private boolean passes(Expr expr, boolean needsZeros) {
    carriers.add(expr);
    return switch (expr) {
      case VectorSelector selector -> {
        if (needsZeros) {
          givingZeros.add(selector);
        }
        yield selector.modifiers().at() == null && selector.modifiers().ends() == RangeEnds.PLAIN;
      }
      case Paren paren -> passes(paren.inner(), needsZeros);
      case Unary unary -> passes(unary.operand(), needsZeros);
      case Binary binary -> passesChain(binary, needsZeros);
      case Aggregation sum when sum.op() == AggregateOp.SUM -> {
        int before = sums;
        boolean passes = passes(sum.operand(), needsZeros);
        if (sums > before) {
          ofOneKind.add(sum);
        }
        yield passes;
      }
      case Aggregation mean when mean.op() == AggregateOp.AVG -> {
        ofOneKind.add(mean);
        yield passes(mean.operand(), true);
      }
      case Call call ->
          switch (call.function()) {
            case "label_replace", "label_join", "histogram_count", "histogram_sum" ->
                passes(call.arguments().getFirst(), needsZeros);
            case "last_over_time" ->
                RangeCall.range(call) instanceof MatrixSelector matrix
                    && passes(matrix.selector(), needsZeros);
            case "vector" -> {
              makesTotals = true;
              yield true;
            }
            default -> false;
          };
      default -> false;
    };
  }

  private boolean passesChain(Binary first, boolean needsZeros) {
    Expr rest = first;
    boolean zeros = needsZeros;
    int leftOfSum = -1; // where the carriers on the left of the innermost sum begin
    boolean passes = true;
    while (passes && rest instanceof Binary binary) { // a chain may be too long for recursion
      carriers.add(binary);
      rest = binary.left();
      if (binary.op() == BinaryOp.OR) {
        boolean hasSeries = !Expr.selectors(binary.right()).isEmpty();
        passes = !hasSeries || passes(binary.right(), zeros);
        makesTotals |= !hasSeries;
        zeros |= hasSeries;
      } else if (Types.isScalar(binary.right())) {
        passes = binary.op() == BinaryOp.DIVIDE || scalesOrShifts(binary, binary.right());
      } else if (Types.isScalar(binary.left())) {
        passes = scalesOrShifts(binary, binary.left());
        rest = binary.right();
      } else if (isSum(binary)) {
        sums++;
        int right = carriers.size();
        if (!passes(binary.right(), true)) {
          takeForTotals(right);
        }
        leftOfSum = carriers.size();
        zeros = true;
      } else {
        passes = binary.op().isSet();
      }
    }
    passes = passes && passes(rest, zeros);
    if (!passes && leftOfSum >= 0) {
      takeForTotals(leftOfSum);
    }
    return passes || leftOfSum >= 0;
  }

  /** Gives up the carriers from a place on, which are those of one operand of a sum. */
  private void takeForTotals(int place) {
    carriers.subList(place, carriers.size()).clear();
    makesTotals = true;
  }

  static boolean isSum(Binary binary) {
    return binary.op() == BinaryOp.ADD || binary.op() == BinaryOp.SUBTRACT;
  }

  private static boolean scalesOrShifts(Binary binary, Expr scalar) {
    return binary.op() == BinaryOp.MULTIPLY || (isSum(binary) && isConstant(scalar));
  }

  private static boolean isConstant(Expr scalar) {
    boolean all = !(scalar instanceof Call call) || call.function().equals("pi");
    for (Expr child : scalar.children()) { // a stream would need several stack frames a level
      all = all && isConstant(child);
    }
    return all;
  }

  /** The sums, and 0 at the other steps at which the series is found. Uses up both columns. */
  static Column withZeros(Evaluator evaluator, Grid grid, Column sums, Column found) {
    HistogramTable table = evaluator.histograms;
    Kept kept = new Kept(evaluator.budget);
    ColumnBuilder all = new ColumnBuilder(grid, kept);
    int next = 0;
    for (int i = 0; i < found.size(); i++) {
      int step = found.step(i);
      if (found.has(i) && Column.isAbsent(sums.at(step))) {
        next = addBefore(step, sums, next, all);
        double cell = found.value(i);
        all.add(step, HistogramTable.isHistogram(cell) ? table.add(table.get(cell).times(0)) : 0);
      }
    }
    int _ = addBefore(grid.count(), sums, next, all);
    evaluator.budget.work(all.size());
    evaluator.dropHistograms(found);
    Column column = all.build();
    kept.dropAll();
    return column;
  }

  /** Copies the values from a cell on that lie before a step; returns the cell after them. */
  private static int addBefore(int step, Column from, int first, ColumnBuilder to) {
    int cell = first;
    for (; cell < from.size() && from.step(cell) < step; cell++) {
      if (from.has(cell)) {
        to.add(from.step(cell), from.value(cell));
      }
    }
    return cell;
  }
}
