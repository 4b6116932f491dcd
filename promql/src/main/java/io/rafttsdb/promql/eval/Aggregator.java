package io.rafttsdb.promql.eval;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.promql.ast.AggregateOp;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Aggregation;
import io.rafttsdb.promql.ast.Expr.Span;
import io.rafttsdb.promql.ast.Expr.StringLiteral;
import io.rafttsdb.promql.ast.NumberText;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.function.HistogramSum;
import io.rafttsdb.promql.value.Annotations;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.Histogram.Fit;
import io.rafttsdb.promql.value.HistogramAnnotations;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Temporality;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Evaluates an aggregation: series by series into the accumulator of their group. */
final class Aggregator {

  private final Evaluator evaluator;
  private final Aggregation aggregation;
  private final Grid grid;
  private final Grouping grouping;
  private final boolean carriesDeltas;
  private Labels added = Labels.EMPTY; // labels of the series being added

  Aggregator(Evaluator evaluator, Aggregation aggregation, Grid grid) {
    this.evaluator = evaluator;
    this.aggregation = aggregation;
    this.grid = grid;
    this.carriesDeltas = evaluator.plan.carriesDeltas(aggregation);
    this.grouping =
        aggregation.without()
            ? Grouping.without(aggregation.grouping(), evaluator.names)
            : Grouping.by(aggregation.grouping());
  }

  /** In a {@link DeltaSubquery}, the sum of a group's deltas is the twin of that of its totals. */
  Labels key(Labels labels) {
    Labels key = grouping.key(labels);
    if (!carriesDeltas || !Deltas.areIn(labels)) {
      return key;
    }
    return Deltas.areChanges(labels)
        ? Deltas.ofChanges(key)
        : key.with(Temporality.LABEL, Temporality.DELTA);
  }

  void evaluate(SeriesSink sink) {
    switch (aggregation.op()) {
      case TOPK, BOTTOMK ->
          choice().best(grouping, () -> annotateIgnoredHistogram(aggregation.span()), sink);
      case LIMITK -> choice().first(grouping, sink);
      case LIMIT_RATIO -> {
        SeriesChoice choice = choice();
        annotateInvalidRatios(choice.parameters());
        choice.ratio(sink);
      }
      case COUNT_VALUES -> new CountValues(labelParameter()).evaluate(sink);
      case QUANTILE -> {
        double[] quantiles = scalarParameter();
        annotateInvalidQuantiles(quantiles);
        fold(quantiles, sink);
      }
      case SUM, AVG, MIN, MAX, COUNT, GROUP, STDDEV, STDVAR -> fold(new double[0], sink);
    }
  }

  private void fold(double[] quantiles, SeriesSink sink) {
    Map<Labels, Group> groups = new HashMap<>();
    evaluator.vector(
        aggregation.operand(), grid, (labels, column) -> add(labels, column, groups, quantiles));
    groups.values().forEach(group -> group.kept.release());
    // Sorted by labels, so that the order does not depend on which steps are evaluated together.
    TreeMap<Labels, Group> sorted = new TreeMap<>(evaluator.budget.counting(Labels::compareTo));
    sorted.putAll(groups);
    groups.clear();
    while (!sorted.isEmpty()) {
      Map.Entry<Labels, Group> group = sorted.pollFirstEntry();
      Column column = group.getValue().accumulator.result();
      group.getValue().kept.dropAll();
      Labels labels = group.getKey();
      sink.accept(group.getValue().isMarked ? MetricNames.marked(labels) : labels, column);
    }
  }

  void dropIgnoredHistograms(Column column) {
    if (takesFloatsOnly() && evaluator.dropHistograms(column)) {
      annotateIgnoredHistogram(aggregation.operand().span());
    }
  }

