package io.rafttsdb.promql.value;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The native histograms that a query holds. A column's cell is a {@code double}; for a histogram it
 * holds a bit pattern that no float in a query has, which includes an index into this table. So
 * floats pay next to nothing for histogram support. Each cell belongs to exactly one column, and is
 * released when that column is consumed. Code that only moves values need not know; code that
 * computes checks {@link #isHistogram} and releases with {@link #take}. Not thread-safe.
 *
 * <p>The pattern is a signalling NaN: accidental arithmetic on a cell gives another NaN, never
 * another cell. Samples with such bits become plain NaNs when they are read ({@link #clean}).
 */
public final class HistogramTable {

  private static final int MARK = 0x7ff4_0000;
  private static final int PLACE_BITS = 32;
  private static final int BESIDE_BUCKETS = 8; // weight in samples of a histogram without buckets

  /** Memory of a place in the table and in the list of free ones, both of which grow in steps. */
  private static final long PLACE_BYTES = 16;

  private final Costs costs;
  private final LongConsumer held;
  private final List<@Nullable Histogram> histograms = new ArrayList<>();
  private int[] free = new int[16];
  private int freeCount;

  /** {@code held} receives each change in the number of samples held; it may throw. */
  public HistogramTable(Costs costs, LongConsumer held) {
    this.costs = costs;
    this.held = held;
  }

  public static boolean isHistogram(double cell) {
    return (int) (Double.doubleToRawLongBits(cell) >>> PLACE_BITS) == MARK;
  }

  /** Converts a stored float, making sure that it does not look like a histogram cell. */
  public static double clean(long bits) {
    return (int) (bits >>> PLACE_BITS) == MARK ? Double.NaN : Double.longBitsToDouble(bits);
  }

  private static int samples(Histogram histogram) {
    return BESIDE_BUCKETS + histogram.positive().size() + histogram.negative().size();
  }

  /** Stores a histogram and returns its cell. */
  public double add(Histogram histogram) {
    held.accept(samples(histogram));
    costs.add(PLACE_BYTES + histogram.memoryBytes());
    costs.work(histogram.weight());
    int place;
    if (freeCount > 0) {
      place = free[--freeCount];
      histograms.set(place, histogram);
    } else {
      place = histograms.size();
      histograms.add(histogram);
    }
    return Double.longBitsToDouble(((long) MARK << PLACE_BITS) | place);
  }

  public boolean isEmpty() {
    return freeCount == histograms.size();
  }

  public Histogram get(double cell) {
    Histogram histogram = histograms.get(place(cell));
    if (histogram == null) {
      throw new IllegalStateException("a histogram was used after it was released");
    }
    return histogram;
  }

  /** Releases a cell and returns its histogram. */
  public Histogram take(double cell) {
    Histogram histogram = get(cell);
    if (freeCount == free.length) {
      free = Arrays.copyOf(free, freeCount * 2);
    }
    int place = place(cell);
    histograms.set(place, null);
    free[freeCount++] = place;
    held.accept(-samples(histogram));
    costs.add(-PLACE_BYTES - histogram.memoryBytes());
    costs.work(histogram.weight()); // whoever takes it computes with it
    return histogram;
  }

  private static int place(double cell) {
    if (!isHistogram(cell)) {
      throw new IllegalArgumentException("not a histogram reference: " + cell);
    }
    return (int) Double.doubleToRawLongBits(cell);
  }
}
