package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.BinaryOp;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Aggregation;
import io.rafttsdb.promql.ast.Expr.Binary;
import io.rafttsdb.promql.ast.Expr.Call;
import io.rafttsdb.promql.ast.Expr.MatrixSelector;
import io.rafttsdb.promql.ast.Expr.NumberLiteral;
import io.rafttsdb.promql.ast.Expr.Paren;
import io.rafttsdb.promql.ast.Expr.Span;
import io.rafttsdb.promql.ast.Expr.StringLiteral;
import io.rafttsdb.promql.ast.Expr.Subquery;
import io.rafttsdb.promql.ast.Expr.Unary;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.ast.Modifiers.RangeEnds;
import io.rafttsdb.promql.eval.Budget.SampleCounts;
import io.rafttsdb.promql.eval.Series.SeriesMerge;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.function.Function.OverRange;
import io.rafttsdb.promql.function.Functions;
import io.rafttsdb.promql.function.Functions.Types;
import io.rafttsdb.promql.value.Annotations;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RegexCompiler;
import io.rafttsdb.storage.model.SeriesView;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.DoubleBinaryOperator;

/**
 * Evaluates one query. A vector's series are computed one at a time over all steps and streamed to
 * a sink; a scalar is an array with a value for each step. Only operators that need several series
 * at once (groups, both sides of a binary operator) buffer them. Confined to the query's thread;
 * {@link SeriesColumns} brings in helper threads.
 */
public final class Evaluator {

  /** Longest chain of binary operators that is evaluated recursively. */
  private static final int CHAIN_MAX = 64;

  /** Memory per step for the column in flight and one derived from it. */
  static final long STEP_BYTES = 2 * Double.BYTES;

  final Plan plan;
  final Budget budget;
  public final Annotations annotations;
  final QueryHelpers helpers;
  final MetricNames names;
  final HistogramTable histograms;
  final SampleCounts samples;
  final RegexCompiler regexes;
  final SeriesOrder order = new SeriesOrder(this);

  /** A longer window is read in parts, if its function allows that. */
  final long windowBytesMax;

  private final List<List<SeriesView>> series;
  final ShardAnswers pushed;

  /** Series of expressions that were evaluated in advance; see {@link #prepareChain}. */
  private final IdentityHashMap<Expr, List<Series>> ready = new IdentityHashMap<>();

  /** Memory of the scalar arguments of the calls in progress; released by {@link #vector}. */
  private long scalarBytes;

  /** {@code series} is the storage's answer to the plan's selections. */
  public Evaluator(
      Plan plan,
      List<List<SeriesView>> series,
      ShardAnswers pushed,
      Budget budget,
      QueryHelpers helpers,
      MetricNames names,
      long windowBytesMax) {
    this.windowBytesMax = windowBytesMax;
    this.regexes = new RegexCompiler(budget.request());
    this.helpers = helpers;
    this.names = names;
    this.plan = plan;
    this.series = series;
    this.budget = budget;
    this.pushed = pushed;
    this.annotations = new Annotations(budget.costs());
    this.histograms = new HistogramTable(budget.costs(), budget::hold);
    budget.keep((long) Long.BYTES * plan.query.count());
    this.samples = new SampleCounts(plan.query.count());
  }

  /** The value of an instant query. */
  public Value instant() {
    Grid grid = plan.query;
    Results results = new Results(this, grid);
    return switch (Expr.unwrap(plan.expr)) {
      case StringLiteral string -> new Value.StringValue(grid.startMs(), string.value());
      case MatrixSelector matrix -> results.samples(matrix);
      case Subquery subquery -> subquery(subquery);
      default -> {
        if (Types.isScalar(plan.expr)) {
          yield new Value.Scalar(grid.startMs(), scalar(plan.expr, grid)[0]);
        }
        result(plan.expr, grid, results, results::addElement);
        yield results.vector();
      }
    };
  }

