package io.rafttsdb.promql.eval;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Call;
import io.rafttsdb.promql.ast.Expr.MatrixSelector;
import io.rafttsdb.promql.ast.Expr.Range;
import io.rafttsdb.promql.ast.Expr.Span;
import io.rafttsdb.promql.ast.Expr.Subquery;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.ast.Modifiers.RangeEnds;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Budget.SampleCounts;
import io.rafttsdb.promql.eval.Grid.Lookback;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.eval.SeriesColumns.ColumnMaker;
import io.rafttsdb.promql.eval.SeriesColumns.ColumnMaker.Made;
import io.rafttsdb.promql.function.DeltaRanges;
import io.rafttsdb.promql.function.EndValues;
import io.rafttsdb.promql.function.Function.HistogramWindowFunction;
import io.rafttsdb.promql.function.Function.OverRange;
import io.rafttsdb.promql.function.Function.Traits;
import io.rafttsdb.promql.function.Function.WindowFunction;
import io.rafttsdb.promql.function.Functions;
import io.rafttsdb.promql.function.Functions.Types;
import io.rafttsdb.promql.function.HistogramRanges;
import io.rafttsdb.promql.function.RunningRanges;
import io.rafttsdb.promql.function.RunningRanges.Output;
import io.rafttsdb.promql.function.Window;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.HistogramAnnotations;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SeriesView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates a function over a range selector or subquery in one pass, with a sliding window. From
 * the step at which a series fills the window, or at which scanning it again and again would cost
 * more, it is read in slices through {@link RunningRanges}.
 */
final class RangeCall {

  /** Scanning fewer samples costs less than a step in slices. */
  private static final int SHARED_SAMPLES_MIN = 512;

  /** More open ranges would take more memory than a full window. */
  private static final int SHARED_RANGES_MAX = 11_000;

  /** After so many of its last intervals without a sample, a series is taken to have ended. */
  private static final double ENDED_INTERVALS = 1.5;

  /** Memory per step while twins are joined: three more columns, with their steps and counts. */
  private static final long TWIN_STEP_BYTES = 3 * (Double.BYTES + 2 * Integer.BYTES);

  /** Stands for the name of a function. */
  private static final String SMOOTHED_SELECTOR = "";

  /** How a series' windows become values. */
  private record Method(
      EndValues ends,
      WindowFunction compute,
      @Nullable HistogramWindowFunction ofHistograms,
      @Nullable String running, // the function, if it can read its ranges in slices
      boolean sharesSlices,
      boolean ignoresTime) {

    static final Method SUM = of("sum_over_time", EndValues.NONE);

    /** The milliseconds from the range's end until the series ends; negative if it has. */
    static final Method TIME_LEFT =
        ofAnySamples(window -> {
          long intervalMs = window.lastMs() - window.timeMs(Math.max(0, window.size() - 2));
          return window.lastMs() - window.endMs() + ENDED_INTERVALS * intervalMs;
        });

    /** Likewise for totals in a subquery, where the lookback repeats the last one after the end. */
    static final Method TIME_LEFT_OF_REPEATED =
        ofAnySamples(window -> {
          int last = firstOfEqual(window, window.size() - 1);
          long lastMs = window.timeMs(last);
          long intervalMs = last == 0 ? 0 : lastMs - window.timeMs(firstOfEqual(window, last - 1));
          return lastMs - window.endMs() + ENDED_INTERVALS * intervalMs;
        });

    /** Where the run of equal values begins that ends with a sample. */
    private static int firstOfEqual(Window window, int sample) {
      int first = sample;
      while (first > 0
          && DeltaRanges.amount(window, first - 1) == DeltaRanges.amount(window, sample)) {
        first--;
      }
      return first;
    }

    /** For the functions of {@link Deltas#areTotaledBy}. A sum is not yet a rate. */
    static Method ofDeltas(String function, EndValues ends) {
      return switch (function) {
        case "irate" ->
            new Method(
                EndValues.NONE, (window, _) -> DeltaRanges.irate(window), DeltaRanges::irate);
        case "idelta" ->
            new Method(
                EndValues.NONE,
                (window, _) -> DeltaRanges.idelta(window),
                (window, table, _) -> DeltaRanges.idelta(window, table));
        case "changes" -> ofAnySamples(DeltaRanges::changes);
        case "resets" -> ofAnySamples(DeltaRanges::resets);
        case "deriv" ->
            new Method(
                EndValues.NONE, (window, _) -> DeltaRanges.deriv(window), null, null, false, false);
        default ->
            ends.ends() == RangeEnds.SMOOTHED
                ? new Method(
                    ends,
                    (window, _) -> DeltaRanges.smoothedSum(window, ends),
                    (window, table, notes) -> DeltaRanges.smoothedSum(window, ends, table, notes))
                : SUM;
      };
    }

    private static Method ofAnySamples(ToDoubleFunction<Window> compute) {
      return new Method(
          EndValues.NONE,
          (window, _) -> compute.applyAsDouble(window),
          (window, _, _) -> compute.applyAsDouble(window));
    }

    /** {@code ends} says how far the samples reach beyond the range. */
    static Method of(String function, EndValues ends) {
      return ends.ends() == RangeEnds.PLAIN
          ? new Method(
              ends,
              ((OverRange) Functions.of(function)).compute(),
              HistogramRanges.of(function),
              RunningRanges.supports(function) ? function : null,
              RunningRanges.sharesSlices(function),
              Functions.scansOnlySamples(function))
          : new Method(ends, ends.ofFloats(function), ends.ofHistograms(function));
    }

    Method(EndValues ends, WindowFunction compute, HistogramWindowFunction ofHistograms) {
      this(ends, compute, ofHistograms, null, false, false);
    }
  }

