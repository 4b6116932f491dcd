package io.rafttsdb.promql.value;

/**
 * Trims a histogram to one side of a value. A bucket that the value cuts keeps its share:
 * logarithmic in exponential buckets, linear in custom ones and the zero bucket. The new sum is
 * estimated from the buckets' midpoints.
 */
final class TrimmedHistogram {

  enum Side {
    BELOW,
    ABOVE
  }

  private final Histogram histogram;
  private final double cut;
  private final Side side;
  private double count;
  private double sum;
  private boolean isCut;

  private TrimmedHistogram(Histogram histogram, double cut, Side side) {
    this.histogram = histogram;
    this.cut = cut;
    this.side = side;
  }

  static Histogram of(Histogram histogram, double cut, Side side) {
    return new TrimmedHistogram(histogram, cut, side).result();
  }

  private Histogram result() {
    SparseCounts negative = trimmed(histogram.negative(), -1);
    double zeroCount = zeroCount();
    SparseCounts positive = trimmed(histogram.positive(), 1);
    return isCut
        ? histogram.with(histogram.zeroThreshold(), zeroCount, count, sum, positive, negative)
        : histogram;
  }

  private SparseCounts trimmed(SparseCounts counts, int sign) {
    int[] indexes = new int[counts.size()];
    double[] left = new double[counts.size()];
    for (int i = 0; i < indexes.length; i++) {
      int index = counts.index(i);
      indexes[i] = index;
      double inner = sign * histogram.bound(index - 1);
      double outer = sign * histogram.bound(index);
      left[i] = left(Math.min(inner, outer), Math.max(inner, outer), counts.count(i));
    }
    return SparseCounts.of(indexes, left);
  }

  private double zeroCount() {
    double width = histogram.zeroThreshold();
    boolean hasNegative = histogram.negative().size() > 0;
    boolean hasPositive = histogram.positive().size() > 0;
    double lower = hasPositive && !hasNegative ? 0 : -width;
    double upper = hasNegative && !hasPositive ? 0 : width;
    return histogram.zeroCount() == 0 ? 0 : left(lower, upper, histogram.zeroCount());
  }

  /** Returns the count that remains of a bucket, and adds it to the totals. */
  private double left(double bucketLower, double upper, double observations) {
    double lower = bucketLower;
    if (lower == Double.NEGATIVE_INFINITY) {
      // As in Prometheus: the bucket starts at 0, and a cut below that keeps or drops it whole.
      boolean isDropped = side == Side.ABOVE && cut < upper && (upper <= 0 || cut < 0);
      if (isDropped || (upper <= 0 && cut < upper)) {
        return add(bucketLower, upper, isDropped ? 0 : observations, observations);
      }
      lower = upper > 0 ? 0 : lower;
    }
    boolean isBelow = side == Side.BELOW;
    if (isBelow ? upper <= cut : lower >= cut) {
      return add(lower, upper, observations, observations);
    }
    if (isBelow ? lower >= cut : upper <= cut) {
      return add(lower, upper, 0, observations);
    }
    if (upper == Double.POSITIVE_INFINITY) {
      return add(lower, upper, isBelow ? 0 : observations, observations);
    }
    double part = share(lower, upper);
    return isBelow
        ? add(lower, cut, observations * part, observations)
        : add(cut, upper, observations * (1 - part), observations);
  }

  /** The fraction of a bucket that is below the cut. */
  private double share(double lower, double upper) {
    if (isLinear(lower, upper)) {
      return (cut - lower) / (upper - lower);
    }
    double from = Math.log(Math.abs(lower));
    return (Math.log(Math.abs(cut)) - from) / (Math.log(Math.abs(upper)) - from);
  }

  private boolean isLinear(double lower, double upper) {
    return histogram.isCustom() || (lower <= 0 && upper >= 0);
  }

  private double add(double lower, double upper, double left, double before) {
    isCut |= left != before;
    count += left;
    if (left != 0) {
      sum += left * middle(lower, upper);
    }
    return left;
  }

  private double middle(double lower, double upper) {
    if (lower == Double.NEGATIVE_INFINITY) {
      return upper > 0 ? upper / 2 : upper;
    }
    if (upper == Double.POSITIVE_INFINITY) {
      return lower;
    }
    return isLinear(lower, upper)
        ? (lower + upper) / 2
        : Math.signum(upper) * Math.sqrt(lower * upper);
  }
}