  /** The value of a range query. */
  public Value.Matrix range() {
    return matrix(plan.expr, plan.query);
  }

  private Value.Matrix subquery(Subquery subquery) {
    samples.enterSubquery();
    Value.Matrix found = matrix(subquery.operand(), plan.steps(subquery, plan.query));
    samples.leaveSubquery();
    found.series().forEach(points -> samples.add(0, points.count()));
    return found;
  }

  private Value.Matrix matrix(Expr expr, Grid grid) {
    Results results = new Results(this, grid);
    if (Types.isScalar(expr)) {
      results.addSeries(Labels.EMPTY, Column.from(0, scalar(expr, grid)));
    } else {
      result(expr, grid, results, results::addSeries);
    }
    return results.matrix();
  }

  public long[] samplesPerStep() {
    return samples.perStep();
  }

  /**
   * The position for an annotation on an argument. As in Prometheus, it is inside any parentheses,
   * unless the argument is step-invariant and the call is not.
   */
  Span place(Call call, int argument) {
    Expr expr = call.arguments().get(argument);
    boolean alone = plan.isInvariant(expr) && !plan.isInvariant(call);
    return alone ? expr.span() : Expr.unwrap(expr).span();
  }

  void drop(Column column, int cell) {
    if (HistogramTable.isHistogram(column.value(cell))) {
      histograms.take(column.value(cell));
    }
    column.set(cell, Column.absent());
  }

  /** Removes the native histograms from a column; returns whether there were any. */
  boolean dropHistograms(Column column) {
    if (histograms.isEmpty()) {
      return false;
    }
    boolean any = false;
    for (int i = 0; i < column.size(); i++) {
      if (HistogramTable.isHistogram(column.value(i))) {
        any = true;
        drop(column, i);
      }
    }
    return any;
  }

  List<SeriesView> series(VectorSelector selector) {
    return pushed.series(selector, series.get(plan.place(selector)));
  }

  /** Series go straight to the results, unless one of them turns out to come from deltas. */
  private void result(Expr expr, Grid grid, Results results, SeriesSink add) {
    Deltas deltas = new Deltas(this, expr, grid);
    List<Series> held = new ArrayList<>();
    withFinalNames(
        expr,
        grid,
        (labels, column) -> {
          if (held.isEmpty() && !Deltas.isMarked(labels)) {
            add.accept(labels, column);
          } else {
            results.moveTo(held);
            held.add(deltas.held(labels, column));
          }
        });
    if (!held.isEmpty()) {
      deltas.emit(held, add);
    }
  }

  private void withFinalNames(Expr expr, Grid grid, SeriesSink sink) {
    if (!names.atEnd) {
      vector(expr, grid, sink);
      return;
    }
    SeriesMerge merge = new SeriesMerge(budget, grid);
    vector(expr, grid, (labels, column) -> merge.accept(names.finished(labels), column));
    merge.flush(sink);
  }

  void vector(Expr expr, Grid grid, SeriesSink sink) {
    budget.check();
    if (grid.count() == 0) {
      return;
    }
    budget.ensure(grid.count());
    budget.keep(STEP_BYTES * grid.count());
    long outerScalarBytes = scalarBytes;
    scalarBytes = 0;
    if (order.isAsked(expr)) {
      order.emit(expr, sink, target -> vectorOfLevel(expr, grid, target));
    } else {
      vectorOfLevel(expr, grid, sink);
    }
    budget.drop(STEP_BYTES * grid.count() + scalarBytes);
    scalarBytes = outerScalarBytes;
  }

