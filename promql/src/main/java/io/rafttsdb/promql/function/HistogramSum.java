package io.rafttsdb.promql.function;

import io.rafttsdb.promql.value.Histogram;

/**
 * The compensated sum or mean of native histograms. Like {@link KahanSum.Mean}, a mean turns
 * incremental when the sum would overflow. Not thread-safe.
 */
public final class HistogramSum {

  /** Memory of this object and of the pair of histograms, without those. */
  private static final long OWN_BYTES = 64;

  private enum Mode {
    SUM,
    MEAN,
    INCREMENTAL_MEAN
  }

  private Mode mode;
  private CompensatedHistogram running;
  private double count = 1;

  private HistogramSum(Mode mode, Histogram first) {
    this.mode = mode;
    this.running = CompensatedHistogram.of(first);
  }

  public static HistogramSum sum(Histogram first) {
    return new HistogramSum(Mode.SUM, first);
  }

  public static HistogramSum mean(Histogram first) {
    return new HistogramSum(Mode.MEAN, first);
  }

  /** All must have custom buckets, or all exponential ones. */
  public void add(Histogram term) {
    count++;
    if (mode != Mode.INCREMENTAL_MEAN) {
      CompensatedHistogram next = running.plus(term);
      if (mode == Mode.SUM || !next.rounded().hasInfinity()) {
        running = next;
        return;
      }
      mode = Mode.INCREMENTAL_MEAN;
      running = running.by(count - 1);
    }
    running = running.times((count - 1) / count).plus(term.by(count));
  }

  /** The running value without its compensation. It has the result's layout and hint. */
  public Histogram partial() {
    return running.rounded();
  }

  /** The memory held beside that of {@link #partial}, whose custom bounds are shared. */
  public long compensationBytes() {
    Histogram error = running.error();
    return OWN_BYTES + error.memoryBytes() - (long) Double.BYTES * error.customBounds().length;
  }

  /** The work of one pass over it; it may have far more buckets than any term. */
  public long weight() {
    return Math.max(running.rounded().weight(), running.error().weight());
  }

  public Histogram result() {
    if (count == 1) {
      return running.rounded();
    }
    return (mode == Mode.MEAN ? running.by(count) : running).value();
  }
}