  private final Evaluator evaluator;
  private final Grid grid;
  private final Range range;
  private final long rangeMs;
  private final Lookback times; // the reference time of each step
  private final String function;
  private final Method usual;

  // For series of deltas.
  private final Method ofDeltas;
  private final long deltaRangeMs;

  /** Whether the function gets deltas, and says how their total changes. */
  private final boolean totalsDeltas;

  /** Whether it adds up the deltas of each step of a {@link DeltaSubquery}. */
  private final boolean sumsSteps;

  private final List<double[]> parameters = new ArrayList<>(); // a column for each scalar argument
  private final Columns own;
  private Span place; // the position that annotations point at
  private Labels reading = Labels.EMPTY; // labels of the series being read

  private RangeCall(
      Evaluator evaluator,
      Range range,
      List<Expr> scalars,
      String function,
      Method usual,
      Grid grid) {
    this.function = function;
    this.usual = usual;
    this.evaluator = evaluator;
    this.grid = grid;
    this.range = range;
    rangeMs = range.rangeMs();
    totalsDeltas =
        Deltas.areTotaledBy(function)
            && (range instanceof MatrixSelector || evaluator.plan.carriesDeltas(range));
    long stepMs =
        range instanceof MatrixSelector matrix ? evaluator.plan.deltaStepMs(matrix.selector()) : 0;
    sumsSteps = stepMs > 0;
    ofDeltas = totalsDeltas ? Method.ofDeltas(function, usual.ends) : Method.SUM;
    deltaRangeMs = sumsSteps ? stepMs : rangeMs;
    place = range.span();
    for (Expr scalar : scalars) {
      parameters.add(evaluator.scalar(scalar, grid));
    }
    times = evaluator.plan.lookback(range.modifiers(), grid);
    own = new Columns(evaluator.budget, this::ofHistograms);
  }

  static void evaluate(
      Evaluator evaluator, Call call, OverRange function, Grid grid, SeriesSink sink) {
    if (function.traits() == Traits.KEEPS_NAME) {
      unmerged(evaluator, call, grid, sink);
    } else {
      new AdjacentMerge(evaluator, range(call), grid)
          .withoutNames(sink, target -> unmerged(evaluator, call, grid, target));
    }
  }

  /** The results before the names are dropped, and series merged. */
  static void unmerged(Evaluator evaluator, Call call, Grid grid, SeriesSink sink) {
    if (evaluator.pushed.emit(evaluator, PushedColumns.Kind.UNMERGED, call, grid, sink)) {
      return;
    }
    Range range = range(call);
    String name = call.function();
    OverRange function = (OverRange) Functions.of(name);
    Method method = Method.of(name, ends(evaluator, range, name));
    List<Expr> scalars = call.arguments().stream().filter(Types::isScalar).toList();
    RangeCall rangeCall = new RangeCall(evaluator, range, scalars, name, method, grid);
    boolean isQuantile = name.equals("quantile_over_time");
    if (isQuantile) {
      rangeCall.place = evaluator.place(call, 0); // the first argument, as in Prometheus
    }
    rangeCall.each((labels, column) -> {
      if (function.traits() == Traits.FOR_COUNTERS && hasFloat(column)) {
        evaluator.names.annotateNonCounter(labels, evaluator.annotations, range.span());
      }
      if (isQuantile) {
        rangeCall.annotateInvalidQuantiles(column);
      }
      sink.accept(labels, column);
    });
  }

