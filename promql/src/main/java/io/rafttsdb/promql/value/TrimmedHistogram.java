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

  /** The share of a bucket's observations that remains, and the value assumed for them. */
  private record Portion(double share, double value) {
    static final Portion NONE = new Portion(0, 0);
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
    SparseCounts positive = trimmed(histogram.positive(), 1);
    SparseCounts negative = trimmed(histogram.negative(), -1);
    double zeroCount = histogram.zeroCount();
    if (zeroCount > 0) {
      zeroCount = keep(ofZeroBucket(), zeroCount);
    }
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
      left[i] = keep(ofBucket(Math.min(inner, outer), Math.max(inner, outer)), counts.count(i));
    }
    return SparseCounts.of(indexes, left);
  }

  /** Returns the count that remains of a bucket, and adds it to the totals. */
  private double keep(Portion part, double observations) {
    double left = part.share == 0 ? 0 : observations * part.share;
    isCut |= part.share != 1;
    count += left;
    if (left != 0) {
      sum += left * part.value;
    }
    return left;
  }

  private Portion ofZeroBucket() {
    double width = histogram.zeroThreshold();
    boolean hasNegative = histogram.negative().size() > 0;
    boolean hasPositive = histogram.positive().size() > 0;
    return linear(
        hasPositive && !hasNegative ? 0 : -width, hasNegative && !hasPositive ? 0 : width);
  }

  private Portion ofBucket(double lower, double upper) {
    boolean isBelow = side == Side.BELOW;
    if (isBelow ? upper <= cut : lower >= cut) {
      return new Portion(1, middle(lower, upper));
    }
    boolean isInside = lower < cut && cut < upper;
    if (!isInside) {
      return Portion.NONE;
    }
    if (Double.isInfinite(lower) || Double.isInfinite(upper)) {
      return unbounded(lower, upper);
    }
    return histogram.isCustom() ? linear(lower, upper) : logarithmic(lower, upper);
  }

  /**
   * A cut inside a bucket with an infinite end. As in Prometheus, all its observations count as
   * lying just beyond the cut, toward that end. But a first bucket with a positive bound starts at
   * 0, and is on neither side of a negative cut; nor is a bucket with two infinite ends of any cut.
   */
  private Portion unbounded(double lower, double upper) {
    if (Double.isFinite(lower)) {
      return side == Side.ABOVE ? new Portion(1, cut) : Portion.NONE;
    }
    if (upper <= 0) {
      return side == Side.BELOW ? new Portion(1, cut) : Portion.NONE;
    }
    return Double.isFinite(upper) && cut >= 0 ? linear(0, upper) : Portion.NONE;
  }

  /** A zero bucket without width counts as above a cut at 0. */
  private Portion linear(double lower, double upper) {
    if (cut <= lower || cut >= upper) {
      Side whole = cut <= lower ? Side.ABOVE : Side.BELOW;
      return side == whole ? new Portion(1, (lower + upper) / 2) : Portion.NONE;
    }
    double from = side == Side.BELOW ? lower : cut;
    double to = side == Side.BELOW ? cut : upper;
    return new Portion((to - from) / (upper - lower), (from + to) / 2);
  }

  private Portion logarithmic(double lower, double upper) {
    double from = Math.log(Math.abs(lower));
    double below = (Math.log(Math.abs(cut)) - from) / (Math.log(Math.abs(upper)) - from);
    return side == Side.BELOW
        ? new Portion(below, middle(lower, cut))
        : new Portion(1 - below, middle(cut, upper));
  }

  private double middle(double lower, double upper) {
    if (upper == Double.POSITIVE_INFINITY) {
      return Double.isFinite(lower) ? lower : 0;
    }
    if (lower == Double.NEGATIVE_INFINITY) {
      return upper > 0 ? upper / 2 : upper;
    }
    return histogram.isCustom()
        ? (lower + upper) / 2
        : Math.signum(upper) * Math.sqrt(lower * upper);
  }
}
