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
import java.util.ArrayList;
import java.util.Arrays;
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
  final Grouping grouping;
  private Labels added = Labels.EMPTY; // labels of the series being added

  Aggregator(Evaluator evaluator, Aggregation aggregation, Grid grid) {
    this.evaluator = evaluator;
    this.aggregation = aggregation;
    this.grid = grid;
    this.grouping =
        aggregation.without()
            ? Grouping.without(aggregation.grouping(), evaluator.names)
            : Grouping.by(aggregation.grouping());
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
      double[] column = group.getValue().accumulator.result();
      group.getValue().kept.dropAll();
      Labels labels = group.getKey();
      sink.accept(group.getValue().isMarked ? MetricNames.marked(labels) : labels, column);
    }
  }

  void dropIgnoredHistograms(double[] column) {
    if (takesFloatsOnly() && evaluator.dropHistograms(column)) {
      annotateIgnoredHistogram(aggregation.operand().span());
    }
  }

  private void add(Labels labels, double[] column, Map<Labels, Group> groups, double[] quantiles) {
    dropIgnoredHistograms(column);
    boolean keepsColumns = aggregation.op() == AggregateOp.QUANTILE;
    Labels key = grouping.key(labels);
    Group group = groups.get(key);
    if (group == null) {
      Kept kept = new Kept(evaluator.budget);
      long bytes = Kept.ENTRY_BYTES + Kept.of(key) + stepBytes() * column.length;
      kept.hold(keepsColumns ? 0 : column.length, bytes);
      group = new Group(accumulator(quantiles, kept), kept);
      groups.put(key, group);
    }
    added = labels;
    group.isMarked |= grouping.keepsNames() && MetricNames.isMarked(labels);
    group.accumulator.add(column);
    if (keepsColumns) {
      group.kept.hold(column.length, Kept.ENTRY_BYTES + (long) Double.BYTES * column.length);
    } else {
      evaluator.dropHistograms(column);
    }
    evaluator.budget.work(column.length);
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

  private long stepBytes() {
    return switch (aggregation.op()) {
      case SUM -> 2 * Double.BYTES;
      case AVG -> Accumulator.Average.STEP_BYTES;
      case STDDEV, STDVAR -> 3 * Double.BYTES;
      default -> Double.BYTES;
    };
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
    int steps = grid.count();
    return switch (aggregation.op()) {
      case SUM -> new Accumulator.Sum(steps, new HistogramSums(kept));
      case AVG -> new Accumulator.Average(steps, new HistogramSums(kept));
      case MIN -> new Accumulator.Extreme(steps, false);
      case MAX -> new Accumulator.Extreme(steps, true);
      case COUNT -> new Accumulator.Count(steps, false);
      case GROUP -> new Accumulator.Count(steps, true);
      case STDDEV -> new Accumulator.Variance(steps, true);
      case STDVAR -> new Accumulator.Variance(steps, false);
      case QUANTILE -> new Accumulator.Quantiles(quantiles, evaluator.budget);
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
    private final Map<Labels, double[]> counts = new HashMap<>();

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
      List<Series> all = Series.takeAll(counts);
      all.sort(evaluator.budget.counting(Series.BY_LABELS));
      Series.emitAll(evaluator.budget, all, sink);
    }

    private void add(Labels labels, double[] column) {
      Map<String, double[]> ofSeries = new HashMap<>();
      Kept ofTexts = new Kept(evaluator.budget);
      long lastBits = 0;
      double[] last = null;
      for (int i = 0; i < column.length; i++) {
        if (Column.isAbsent(column[i])) {
          continue;
        }
        long bits = Double.doubleToRawLongBits(column[i]);
        if (last == null || bits != lastBits) {
          String text = text(column[i]);
          evaluator.budget.work(labels, text.length());
          last = ofSeries.get(text);
          if (last == null) {
            ofTexts.add(Kept.ENTRY_BYTES + text.length());
            last = counts(labels, text);
            ofSeries.put(text, last);
          }
          lastBits = bits;
        }
        last[i] = Column.isAbsent(last[i]) ? 1 : last[i] + 1;
      }
      ofTexts.dropAll();
      evaluator.dropHistograms(column);
    }

    private String text(double cell) {
      return HistogramTable.isHistogram(cell)
          ? evaluator.histograms.get(cell).toString()
          : NumberText.plain(cell);
    }

    private double[] counts(Labels labels, String value) {
      Labels key = grouping.key(labels.with(label, value));
      double[] column = counts.get(key);
      if (column == null) {
        evaluator.budget.hold(grid.count());
        evaluator.budget.keep(Kept.of(key, grid.count()));
        column = Column.empty(grid.count());
        counts.put(key, column);
      }
      return column;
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
    private @Nullable Step @Nullable [] sums; // null until there is a histogram

    HistogramSums(Kept kept) {
      this.kept = kept;
    }

    /** Memory of a Step and its reference; the table accounts for the histogram. */
    private static final long STEP_BYTES = 40;

    private static final class Step {
      double cell = Column.absent(); // absent if the histograms are incompatible
      @Nullable HistogramSum sum; // from the second histogram on; the cell has its partial value
      boolean withFloats; // floats were seen before the histograms turned out to be incompatible
    }

    /**
     * Adds a histogram; its column keeps the cell. {@code afterFloats}: the step already has
     * floats.
     */
    void add(int at, double cell, boolean afterFloats) {
      @Nullable Step[] all = sums;
      if (all == null) {
        kept.add(STEP_BYTES * grid.count());
        all = new Step[grid.count()];
        sums = all;
      }
      HistogramTable table = evaluator.histograms;
      Histogram histogram = table.get(cell);
      Step step = all[at];
      if (step == null) {
        step = new Step();
        step.withFloats = afterFloats;
        step.cell = afterFloats ? Column.absent() : table.add(histogram);
        all[at] = step;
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

    void addTo(double[] floats) {
      @Nullable Step[] all = sums;
      for (int i = 0; all != null && i < all.length; i++) {
        Step step = all[i];
        if (step == null) {
          continue;
        }
        if (!Column.isAbsent(floats[i])) {
          if (step.withFloats || !Column.isAbsent(step.cell)) {
            evaluator.annotations.warning(
                "encountered a mix of histograms and floats for aggregation", span);
          }
          floats[i] = Column.absent();
          if (!Column.isAbsent(step.cell)) {
            evaluator.histograms.take(step.cell); // no column owns this cell
          }
        } else if (step.sum == null) {
          floats[i] = step.cell;
        } else {
          evaluator.histograms.take(step.cell);
          floats[i] = evaluator.histograms.add(step.sum.result());
        }
        dropSum(step);
      }
    }
  }
}