  static Range range(Call call) {
    Expr first = Expr.unwrap(call.arguments().getFirst());
    return first instanceof Range range ? range : (Range) Expr.unwrap(call.arguments().get(1));
  }

  /**
   * How far beyond its range a selector needs samples; throws if the function does not support its
   * modifier.
   */
  private static EndValues ends(Evaluator evaluator, Range range, String function) {
    EndValues.check(range.modifiers().ends(), function);
    return evaluator.plan.ends(range.modifiers());
  }

  /** 1 at each step with a sample in the range, for a call that has no other argument. */
  static void presence(Evaluator evaluator, Call call, Grid grid, SeriesSink sink) {
    if (evaluator.pushed.emit(evaluator, PushedColumns.Kind.PRESENCE, call, grid, sink)) {
      return;
    }
    Range range = range(call);
    String function = "present_over_time";
    Method method = Method.of(function, ends(evaluator, range, call.function()));
    new RangeCall(evaluator, range, List.of(), function, method, grid).each(sink);
  }

  /** A smoothed instant selector: interpolates linearly between the samples around each step. */
  static void smoothed(Evaluator evaluator, VectorSelector selector, Grid grid, SeriesSink sink) {
    long lookbackMs = evaluator.plan.lookbackMs;
    EndValues ends = new EndValues(RangeEnds.SMOOTHED, 0, lookbackMs);
    Range range = new MatrixSelector(selector, lookbackMs, null, selector.span());
    Method method = new Method(ends, (window, _) -> ends.atEnd(window), ends::atEnd);
    new RangeCall(evaluator, range, List.of(), SMOOTHED_SELECTOR, method, grid).each(sink);
  }

  /** For a selector in a {@link DeltaSubquery}: it can {@link #make} the columns of deltas. */
  static RangeCall ofSteps(Evaluator evaluator, VectorSelector selector, Grid grid) {
    long stepMs = evaluator.plan.deltaStepMs(selector);
    Range range = new MatrixSelector(selector, stepMs, null, selector.span());
    return new RangeCall(evaluator, range, List.of(), "sum_over_time", Method.SUM, grid);
  }

  void release() {
    own.kept.dropAll();
  }

  private void annotateInvalidQuantiles(Column column) {
    double[] quantiles = parameters.getFirst();
    for (int i = 0; i < column.size(); i++) {
      double quantile = quantiles[column.step(i)];
      if (column.has(i) && !(quantile >= 0 && quantile <= 1)) {
        evaluator.annotations.invalidQuantile(quantile, place);
      }
    }
  }

  /** Emits each series that has a value at some step, with its original labels. */
  private void each(SeriesSink sink) {
    switch (range) {
      case MatrixSelector matrix -> eachOf(matrix.selector(), sink);
      case Subquery subquery -> eachOf(subquery, sink);
    }
    release();
  }

  private void eachOf(VectorSelector selector, SeriesSink sink) {
    List<SeriesView> series = evaluator.series(selector);
    boolean keepsNames = function.equals(SMOOTHED_SELECTOR);
    Twins<SeriesView> twins =
        new Twins<>(
            totalsDeltas || keepsNames ? series : List.of(),
            SeriesView::labels,
            keepsNames ? labels -> labels : evaluator.names::without,
            own.kept);
    new SeriesColumns(evaluator, grid.count())
        .each(
            evaluator.order.toRead(selector, series),
            view -> make(view.labels(), view.samples()),
            budget -> new Columns(budget, null),
            (view, made) -> {
              Column column = values(view.labels(), counted(view.labels(), made));
              twins.of(view.labels()).forEach(twin -> join(view, column, twin));
              if (!column.isEmpty()) {
                Deltas.warnIfTakenForTotals(evaluator, selector, view.labels());
              }
              emit(view.labels(), withZeros(selector, view, column), sink);
            });
  }