  private void add(Labels labels, Column column, Map<Labels, Group> groups, double[] quantiles) {
    dropIgnoredHistograms(column);
    Labels key = key(labels);
    Group group = groups.get(key);
    if (group == null) {
      Kept kept = new Kept(evaluator.budget);
      kept.add(Kept.ENTRY_BYTES + Kept.of(key));
      group = new Group(accumulator(quantiles, kept), kept);
      groups.put(key, group);
    }
    added = labels;
    group.isMarked |= grouping.keepsNames() && MetricNames.isMarked(labels);
    long before = group.accumulator.count();
    group.accumulator.add(column);
    group.kept.hold(group.accumulator.count() - before, 0);
    evaluator.dropHistograms(column);
    evaluator.budget.work(column.size() + 1L);
  }

  private static final class Group {
    final Accumulator accumulator;
    final Kept kept;
    boolean isMarked; // a member's name is marked for removal, so the group's is too

    Group(Accumulator accumulator, Kept kept) {
      this.accumulator = accumulator;
      this.kept = kept;
    }
  }

  private boolean takesFloatsOnly() {
    return switch (aggregation.op()) {
      case MIN, MAX, STDDEV, STDVAR, QUANTILE -> true;
      default -> false;
    };
  }

  private void annotateIgnoredHistogram(Span place) {
    String message = "ignored histogram in " + aggregation.op().word() + " aggregation";
    evaluator.annotations.info(message, place);
  }

  private Accumulator accumulator(double[] quantiles, Kept kept) {
    return switch (aggregation.op()) {
      case SUM -> new Accumulator.Sum(grid, kept, new HistogramSums(kept));
      case AVG -> new Accumulator.Average(grid, kept, new HistogramSums(kept));
      case MIN -> new Accumulator.Extreme(grid, kept, false);
      case MAX -> new Accumulator.Extreme(grid, kept, true);
      case COUNT -> new Accumulator.Count(grid, kept, false);
      case GROUP -> new Accumulator.Count(grid, kept, true);
      case STDDEV -> new Accumulator.Variance(grid, kept, true);
      case STDVAR -> new Accumulator.Variance(grid, kept, false);
      case QUANTILE -> new Accumulator.Quantiles(grid, kept, quantiles);
      case TOPK, BOTTOMK, LIMITK, LIMIT_RATIO, COUNT_VALUES ->
          throw new IllegalStateException(aggregation.op() + " has no accumulator");
    };
  }

  private SeriesChoice choice() {
    return new SeriesChoice(evaluator, aggregation, scalarParameter(), grid);
  }

  private double[] scalarParameter() {
    return evaluator.scalar(parameter(), grid);
  }

  private String labelParameter() {
    StringLiteral label = Expr.string(parameter());
    if (!label.isLabelName()) {
      throw new EvaluationError("invalid label name " + Quoting.quote(label.value()));
    }
    return label.value();
  }

  private Expr parameter() {
    return requireNonNull(aggregation.parameter());
  }

  private void annotateInvalidQuantiles(double[] quantiles) {
    Annotations annotations = evaluator.annotations;
    Span span = Expr.unwrap(parameter()).span();
    DoubleSummaryStatistics numbers = numbers(quantiles);
    if (numbers.getCount() < quantiles.length) {
      annotations.invalidQuantile(Double.NaN, span);
    }
    if (numbers.getMax() > 1) {
      annotations.invalidQuantile(numbers.getMax(), span);
    }
    if (numbers.getMin() < 0) {
      annotations.invalidQuantile(numbers.getMin(), span);
    }
  }

  private void annotateInvalidRatios(double[] ratios) {
    DoubleSummaryStatistics numbers = numbers(ratios);
    if (numbers.getMax() > 1) {
      annotateInvalidRatio(numbers.getMax(), 1);
    }
    if (numbers.getMin() < -1) {
      annotateInvalidRatio(numbers.getMin(), -1);
    }
  }

  private void annotateInvalidRatio(double ratio, int taken) {
    evaluator.annotations.warning(
        String.format(
            Locale.ROOT,
            "ratio value should be between -1 and 1, got %s, capping to %s",
            NumberText.general(ratio),
            taken),
        Expr.unwrap(parameter()).span());
  }

