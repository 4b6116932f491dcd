package io.rafttsdb.promql.function;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;

/**
 * The compensated sums of all open ranges. Whole numbers add up exactly, so a slice of them is
 * summed once. With fractions the last digits depend on where a range begins: each sample is added
 * to every sum, but in a loop that the compiler turns into vector instructions.
 */
final class OpenSums implements OpenFolds {

  /** No number of terms up to this size can overflow. */
  private static final double TERM_MAX = 0x1p900;

  /** All whole numbers below this are doubles. */
  private static final double EXACT_END = 0x1p53;

  /** Makes the fold that has reached a compensated sum of so many values. */
  @FunctionalInterface
  interface Resume {
    Fold from(long count, double sum, double error);
  }

  private final Resume resume;

  /** The oldest ranges, which have met a term that may overflow. */
  private final Deque<Fold> separate = new ArrayDeque<>();

  // The other ranges are in [from, to).
  private double[] sums = {};
  private double[] errors = {};
  private long[] countsBefore = {};
  private int from;
  private int to;

  private long count;
  private double magnitude; // the sum of the terms' absolute values
  private boolean areWhole = true;

  OpenSums(Resume resume) {
    this.resume = resume;
  }

  @Override
  public void open(long evaluationMs, double[] parameters) {
    if (to == sums.length) {
      int end = to + (to - from) + RunningRanges.OVERLAP_MIN;
      sums = Arrays.copyOfRange(sums, from, end);
      errors = Arrays.copyOfRange(errors, from, end);
      countsBefore = Arrays.copyOfRange(countsBefore, from, end);
      to -= from;
      from = 0;
    }
    countsBefore[to++] = count;
  }

  @Override
  public void add(Window slice) {
    double total = 0;
    boolean mayOverflow = false;
    for (int i = 0; i < slice.size(); i++) {
      double term = slice.value(i);
      total += term;
      magnitude += Math.abs(term);
      areWhole &= term == Math.rint(term);
      mayOverflow |= Math.abs(term) > TERM_MAX;
    }
    while (mayOverflow && from < to) {
      separate.add(takeOldest());
    }
    for (Fold fold : separate) {
      slice.costs().work(slice.size());
      fold.add(slice);
    }
    boolean isExact = areWhole && magnitude < EXACT_END;
    for (int i = 0; i < (isExact ? 1 : slice.size()); i++) {
      slice.costs().work((long) to - from);
      addToAll(isExact ? total : slice.value(i), sums, errors, from, to);
    }
    count += slice.size();
  }

  /** Knuth's TwoSum finds the same rounding error as {@link KahanSum}, without a branch. */
  private static void addToAll(double term, double[] sums, double[] errors, int from, int to) {
    for (int i = from; i < to; i++) {
      double sum = sums[i];
      double error = errors[i];
      double next = sum + term;
      double taken = next - sum;
      sums[i] = next;
      errors[i] = error + ((sum - (next - taken)) + (term - taken));
    }
  }

  private Fold takeOldest() {
    int oldest = from++;
    return resume.from(count - countsBefore[oldest], sums[oldest], errors[oldest]);
  }

  @Override
  public Fold close() {
    return separate.isEmpty() ? takeOldest() : separate.remove();
  }
}