  private Column withZeros(VectorSelector selector, SeriesView view, Column column) {
    if (!evaluator.plan.givesZeros(selector) || !Deltas.areIn(view.labels())) {
      return column;
    }
    Column found = requireNonNull(own.make(usual, rangeMs, view.samples())).column();
    return DeltaSubquery.withZeros(evaluator, grid, column, found);
  }

  /** Both twins do this, each for its own column, so that neither is held for the other. */
  private void join(SeriesView view, Column column, SeriesView twin) {
    evaluator.budget.keep(TWIN_STEP_BYTES * grid.count());
    Column other = values(twin.labels(), make(twin.labels(), twin.samples()).column());
    join(Deltas.areIn(view.labels()), column, () -> timeLeft(view), other, () -> timeLeft(twin));
    evaluator.budget.drop(TWIN_STEP_BYTES * grid.count());
  }

  /** Uses up the {@code other} twin's column. */
  private void join(
      boolean hasDeltas,
      Column column,
      Supplier<Column> leftMs,
      Column other,
      Supplier<Column> otherLeftMs) {
    Column deltas = hasDeltas ? column : other;
    Column totals = hasDeltas ? other : column;
    switch (function) {
      case SMOOTHED_SELECTOR -> Twins.giveWay(evaluator, totals, deltas);
      case "irate", "idelta", "deriv" -> {
        dropEnded(column, leftMs.get(), other, otherLeftMs.get());
        Twins.add(evaluator, totals, deltas);
      }
      default -> Twins.add(evaluator, totals, deltas);
    }
    evaluator.dropHistograms(other);
  }

  private Column timeLeft(Series series, Grid inner) {
    Method method = Deltas.areIn(series.labels) ? Method.TIME_LEFT : Method.TIME_LEFT_OF_REPEATED;
    return over(method, rangeMs, inner, merged(inner, List.of(series)));
  }

  /** Uses up the operand's column. */
  private Column over(Method method, long lengthMs, Grid inner, Column operand) {
    SampleCursor cursor = new ColumnCursor(inner, operand, evaluator.histograms);
    Column column = requireNonNull(own.make(method, lengthMs, cursor)).column();
    evaluator.dropHistograms(operand);
    return column;
  }

  private Column timeLeft(SeriesView view) {
    return requireNonNull(own.make(Method.TIME_LEFT, rangeMs, view.samples())).column();
  }

  /** The speed at which a series ended must not be added to that of its successor. */
  private void dropEnded(Column one, Column oneLeftMs, Column other, Column otherLeftMs) {
    for (int i = 0; i < one.size(); i++) {
      int step = one.step(i);
      if (one.has(i) && !Column.isAbsent(other.at(step))) {
        if (oneLeftMs.at(step) < Math.min(0, otherLeftMs.at(step))) {
          evaluator.drop(one, i);
        } else if (otherLeftMs.at(step) < Math.min(0, oneLeftMs.at(step))) {
          evaluator.drop(other, other.cellFrom(step));
        }
      }
    }
  }

  private void eachOf(Subquery subquery, SeriesSink sink) {
    Grid inner = evaluator.plan.steps(subquery, grid);
    if (!Deltas.areTotaledBy(function) && !Twins.areJoinedIn(subquery)) {
      eachOf(subquery, inner, _ -> false, _ -> Labels.EMPTY, sink);
    } else if (SeriesOrder.source(subquery) instanceof VectorSelector selector
        && evaluator.plan.reads(selector)) {
      Twins<SeriesView> twins =
          new Twins<>(
              evaluator.series(selector), SeriesView::labels, evaluator.names::without, own.kept);
      // An order that merges series takes precedence, and a selector is read in only one.
      if (twins.isEmpty()
          || !evaluator.staysDistinct(selector)
          || evaluator.order.isAsked(selector)) {
        eachOf(subquery, inner, labels -> !twins.of(labels).isEmpty(), _ -> Labels.EMPTY, sink);
      } else {
        eachInPairs(subquery, inner, selector, twins, sink);
      }
    } else {
      boolean any = mayHaveBothKinds(subquery);
      eachOf(subquery, inner, _ -> any, _ -> Labels.EMPTY, sink);
    }
  }