  private static DoubleSummaryStatistics numbers(double[] values) {
    return Arrays.stream(values).filter(value -> !Double.isNaN(value)).summaryStatistics();
  }

  /** Evaluates count_values: one series for each value in a group, the value as a label. */
  private final class CountValues {

    private final String label;
    private final Grouping grouping;
    private final Map<Labels, StepTable> counts = new HashMap<>();
    private final Kept kept = new Kept(evaluator.budget);

    CountValues(String label) {
      this.label = label;
      List<String> names = new ArrayList<>(aggregation.grouping());
      if (!aggregation.without()) {
        names.add(label);
      }
      this.grouping =
          aggregation.without() ? Grouping.without(names, evaluator.names) : Grouping.by(names);
    }

    void evaluate(SeriesSink sink) {
      evaluator.vector(aggregation.operand(), grid, this::add);
      kept.release();
      List<Labels> keys = new ArrayList<>(counts.keySet());
      keys.sort(evaluator.budget.counting(Comparator.<Labels>reverseOrder()));
      while (!keys.isEmpty()) {
        Labels key = keys.removeLast();
        StepTable table = requireNonNull(counts.remove(key));
        Column column = table.column();
        table.free();
        kept.add(-Kept.ENTRY_BYTES - Kept.of(key));
        evaluator.budget.work(key, column.size());
        sink.accept(key, column);
      }
    }

    private void add(Labels labels, Column column) {
      Map<String, StepTable> ofSeries = new HashMap<>();
      Kept ofTexts = new Kept(evaluator.budget);
      int from = 0;
      while (from < column.size()) {
        int to = endOfEqual(column, from);
        if (column.has(from)) {
          String text = text(column.value(from));
          evaluator.budget.work(labels, text.length());
          StepTable table = ofSeries.get(text);
          if (table == null) {
            ofTexts.add(Kept.ENTRY_BYTES + text.length());
            table = counts(labels, text);
            ofSeries.put(text, table);
          }
          count(table, column, from, to);
        }
        from = to;
      }
      ofTexts.dropAll();
      evaluator.dropHistograms(column);
    }

    private static int endOfEqual(Column column, int from) {
      long bits = Double.doubleToRawLongBits(column.value(from));
      int to = from + 1;
      while (to < column.size() && Double.doubleToRawLongBits(column.value(to)) == bits) {
        to++;
      }
      return to;
    }

    private void count(StepTable table, Column column, int from, int to) {
      long before = table.count();
      table.reserve(column.step(from), column.step(to - 1), to - from);
      for (int i = from; i < to; i++) {
        table.increment(column.step(i));
      }
      kept.hold(table.count() - before, 0);
    }

    private String text(double cell) {
      return HistogramTable.isHistogram(cell)
          ? evaluator.histograms.get(cell).toString()
          : NumberText.plain(cell);
    }

    private StepTable counts(Labels labels, String value) {
      return counts.computeIfAbsent(
          grouping.key(labels.with(label, value)),
          key -> {
            kept.add(Kept.ENTRY_BYTES + Kept.of(key));
            return new StepTable(1, grid, kept);
          });
    }
  }

  /**
   * Sums or averages the native histograms of a group. A step that mixes them with floats, or has
   * incompatible histograms, gets no value.
   */
  final class HistogramSums {

    private final Span span = aggregation.operand().span();
    private final boolean mean = aggregation.op() == AggregateOp.AVG;
    private final Kept kept;
    private @Nullable Steps sums; // null until there is a histogram

    HistogramSums(Kept kept) {
      this.kept = kept;
    }

    /** Memory of a Step and its reference; the table accounts for the histogram. */
    private static final long STEP_BYTES = 40;

    /** The table has each step's place in the list. */
    private record Steps(StepTable places, List<Step> list) {}

    private static final class Step {
      double cell = Column.absent(); // absent if the histograms are incompatible
      @Nullable HistogramSum sum; // from the second histogram on; the cell has its partial value
      boolean withFloats; // floats were seen before the histograms turned out to be incompatible
    }

