package io.rafttsdb.promql.function;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.Histogram.Fit;
import io.rafttsdb.promql.value.HistogramAnnotations;
import io.rafttsdb.promql.value.HistogramTable;
import org.jspecify.annotations.Nullable;

/**
 * The running sum or mean of the histograms of one range. Annotations wait for the result, since a
 * range that turns out to have floats too gets none of them.
 */
final class HistogramFold {

  private static final String OPERATION = "aggregation";

  private final boolean isMean;
  private @Nullable HistogramSum folded;
  private boolean isIncompatible;
  private boolean hasOtherBounds;
  private boolean hasConflictingResets;

  private HistogramFold(boolean isMean) {
    this.isMean = isMean;
  }

  static HistogramFold sum() {
    return new HistogramFold(false);
  }

  static HistogramFold mean() {
    return new HistogramFold(true);
  }

  /** Adds the next samples, of which it skips the floats. */
  void add(Window slice) {
    for (int i = 0; i < slice.size() && !isIncompatible; i++) {
      Histogram next = slice.histogram(i);
      if (next != null) {
        if (folded == null) {
          folded = isMean ? HistogramSum.mean(next) : HistogramSum.sum(next);
        } else {
          addTo(folded, next);
        }
        slice.costs().work(folded.weight());
      }
    }
  }

  private void addTo(HistogramSum sum, Histogram next) {
    Histogram before = sum.partial();
    Fit fit = before.fit(next);
    if (fit == Fit.CUSTOM_AND_EXPONENTIAL) {
      isIncompatible = true;
      return;
    }
    hasOtherBounds |= fit == Fit.OTHER_BOUNDS;
    hasConflictingResets |= before.contradicts(next);
    sum.add(next);
  }

  long memoryBytes() {
    return folded == null ? 0 : folded.partial().memoryBytes() + folded.compensationBytes();
  }

  /** Needs at least one histogram. */
  double result(HistogramTable table, HistogramAnnotations annotations) {
    if (hasOtherBounds) {
      annotations.reconciled(OPERATION);
    }
    if (hasConflictingResets) {
      annotations.conflictingResets(OPERATION);
    }
    if (isIncompatible) {
      annotations.incompatibleSchemas();
      return Column.absent();
    }
    return table.add(requireNonNull(folded).result());
  }
}