  /**
   * Reads twins one after the other, so that only two of the operand's columns are held. The
   * results get the selector's order back, which they have in {@link RangeSlices} without twins.
   */
  private void eachInPairs(
      Subquery subquery,
      Grid inner,
      VectorSelector selector,
      Twins<SeriesView> twins,
      SeriesSink sink) {
    Map<Labels, Labels> stored = new HashMap<>();
    for (SeriesView each : evaluator.series(selector)) {
      Labels labels = evaluator.names.without(each.labels());
      own.kept.add(Kept.ENTRY_BYTES + Kept.of(labels));
      stored.put(labels, each.labels());
    }
    evaluator.order.ask(selector, new SeriesOrder.Request(twins::key, new HashSet<>(), own.kept));
    List<Series> results = new ArrayList<>();
    eachOf(
        subquery,
        inner,
        labels -> !twins.of(labels).isEmpty(),
        twins::key,
        (labels, column) -> results.add(new Series(labels, column).hold(evaluator.budget)));
    Comparator<Series> asStored =
        Comparator.comparing(
            each -> requireNonNull(stored.get(evaluator.names.without(each.labels))));
    results.sort(evaluator.budget.counting(asStored));
    Series.emitAll(evaluator.budget, results, sink);
  }

  /** Twins have the same {@code group}, and the operand emits a group's series together. */
  private void eachOf(
      Subquery subquery,
      Grid inner,
      Predicate<Labels> mayBeTwin,
      UnaryOperator<Labels> group,
      SeriesSink sink) {
    // A possible twin waits with the operand's values. To keep the order, later results wait too.
    List<Series> waiting = new ArrayList<>();
    SampleCounts samples = evaluator.samples;
    samples.enterSubquery();
    evaluator.vector(
        subquery.operand(),
        inner,
        (labels, column) -> {
          samples.leaveSubquery();
          if (!waiting.isEmpty()
              && !group.apply(labels).equals(group.apply(waiting.getFirst().labels))) {
            emitWaiting(waiting, inner, mayBeTwin, sink);
          }
          if (mayBeTwin.test(labels)) {
            waiting.add(new Series(labels, column).hold(evaluator.budget));
          } else if (waiting.isEmpty()) {
            emit(labels, ofOperand(labels, inner, column), sink);
          } else {
            waiting.add(
                new Series(labels, ofOperand(labels, inner, column)).hold(evaluator.budget));
          }
          samples.enterSubquery();
        });
    samples.leaveSubquery();
    emitWaiting(waiting, inner, mayBeTwin, sink);
  }

  private void emitWaiting(
      List<Series> waiting, Grid inner, Predicate<Labels> mayBeTwin, SeriesSink sink) {
    Kept kept = new Kept(evaluator.budget);
    kept.add((long) Kept.ENTRY_BYTES * waiting.size());
    List<Series> series = new ArrayList<>();
    Map<Labels, Series> changes = new HashMap<>();
    for (Series each : waiting) {
      if (Deltas.areChanges(each.labels)) {
        kept.add(Kept.of(each.labels));
        changes.put(Deltas.plain(each.labels), each);
      } else {
        series.add(each);
      }
    }
    Twins<Series> twins = new Twins<>(series, each -> each.labels, evaluator.names::without, kept);
    for (Series each : series) {
      Column column = each.column;
      if (mayBeTwin.test(each.labels)) {
        List<Series> others = twins.of(each.labels);
        Series changed = Deltas.areIn(each.labels) ? changes.get(Deltas.plain(each.labels)) : null;
        boolean isAlone = others.isEmpty() && changed == null;
        column = ofOperand(each.labels, inner, isAlone ? column : merged(inner, List.of(each)));
        for (Series twin : others) {
          column = joined(each, column, twin, inner);
        }
        if (changed != null) {
          includeChanges(column, each, changed, others, inner);
        }
      }
      emit(each.labels, column, sink);
    }
    for (Series each : waiting) {
      if (mayBeTwin.test(each.labels)) {
        evaluator.dropHistograms(each.column);
      }
    }
    Series.drop(evaluator.budget, waiting);
    kept.dropAll();
  }