    /** Moves the histograms of a column here. {@code floats} has those of the series before it. */
    void takeFrom(Column column, StepTable floats) {
      for (int i = 0; i < column.size() && !evaluator.histograms.isEmpty(); i++) {
        if (HistogramTable.isHistogram(column.value(i))) {
          int at = column.step(i);
          add(at, column.value(i), !Column.isAbsent(floats.at(at)));
          evaluator.drop(column, i);
        }
      }
    }

    private void add(int at, double cell, boolean afterFloats) {
      Steps all = sums;
      if (all == null) {
        kept.add(Kept.ENTRY_BYTES);
        all = new Steps(new StepTable(1, grid, kept), new ArrayList<>(1));
        sums = all;
      }
      HistogramTable table = evaluator.histograms;
      Histogram histogram = table.get(cell);
      double place = all.places.at(at);
      Step step = Column.isAbsent(place) ? null : all.list.get((int) place);
      if (step == null) {
        kept.hold(1, STEP_BYTES);
        step = new Step();
        step.withFloats = afterFloats;
        step.cell = afterFloats ? Column.absent() : table.add(histogram);
        double[] rows = all.places.reserve(at, at, 1);
        rows[all.places.row(at)] = all.list.size();
        all.list.add(step);
      } else if (!Column.isAbsent(step.cell)) {
        Histogram sum = table.take(step.cell);
        step.cell = Column.absent();
        HistogramAnnotations annotations =
            new HistogramAnnotations(evaluator.annotations, added.metricName(), span);
        if (sum.fit(histogram) != Fit.CUSTOM_AND_EXPONENTIAL) {
          annotations.added(sum, histogram, "aggregation");
          step.cell = table.add(addTerm(step, sum, histogram));
        } else {
          step.withFloats = afterFloats;
          dropSum(step);
          annotations.incompatibleSchemas();
        }
      }
    }

    /** Returns the step's new partial value. */
    private Histogram addTerm(Step step, Histogram partial, Histogram term) {
      HistogramSum sum = step.sum;
      long beforeBytes = sum == null ? 0 : sum.compensationBytes();
      if (sum == null) {
        sum = mean ? HistogramSum.mean(partial) : HistogramSum.sum(partial);
        step.sum = sum;
      }
      // Each bucket of either operand may get a compensation.
      long reservedBytes = partial.memoryBytes() + term.memoryBytes();
      kept.add(reservedBytes);
      kept.work(sum.weight());
      sum.add(term);
      kept.add(sum.compensationBytes() - beforeBytes - reservedBytes);
      return sum.partial();
    }

    private void dropSum(Step step) {
      if (step.sum != null) {
        kept.add(-step.sum.compensationBytes());
        step.sum = null;
      }
    }

    /** The group's column, given that of its floats. */
    Column with(Column floats) {
      Steps all = sums;
      if (all == null) {
        return floats;
      }
      Column column = all.places.column();
      for (int i = 0; i < column.size(); i++) {
        if (!column.has(i)) {
          continue;
        }
        Step step = all.list.get((int) column.value(i));
        if (!Column.isAbsent(floats.at(column.step(i)))) {
          dropMixed(step);
          floats.set(floats.cellFrom(column.step(i)), Column.absent());
          column.set(i, Column.absent());
        } else if (step.sum == null) {
          column.set(i, step.cell);
        } else {
          evaluator.histograms.take(step.cell);
          column.set(i, evaluator.histograms.add(step.sum.result()));
        }
        dropSum(step);
      }
      StepTable both = new StepTable(1, grid, kept);
      both.put(column);
      both.put(floats);
      return both.column();
    }

    private void dropMixed(Step step) {
      if (step.withFloats || !Column.isAbsent(step.cell)) {
        evaluator.annotations.warning(
            "encountered a mix of histograms and floats for aggregation", span);
      }
      if (!Column.isAbsent(step.cell)) {
        evaluator.histograms.take(step.cell); // no column owns this cell
      }
    }
  }
}
