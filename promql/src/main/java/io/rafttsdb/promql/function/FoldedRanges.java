package io.rafttsdb.promql.function;

import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Costs;
import io.rafttsdb.promql.value.HistogramAnnotations;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/** Ranges of a function to which every sample contributes. */
final class FoldedRanges implements RunningRanges {

  /** Memory of a range with the largest fold, without a histogram. */
  private static final long RANGE_BYTES = 256;

  private final String function;
  private final OpenFolds ofFloats;
  private final Costs costs;
  private final Output output;
  private final Deque<Range> open = new ArrayDeque<>();
  private long floatCount;
  private long histogramCount;

  /** {@code ofHistograms} is null if the function ignores them. */
  private record Range(
      @Nullable HistogramFold ofHistograms, long floatsBefore, long histogramsBefore) {}

  FoldedRanges(String function, OpenFolds ofFloats, Costs costs, Output output) {
    this.function = function;
    this.ofFloats = ofFloats;
    this.costs = costs;
    this.output = output;
  }

  @Override
  public void open(long evaluationMs, double[] parameters) {
    costs.add(RANGE_BYTES);
    HistogramFold ofHistograms =
        switch (function) {
          case "sum_over_time" -> HistogramFold.sum();
          case "avg_over_time" -> HistogramFold.mean();
          default -> null;
        };
    ofFloats.open(evaluationMs, parameters);
    open.add(new Range(ofHistograms, floatCount, histogramCount));
  }

  @Override
  public void add(Window slice) {
    Window floats = slice.histogramCount() == 0 ? slice : slice.floats();
    int histograms = slice.size() - floats.size();
    floatCount += floats.size();
    histogramCount += histograms;
    if (floats.size() > 0) {
      ofFloats.add(floats);
    }
    if (histograms == 0) {
      return;
    }
    for (Range range : open) {
      costs.work(1);
      if (range.ofHistograms != null) {
        // It grows by at most twice the slice, which is charged, and only one range at a time does.
        long beforeBytes = range.ofHistograms.memoryBytes();
        range.ofHistograms.add(slice);
        costs.add(range.ofHistograms.memoryBytes() - beforeBytes);
      }
    }
  }

  @Override
  public long size() {
    Range oldest = open.element();
    return floatCount - oldest.floatsBefore + histogramCount - oldest.histogramsBefore;
  }

  @Override
  public double close(long startMs, long endMs) {
    Range range = open.remove();
    Fold floats = ofFloats.close();
    HistogramFold ofHistograms = range.ofHistograms;
    costs.add(-RANGE_BYTES - (ofHistograms == null ? 0 : ofHistograms.memoryBytes()));
    boolean hasFloats = floatCount > range.floatsBefore;
    if (histogramCount == range.histogramsBefore) {
      return hasFloats ? floats.result() : Column.absent();
    }
    HistogramAnnotations annotations = output.annotations().get();
    if (!hasFloats) {
      return ofHistograms == null
          ? Column.absent()
          : ofHistograms.result(output.table(), annotations);
    }
    if (ofHistograms != null) {
      annotations.mixed();
      return Column.absent();
    }
    annotations.ignoredHistograms();
    return floats.result();
  }
}