  /**
   * Computes the results of a {@link DeltaSum} again for the ranges in which a total has changed.
   * As for a counter, the first step of such a range only tells where it begins.
   */
  private void includeChanges(
      Column results, Series deltas, Series changes, List<Series> totals, Grid inner) {
    long laterMs = rangeMs - inner.stepMs();
    if (laterMs <= 0) {
      return;
    }
    evaluator.budget.keep(TWIN_STEP_BYTES * (grid.count() + inner.count()));
    Column changed = over(Method.TIME_LEFT, laterMs, inner, merged(inner, List.of(changes)));
    List<Series> parts = new ArrayList<>(List.of(deltas, changes));
    parts.addAll(totals);
    DeltaSum sum = new DeltaSum(evaluator, range, inner);
    Column growth = sum.growth(parts);
    sum.release();
    // These two take only the time of their first delta anyway.
    long lengthMs = function.equals("irate") || function.equals("deriv") ? rangeMs : laterMs;
    Column whole = values(deltas.labels, over(ofDeltas, lengthMs, inner, growth), lengthMs);
    for (int i = 0; i < whole.size(); i++) {
      int step = whole.step(i);
      if (!Column.isAbsent(changed.at(step)) && !Column.isAbsent(results.at(step))) {
        evaluator.drop(results, results.cellFrom(step));
        results.set(results.cellFrom(step), whole.value(i));
        whole.set(i, Column.absent());
      }
    }
    evaluator.dropHistograms(whole);
    evaluator.budget.drop(TWIN_STEP_BYTES * (grid.count() + inner.count()));
  }

  /** Whether the subquery's operand may have both deltas and other series. */
  private boolean mayHaveBothKinds(Subquery subquery) {
    boolean hasDeltas = false;
    boolean hasOthers = totalsDeltas && evaluator.plan.deltaSubquery(subquery).makesTotals();
    for (VectorSelector selector : DeltaSubquery.origins(subquery, _ -> false)) {
      if (totalsDeltas && evaluator.pushed.aggregates(selector)) {
        return true;
      }
      if (evaluator.plan.reads(selector)) {
        for (SeriesView each : evaluator.series(selector)) {
          hasDeltas |= Deltas.areIn(each.labels());
          hasOthers |= !Deltas.areIn(each.labels());
        }
      }
    }
    return hasDeltas && hasOthers;
  }

  /** The results for one of two twins in a subquery, given its {@code column} of results alone. */
  private Column joined(Series series, Column column, Series twin, Grid inner) {
    boolean hasDeltas = Deltas.areIn(series.labels);
    Series deltas = hasDeltas ? series : twin;
    if (!Deltas.areTotaledBy(function) && !Deltas.isMarked(deltas.labels)) {
      return column; // they still have their names, and so are totals and deltas themselves
    }
    evaluator.budget.keep(TWIN_STEP_BYTES * (grid.count() + inner.count()));
    Column joined = column;
    if (totalsDeltas) {
      Column other =
          values(twin.labels, over(twin.labels, inner, merged(inner, List.of(twin))).column());
      join(hasDeltas, column, () -> timeLeft(series, inner), other, () -> timeLeft(twin, inner));
    } else { // the operand's values are alike, such as rates, so they are one series
      Column present = timeLeft(deltas, inner);
      if (hasDeltas) {
        evaluator.dropHistograms(column);
        joined = over(series.labels, inner, merged(inner, List.of(series, twin))).column();
        for (int i = 0; i < joined.size(); i++) {
          if (Column.isAbsent(present.at(joined.step(i)))) {
            evaluator.drop(joined, i);
          }
        }
      } else {
        Twins.giveWay(evaluator, column, present);
      }
    }
    evaluator.budget.drop(TWIN_STEP_BYTES * (grid.count() + inner.count()));
    return joined;
  }

  /** A copy of the first value that one of the series has at each step. */
  private Column merged(Grid inner, List<Series> series) {
    HistogramTable table = evaluator.histograms;
    double[] cells = new double[inner.count()];
    Arrays.fill(cells, Column.absent());
    evaluator.budget.work(cells.length);
    for (Series each : series) {
      for (int i = 0; i < each.column.size(); i++) {
        double cell = each.column.value(i);
        int step = each.column.step(i);
        if (Column.isAbsent(cells[step])) {
          cells[step] = HistogramTable.isHistogram(cell) ? table.add(table.get(cell)) : cell;
        }
      }
    }
    return Column.from(0, cells);
  }

  private Column ofOperand(Labels labels, Grid inner, Column operand) {
    return values(labels, counted(labels, over(labels, inner, operand)));
  }

  /** Uses up the operand's column. */
  private Made over(Labels labels, Grid inner, Column operand) {
    Made made = make(labels, new ColumnCursor(inner, operand, evaluator.histograms));
    evaluator.dropHistograms(operand); // those outside every window
    return made;
  }

  Made make(Labels labels, SampleCursor samples) {
    reading = labels;
    return requireNonNull(own.make(labels, samples));
  }

