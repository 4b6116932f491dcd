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
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Budget.SampleCounts;
import io.rafttsdb.promql.eval.Grid.Lookback;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.eval.SeriesColumns.ColumnMaker;
import io.rafttsdb.promql.eval.SeriesColumns.ColumnMaker.Made;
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
import io.rafttsdb.storage.model.Temporality;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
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

  private static final Set<String> OF_TOTALS = Set.of("rate", "increase", "irate", "resets");

  /** How a series' windows become values. */
  private record Method(
      EndValues ends,
      WindowFunction compute,
      @Nullable HistogramWindowFunction ofHistograms,
      @Nullable String running, // the function, if it can read its ranges in slices
      boolean sharesSlices,
      boolean ignoresTime) {

    static final Method SUM = of("sum_over_time", EndValues.NONE);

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

  /** Whether the function would take deltas for a counter's totals. They are summed instead. */
  private final boolean needsTotals;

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
    needsTotals = usual.ends.ends() != RangeEnds.PLAIN || OF_TOTALS.contains(function);
    this.evaluator = evaluator;
    this.grid = grid;
    this.range = range;
    rangeMs = range.rangeMs();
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
    new RangeCall(evaluator, range, List.of(), "", method, grid).each(sink);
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
  }

  private void eachOf(VectorSelector selector, SeriesSink sink) {
    new SeriesColumns(evaluator, grid.count())
        .each(
            evaluator.order.toRead(selector, evaluator.series(selector)),
            view -> make(view.labels(), view.samples()),
            budget -> new Columns(budget, null),
            (view, made) -> emit(view.labels(), made, sink));
    own.kept.dropAll();
  }

  private void eachOf(Subquery subquery, SeriesSink sink) {
    Grid inner = evaluator.plan.steps(subquery, grid);
    SampleCounts samples = evaluator.samples;
    samples.enterSubquery();
    evaluator.vector(
        subquery.operand(),
        inner,
        (labels, column) -> {
          samples.leaveSubquery();
          ColumnCursor values = new ColumnCursor(inner, column, evaluator.histograms);
          ColumnMaker.Made made = make(labels, values);
          evaluator.dropHistograms(column); // those outside every window
          emit(labels, made, sink);
          samples.enterSubquery();
        });
    samples.leaveSubquery();
    own.kept.dropAll();
  }

  private ColumnMaker.Made make(Labels labels, SampleCursor samples) {
    reading = labels;
    return requireNonNull(own.make(labels, samples));
  }

  private void emit(Labels labels, ColumnMaker.Made made, SeriesSink sink) {
    int[] found = made.found();
    int most = 0;
    for (int i = 0; i < found.length; i++) {
      evaluator.samples.add(made.column().step(i), found[i]);
      most = Math.max(most, found[i]);
    }
    evaluator.budget.ensure(most);
    evaluator.budget.work(labels, 0);
    if (made.column().isEmpty()) {
      return;
    }
    if (isSummed(labels)) {
      emitSums(labels, made.column(), sink);
    } else {
      sink.accept(labels, made.column());
    }
  }

  private boolean isSummed(Labels labels) {
    return needsTotals && (Temporality.isDelta(labels) || Deltas.isMarked(labels));
  }

  /** The sums of a series of deltas are its increase. Other functions have no answer for it. */
  private void emitSums(Labels labels, Column sums, SeriesSink sink) {
    String obstacle = obstacleToSums();
    if (obstacle != null) {
      evaluator.dropHistograms(sums);
      String name = labels.metricName();
      evaluator.annotations.warning(
          obstacle
              + " leaves out deltas; use rate or increase of a plain range selector"
              + (name.isEmpty() ? "" : ": " + Quoting.quote(name)),
          place);
      return;
    }
    HistogramTable table = evaluator.histograms;
    double seconds = rangeMs / 1000.0;
    boolean isPerSecond = function.equals("rate");
    for (int i = 0; isPerSecond && i < sums.size(); i++) {
      if (HistogramTable.isHistogram(sums.value(i))) {
        sums.set(i, table.add(table.take(sums.value(i)).by(seconds)));
      } else if (sums.has(i)) {
        sums.set(i, sums.value(i) / seconds);
      }
    }
    sink.accept(labels, sums);
  }

  private @Nullable String obstacleToSums() {
    if (usual.ends.ends() != RangeEnds.PLAIN) {
      return usual.ends.ends().word();
    }
    if (!Deltas.areAddedBy(function)) {
      return function;
    }
    // A subquery finds a delta again at each step of the lookback.
    return range instanceof Subquery ? function + " of a subquery" : null;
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
    private final Window window;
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
      this.window =
          usual.running == null ? new Window(kept) : new Window(kept, evaluator.windowBytesMax);
    }

    @Override
    public @Nullable Made make(Labels labels, SampleCursor samples) {
      method = isSummed(labels) ? Method.SUM : usual;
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