  private void vectorOfLevel(Expr expr, Grid grid, SeriesSink sink) {
    List<Series> prepared = ready.remove(expr);
    if (prepared != null) {
      Series.emitAll(budget, prepared, sink);
      return;
    }
    if (grid.count() > 1 && plan.isInvariant(expr)) {
      long before = samples.ofFirstStep();
      vector(
          expr,
          grid.first(),
          (labels, column) -> sink.accept(labels, atAllSteps(column.at(0), grid)));
      samples.repeat(samples.ofFirstStep() - before);
      return;
    }
    if (pushed.emit(this, PushedColumns.Kind.VALUES, expr, grid, sink)) {
      return;
    }
    switch (expr) {
      case VectorSelector selector when selector.modifiers().ends() == RangeEnds.SMOOTHED ->
          RangeCall.smoothed(this, selector, grid, sink);
      case VectorSelector selector -> new InstantSelector(this, selector, grid).values(sink);
      case Call call when Functions.of(call.function()) instanceof OverRange function ->
          RangeCall.evaluate(this, call, function, grid, sink);
      case Call call -> new Calls(this, call, grid).vector(sink);
      case Aggregation each when plan.needsOneKind(each) ->
          new Deltas(this, each, grid).warnOfMixedGroups(sink, to -> aggregate(each, grid, to));
      case Aggregation aggregation -> aggregate(aggregation, grid, sink);
      case Binary binary -> binary(binary, grid, sink);
      case Unary unary when unary.minus() -> changed(unary.operand(), grid, this::negate, sink);
      case Unary unary -> vector(unary.operand(), grid, sink);
      case Paren paren -> vector(paren.inner(), grid, sink);
      case NumberLiteral _, StringLiteral _, MatrixSelector _, Subquery _ ->
          throw new IllegalStateException("expected an instant vector expression, got " + expr);
    }
  }

  private void aggregate(Aggregation aggregation, Grid grid, SeriesSink sink) {
    if (pushed.has(aggregation)) {
      pushed.merge(this, aggregation, grid, sink);
    } else {
      new Aggregator(this, aggregation, grid).evaluate(sink);
    }
  }

  /** A scalar's values over the steps of a grid; none is absent. */
  double[] scalar(Expr expr, Grid grid) {
    budget.ensure(grid.count());
    budget.keep((long) Double.BYTES * grid.count());
    scalarBytes += (long) Double.BYTES * grid.count();
    budget.work(grid.count());
    if (grid.count() > 1 && plan.isInvariant(expr)) {
      long before = samples.ofFirstStep();
      double value = scalar(expr, grid.first())[0];
      samples.repeat(samples.ofFirstStep() - before);
      return repeat(value, grid.count());
    }
    return switch (expr) {
      case NumberLiteral number -> repeat(number.value(), grid.count());
      case Paren paren -> scalar(paren.inner(), grid);
      case Call call -> new Calls(this, call, grid).scalar();
      case Unary unary -> {
        double[] column = scalar(unary.operand(), grid);
        for (int i = 0; unary.minus() && i < column.length; i++) {
          column[i] = -column[i];
        }
        yield column;
      }
      case Binary binary -> {
        double[] left = scalar(binary.left(), grid);
        budget.hold(left.length);
        double[] right = scalar(binary.right(), grid);
        budget.release(left.length);
        DoubleBinaryOperator operator = Operators.of(binary.op(), binary.returnBool());
        for (int i = 0; i < left.length; i++) {
          left[i] = operator.applyAsDouble(left[i], right[i]);
        }
        yield left;
      }
      case StringLiteral _, VectorSelector _, MatrixSelector _, Subquery _, Aggregation _ ->
          throw new IllegalStateException("expected a scalar expression, got " + expr);
    };
  }

  private Column atAllSteps(double value, Grid grid) {
    return Column.isAbsent(value) ? Column.EMPTY : Column.from(0, repeat(value, grid.count()));
  }

  private double[] repeat(double value, int steps) {
    double[] column = new double[steps];
    Arrays.fill(column, value);
    budget.work(steps);
    for (int i = 1; i < steps && HistogramTable.isHistogram(value); i++) {
      column[i] = histograms.add(histograms.get(value)); // each step needs its own cell
    }
    return column;
  }