  private Column counted(Labels labels, Made made) {
    int[] found = made.found();
    int most = 0;
    for (int i = 0; i < found.length; i++) {
      evaluator.samples.add(made.column().step(i), found[i]);
      most = Math.max(most, found[i]);
    }
    evaluator.budget.ensure(most);
    evaluator.budget.work(labels, 0);
    return made.column();
  }

  private static void emit(Labels labels, Column column, SeriesSink sink) {
    if (!column.isEmpty()) {
      sink.accept(labels, column);
    }
  }

  /** Turns the sums of deltas into rates, or into increases over exactly the range. */
  private Column values(Labels labels, Column made) {
    return values(labels, made, rangeMs);
  }

  /** Likewise for sums over only the last {@code lengthMs} of each range. */
  private Column values(Labels labels, Column made, long lengthMs) {
    if (!totalsDeltas
        || !(Deltas.areAddedBy(function) || function.equals("delta"))
        || !Deltas.areIn(labels)) {
      return made;
    }
    HistogramTable table = evaluator.histograms;
    double unitMs = function.equals("rate") ? 1000 : rangeMs;
    long innerMs = range instanceof Subquery each ? evaluator.plan.steps(each, grid).stepMs() : 1;
    for (int i = 0; i < made.size(); i++) {
      // A subquery's sums cover whole steps, which may be more or less than its range.
      long endMs = times.timeMs(made.step(i));
      long steps = Math.floorDiv(endMs, innerMs) - Math.floorDiv(endMs - lengthMs, innerMs);
      double divisor = steps * innerMs / unitMs;
      if (divisor == 1 || !made.has(i)) {
        continue;
      }
      made.set(
          i,
          HistogramTable.isHistogram(made.value(i))
              ? table.add(table.take(made.value(i)).by(divisor))
              : made.value(i) / divisor);
    }
    return made;
  }

  private double ofHistograms(Window window, double[] atStep) {
    HistogramAnnotations annotations = annotations();
    Method method = own.method;
    return method.ofHistograms == null
        ? HistogramRanges.ofFloats(method.compute, window, atStep, annotations)
        : method.ofHistograms.apply(window, evaluator.histograms, annotations);
  }

  private HistogramAnnotations annotations() {
    return new HistogramAnnotations(evaluator.annotations, reading.metricName(), place);
  }

  private static boolean hasFloat(Column column) {
    for (double cell : column.cells()) {
      if (!Column.isAbsent(cell) && !HistogramTable.isHistogram(cell)) {
        return true;
      }
    }
    return false;
  }

  /** Builds columns on one thread, the query's or a helper's. */
  private final class Columns implements ColumnMaker {

    private final Budget budget;
    private final @Nullable WindowFunction ofHistograms;
    private final double[] atStep = new double[parameters.size()];
    private final Kept kept;
    private @Nullable Window whole; // for a method that can't read in slices, if the usual one can
    private final Window ofUsual;
    private Window window; // of the current series
    private long rangeMs; // likewise
    private final ColumnBuilder column;
    private int[] found = {}; // for each cell
    private Method method = usual; // of the current series

    // The floats that the function has last scanned in this series, and its value for them.
    private int scannedSize;
    private long scannedLastMs;
    private double scannedValue;

    /** If {@code ofHistograms} is null, series with native histograms are declined. */
    Columns(Budget budget, @Nullable WindowFunction ofHistograms) {
      this.budget = budget;
      this.ofHistograms = ofHistograms;
      this.kept = new Kept(budget);
      this.column = new ColumnBuilder(grid, kept);
      this.ofUsual =
          usual.running == null ? new Window(kept) : new Window(kept, evaluator.windowBytesMax);
      this.window = ofUsual;
    }

    @Override
    public @Nullable Made make(Labels labels, SampleCursor samples) {
      return (totalsDeltas || sumsSteps) && Deltas.areIn(labels)
          ? make(ofDeltas, deltaRangeMs, samples)
          : make(usual, RangeCall.this.rangeMs, samples);
    }

    private Window windowFor(Method method) {
      if (method.running != null || usual.running == null) {
        return ofUsual;
      }
      if (whole == null) {
        whole = new Window(kept);
      }
      return whole;
    }

