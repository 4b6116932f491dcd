package io.rafttsdb.promql.function;

import io.rafttsdb.promql.value.Costs;
import io.rafttsdb.promql.value.HistogramAnnotations;
import io.rafttsdb.promql.value.HistogramTable;
import java.util.function.Supplier;

/**
 * Computes a function over ranges of one series without holding their samples. The samples come in
 * slices, in order of time, and each slice belongs to all ranges that are open. Ranges are closed
 * in the order in which they were opened. Results and annotations are exactly those of the function
 * over a whole {@link Window}. Not thread-safe.
 */
public interface RunningRanges {

  /** From so many ranges that are open at once, it pays to share the work on a slice. */
  int OVERLAP_MIN = 16;

  /** Whether a function that scans a whole window is cheaper in slices, if ranges overlap. */
  static boolean sharesSlices(String function) {
    return function.equals("changes") || OpenFolds.shared(function) != null;
  }

  /** False for a function that needs all samples of its range at once, such as a quantile. */
  static boolean supports(String function) {
    return Fold.of(function) != null || SummarizedRanges.supports(function);
  }

  /**
   * For a function that is {@link #supports supported}, with about {@code overlap} ranges open at
   * once. It leaves its memory charged.
   */
  static RunningRanges of(String function, int overlap, Costs costs, Output output) {
    Fold.Start start = Fold.of(function);
    if (start == null) {
      return new SummarizedRanges(function, costs, output);
    }
    OpenFolds shared = overlap < OVERLAP_MIN ? null : OpenFolds.shared(function);
    return new FoldedRanges(
        function, shared == null ? new OpenFolds.Separate(start) : shared, costs, output);
  }

  /** Where results and annotations go; untouched as long as there are only floats. */
  record Output(HistogramTable table, Supplier<HistogramAnnotations> annotations) {}

  /** Opens a range that begins with the next slice; the arguments are those of its step. */
  void open(long evaluationMs, double[] parameters);

  /** Adds a slice that is not empty. */
  void add(Window slice);

  /** How many samples the oldest open range has so far. */
  long size();

  /** Closes the oldest range, ({@code startMs}, {@code endMs}], and returns its column's cell. */
  double close(long startMs, long endMs);
}
