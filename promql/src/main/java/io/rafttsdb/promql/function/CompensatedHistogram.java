package io.rafttsdb.promql.function;

import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.SparseCounts;
import java.util.Arrays;

/**
 * A histogram in which each number is a {@link KahanSum}, also when buckets are merged to fit
 * another layout.
 *
 * @param error what rounding has taken from each number of {@code rounded}; in the same layout
 */
record CompensatedHistogram(Histogram rounded, Histogram error) {

  static CompensatedHistogram of(Histogram exact) {
    return new CompensatedHistogram(exact, exact.commonLayout(exact));
  }

  Histogram value() {
    return rounded.plus(error);
  }

  CompensatedHistogram times(double factor) {
    return new CompensatedHistogram(rounded.times(factor), error.times(factor));
  }

  CompensatedHistogram by(double divisor) {
    return new CompensatedHistogram(rounded.by(divisor), error.by(divisor));
  }

  /** Both must have custom buckets, or both exponential ones. */
  CompensatedHistogram plus(Histogram term) {
    Histogram layout = rounded.commonLayout(term);
    KahanSum zero = add(rounded.zeroCount(), error.zeroCount(), term.zeroCount());
    KahanSum count = add(rounded.count(), error.count(), term.count());
    KahanSum sum = add(rounded.sum(), error.sum(), term.sum());
    Side positive =
        merge(
            new Cursor(rounded, rounded.positive(), layout),
            new Cursor(error, error.positive(), layout),
            new Cursor(term, term.positive(), layout),
            zero);
    Side negative =
        merge(
            new Cursor(rounded, rounded.negative(), layout),
            new Cursor(error, error.negative(), layout),
            new Cursor(term, term.negative(), layout),
            zero);
    double width = layout.zeroThreshold();
    return new CompensatedHistogram(
        layout.with(
            width,
            zero.rounded(),
            count.rounded(),
            sum.rounded(),
            positive.rounded,
            negative.rounded),
        layout.with(
            width, zero.error(), count.error(), sum.error(), positive.error, negative.error));
  }

  private static KahanSum add(double rounded, double error, double term) {
    KahanSum sum = new KahanSum();
    sum.addCompensation(error);
    sum.add(rounded);
    sum.add(term);
    return sum;
  }

  /** The buckets of one sign. */
  private record Side(SparseCounts rounded, SparseCounts error) {
    static final Side EMPTY = new Side(SparseCounts.NONE, SparseCounts.NONE);
  }

  /** Adds up the buckets of one sign; those that the zero bucket now covers go to {@code zero}. */
  private static Side merge(Cursor rounded, Cursor error, Cursor term, KahanSum zero) {
    int sizeMax = rounded.counts.size() + error.counts.size() + term.counts.size();
    if (sizeMax == 0) {
      return Side.EMPTY;
    }
    collect(Cursor.ZERO, rounded, error, term, zero);
    int[] indexes = new int[sizeMax];
    double[] sums = new double[sizeMax];
    double[] errors = new double[sizeMax];
    for (int size = 0; ; size++) {
      long index = Math.min(rounded.index, Math.min(error.index, term.index));
      if (index == Cursor.END) {
        return new Side(first(size, indexes, sums), first(size, indexes, errors));
      }
      KahanSum bucket = new KahanSum();
      collect(index, rounded, error, term, bucket);
      indexes[size] = (int) index;
      sums[size] = bucket.rounded();
      errors[size] = bucket.error();
    }
  }

  private static void collect(long index, Cursor rounded, Cursor error, Cursor term, KahanSum to) {
    while (error.index == index) {
      to.addCompensation(error.take());
    }
    while (rounded.index == index) {
      to.add(rounded.take());
    }
    while (term.index == index) {
      to.add(term.take());
    }
  }

  private static SparseCounts first(int size, int[] indexes, double[] counts) {
    return SparseCounts.of(Arrays.copyOf(indexes, size), Arrays.copyOf(counts, size));
  }

  /** Walks over the buckets of one sign, with the index that each has in the common layout. */
  private static final class Cursor {

    static final long ZERO = Long.MIN_VALUE;
    static final long END = Long.MAX_VALUE;

    private final Histogram histogram;
    private final SparseCounts counts;
    private final Histogram layout;
    private final int bucketsInZero;
    private int place;
    private long index;

    Cursor(Histogram histogram, SparseCounts counts, Histogram layout) {
      this.histogram = histogram;
      this.counts = counts;
      this.layout = layout;
      this.bucketsInZero = histogram.bucketsInZeroOf(layout, counts);
      this.index = locate();
    }

    double take() {
      double count = counts.count(place++);
      index = locate();
      return count;
    }

    private long locate() {
      if (place == counts.size()) {
        return END;
      }
      return place < bucketsInZero ? ZERO : histogram.indexIn(layout, counts.index(place));
    }
  }
}