    @Nullable Made make(Method method, long rangeMs, SampleCursor samples) {
      this.method = method;
      this.rangeMs = rangeMs;
      window.clear();
      window = windowFor(method);
      EndValues ends = method.ends;
      String running = method.running;
      column.clear();
      scannedSize = 0;
      window.reset(samples, times.readAheadMs(rangeMs));
      int step = 0;
      while (step < grid.count()) {
        long endMs = times.timeMs(step);
        window.slide(endMs - rangeMs - ends.beforeMs(), endMs + ends.afterMs(), grid.timeMs(step));
        if (declines()) {
          return null;
        }
        int size = window.size();
        if (size == 0) {
          budget.work(1);
          step = times.stepFrom(window.nextMs() - ends.afterMs());
        } else if (running != null && (window.isFull() || isWorthSharing(step))) {
          step = makeInSlices(running, step);
          if (step < 0) {
            return null;
          }
        } else {
          budget.ensure(size);
          budget.work(window.weight() + 1);
          add(step, value(step), size);
          step++;
        }
      }
      return new Made(column.build(), Arrays.copyOf(found, column.size()));
    }

    private void add(int step, double cell, int samples) {
      int size = column.size();
      if (size == found.length) {
        int capacity = (int) Math.min(2L * size + 2, grid.count());
        kept.add((long) Integer.BYTES * (capacity - size));
        found = Arrays.copyOf(found, capacity);
      }
      found[size] = samples;
      column.add(step, cell);
    }

    private boolean isWorthSharing(int step) {
      return method.sharesSlices
          && window.size() >= SHARED_SAMPLES_MIN
          && window.histogramCount() == 0
          && overlap(step) >= RunningRanges.OVERLAP_MIN
          && overlap(step) <= SHARED_RANGES_MAX;
    }

    /** About how many ranges are open at once from a step on. */
    private int overlap(int step) {
      return times.stepFrom(times.timeMs(step) + rangeMs) - step;
    }

    private boolean declines() {
      return window.histogramCount() > 0 && ofHistograms == null;
    }

    private double value(int step) {
      if (window.histogramCount() > 0 && ofHistograms != null) {
        return ofHistograms.apply(window, parameters(step));
      }
      if (!method.ignoresTime) {
        return method.compute.apply(window, parameters(step));
      }
      // A long range has the same samples at many steps after a short series has ended.
      if (window.size() != scannedSize || window.lastMs() != scannedLastMs) {
        scannedSize = window.size();
        scannedLastMs = window.lastMs();
        scannedValue = method.compute.apply(window, parameters(step));
      }
      return scannedValue;
    }

    private double[] parameters(int step) {
      for (int p = 0; p < atStep.length; p++) {
        atStep[p] = parameters.get(p)[step];
      }
      return atStep;
    }

    /**
     * Computes the steps from {@code first} on, up to one without samples. Slices end wherever a
     * range starts or ends, so that each belongs to all open ranges. Returns the next step, or -1
     * if the series is declined.
     */
    private int makeInSlices(String function, int first) {
      Kept ofRanges = new Kept(budget);
      RunningRanges ranges =
          RunningRanges.of(
              function,
              overlap(first),
              ofRanges,
              new Output(evaluator.histograms, RangeCall.this::annotations));
      window.rewind();
      int unopened = first;
      long readMs = startMs(first);
      for (int step = first; step < grid.count(); step++) {
        long endMs = times.timeMs(step);
        readMs = Math.max(readMs, startMs(step)); // skips a gap between two ranges
        do {
          for (; unopened < grid.count() && startMs(unopened) <= readMs; unopened++) {
            ranges.open(grid.timeMs(unopened), parameters(unopened));
          }
          long toMs = unopened < grid.count() ? Math.min(endMs, startMs(unopened)) : endMs;
          window.slide(readMs, toMs, toMs);
          if (declines()) {
            ofRanges.dropAll();
            return -1;
          }
          if (window.size() > 0) {
            ranges.add(window);
          }
          budget.ensure(ranges.size()); // as in Prometheus, the limit applies to each whole range
          budget.work(1);
          readMs = window.isFull() ? window.lastMs() : toMs;
        } while (readMs < endMs);
        if (ranges.size() == 0) {
          ofRanges.dropAll();
          window.rewind();
          return step + 1;
        }
        int size = Math.clamp(ranges.size(), 0, Integer.MAX_VALUE);
        add(step, ranges.close(startMs(step), endMs), size);
      }
      ofRanges.dropAll();
      return grid.count();
    }

    private long startMs(int step) {
      return times.timeMs(step) - rangeMs;
    }
  }
}