  /** Whether the series of an expression certainly stay distinct without their names. */
  boolean staysDistinct(Expr expr) {
    return names.keepsDistinct(
        expr, selector -> plan.reads(selector) ? series(selector) : List.of());
  }

  /** Drops metric names, merging series that may differ only by name. */
  void withoutNames(Expr operand, Grid grid, SeriesSink sink, Consumer<SeriesSink> producer) {
    if (staysDistinct(operand)) {
      producer.accept((labels, column) -> sink.accept(names.without(labels), column));
    } else {
      SeriesMerge merge = new SeriesMerge(budget, grid);
      producer.accept((labels, column) -> merge.accept(names.without(labels), column));
      merge.flush(sink);
    }
  }

  /** Applies {@code change} to each column of an operand in place, and drops the metric names. */
  void changed(Expr operand, Grid grid, Consumer<Column> change, SeriesSink sink) {
    withoutNames(
        operand,
        grid,
        sink,
        unnamed ->
            vector(
                operand,
                grid,
                (labels, column) -> {
                  change.accept(column);
                  if (!column.isEmpty()) {
                    unnamed.accept(labels, column);
                  }
                }));
  }

  private void negate(Column column) {
    for (int i = 0; i < column.size(); i++) {
      if (HistogramTable.isHistogram(column.value(i))) {
        column.set(i, histograms.add(histograms.take(column.value(i)).times(-1)));
      } else if (column.has(i)) {
        column.set(i, -column.value(i));
      }
    }
  }

  private void binary(Binary binary, Grid grid, SeriesSink sink) {
    prepareChain(SetOperation.unions(this, binary).element(), grid);
    boolean scalarLeft = Types.isScalar(binary.left());
    if (scalarLeft || Types.isScalar(binary.right())) {
      withScalar(binary, scalarLeft, grid, sink);
    } else if (binary.op().isSet()) {
      new SetOperation(this, binary, grid).evaluate(sink);
    } else {
      new VectorMatch(this, binary, grid).evaluate(sink);
    }
  }

  boolean isPrepared(Expr expr) {
    return ready.containsKey(expr);
  }

  /** Evaluates prefixes of a long operator chain in advance, to bound the stack depth. */
  private void prepareChain(Binary last, Grid grid) {
    Deque<Binary> parts = new ArrayDeque<>();
    int length = 0;
    Expr expr = last.left();
    while (expr instanceof Binary each
        && !ready.containsKey(each)
        && !Types.isScalar(each)
        && (grid.count() == 1 || !plan.isInvariant(each))) {
      if (++length % CHAIN_MAX == 0) {
        parts.push(each);
      }
      expr = each.left();
    }
    for (Binary part : parts) {
      ready.put(part, Series.collect(this, part, grid));
    }
  }

  private void withScalar(Binary binary, boolean scalarLeft, Grid grid, SeriesSink sink) {
    Expr operand = scalarLeft ? binary.right() : binary.left();
    double[] scalar = scalar(scalarLeft ? binary.left() : binary.right(), grid);
    budget.hold(scalar.length);
    BinaryOp op = binary.op();
    Operators operators = new Operators(binary, this);
    // A constant shifts a total, and leaves its deltas as they are.
    boolean shifts = plan.carriesDeltas(binary) && DeltaSubquery.isSum(binary);
    Consumer<SeriesSink> producer =
        target ->
            vector(
                operand,
                grid,
                (labels, column) -> {
                  boolean isZero = shifts && Deltas.areIn(labels);
                  operators.withScalar(column, step -> isZero ? 0 : scalar[step], scalarLeft);
                  target.accept(labels, column);
                });
    if ((op.isComparison() && !binary.returnBool()) || op.isTrim()) {
      producer.accept(sink);
    } else {
      withoutNames(operand, grid, sink, producer);
    }
    budget.release(scalar.length);
  }
}
