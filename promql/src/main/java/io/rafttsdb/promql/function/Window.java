package io.rafttsdb.promql.function;

import io.rafttsdb.promql.value.Costs;
import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleCursor.FloatRun;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.Samples;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The samples of one series in a time range that slides forward. New samples are read from a
 * cursor, floats in bulk; stale markers are skipped. Memory beyond the initial capacity is charged
 * as the window grows. Reused for many series; not thread-safe.
 */
public final class Window {

  private static final int CAPACITY_FIRST = 512;
  private static final int RUN_MAX = 128;
  private static final int[] NO_DROPS = {};

  /** The lowest bit of a double's exponent. */
  private static final long EXPONENT_ONE = 1L << 52;

  /** A timestamp, a value, and either its sorted copy or its place among the drops. */
  private static final long SAMPLE_BYTES = Long.BYTES + 2 * Double.BYTES;

  /** With histograms: a reference, and the copy of a sample in {@link #floats}. */
  private static final long MIXED_SAMPLE_BYTES = Integer.BYTES + Long.BYTES + Double.BYTES;

  private final FloatRun run;
  private final Costs costs;
  private final long bytesMax;
  private long arrayBytes; // as charged

  // The window is [from, to); samples read ahead are in [to, loaded).
  private long[] timesMs;
  private long[] values; // as bits, so that a cursor can put them here
  private int from;
  private int to;
  private int loaded;

  /** Samples that left at the last step; a good guess for the next one. */
  private int stride;

  // Parallel to values, which has NaN for a histogram. Null until there is one.
  private @Nullable Histogram @Nullable [] histograms;
  private int histogramCount;
  private long histogramBytes;

  // In [firstDrop, endDrop): the indexes, below compared, of samples less than their predecessor.
  private int[] drops = NO_DROPS;
  private int firstDrop;
  private int endDrop;
  private int compared;

  private @Nullable SortedWindow sorted; // of the first samples; null until it is asked for

  @SuppressWarnings("NullAway.Init") // set by reset, which precedes every slide
  private SampleCursor cursor;

  private long aheadMs;
  private boolean pending; // the cursor is on a sample that is not loaded yet
  private boolean ended;

  private long startMs;
  private long endMs;
  private long evaluationMs;

  /** A window that holds any range whole. */
  public Window(Costs costs) {
    this(costs, Long.MAX_VALUE);
  }

  /** A window that stops reading once its samples take about {@code bytesMax}. */
  public Window(Costs costs, long bytesMax) {
    this.run = new FloatRun(0);
    this.costs = costs;
    this.bytesMax = bytesMax;
    timesMs = new long[CAPACITY_FIRST];
    values = new long[CAPACITY_FIRST];
  }

  /** A window of the same range that does not slide. */
  private Window(Window source, long[] timesMs, long[] values) {
    run = source.run;
    costs = source.costs;
    bytesMax = source.bytesMax;
    startMs = source.startMs;
    endMs = source.endMs;
    evaluationMs = source.evaluationMs;
    this.timesMs = timesMs;
    this.values = values;
  }

  /** Starts a new series. Samples up to {@code aheadMs} may be read ahead. */
  public void reset(SampleCursor samples, long aheadMs) {
    clear();
    cursor = samples;
    this.aheadMs = aheadMs;
    pending = false;
    ended = false;
  }

  /** Gives up the samples, and the charge for the histograms among them. */
  public void clear() {
    costs.add(-histogramBytes);
    from = 0;
    loaded = 0;
    histograms = null;
    histogramCount = 0;
    histogramBytes = 0;
    rewind();
  }

  /** Lets the next slide move backwards, but samples that have left the window stay away. */
  public void rewind() {
    to = from;
    startMs = Long.MIN_VALUE;
    endMs = Long.MIN_VALUE;
    firstDrop = 0;
    endDrop = 0;
    compared = 0;
    if (sorted != null) {
      sorted.clear();
    }
  }

  /**
   * Moves to the range ({@code startMs}, {@code endMs}], or to its first slice if {@link #isFull}.
   * Neither end may move backwards. {@code evaluationMs} is the step's time, which differs from the
   * range's end if there is an offset.
   */
  public void slide(long startMs, long endMs, long evaluationMs) {
    if (startMs < this.startMs || endMs < this.endMs) {
      throw new IllegalArgumentException(
          String.format(
              Locale.ROOT,
              "the window cannot move to (%s, %s] from (%s, %s]",
              startMs,
              endMs,
              this.startMs,
              this.endMs));
    }
    this.startMs = startMs;
    this.endMs = endMs;
    this.evaluationMs = evaluationMs;
    int kept = firstAfter(startMs, from);
    for (int place = from; place < kept && histogramCount > 0; place++) {
      forget(place);
    }
    if (sorted != null) {
      sorted.remove(values, from, kept);
    }
    stride = kept - from;
    from = kept;
    takeLoaded();
    while (to == loaded && !isFull() && isNextInside()) {
      load();
      takeLoaded();
    }
  }

  /** Whether the range may have more samples, after the last one in the window. */
  public boolean isFull() {
    return SAMPLE_BYTES * size() + histogramBytes > bytesMax && size() > 0;
  }

  /** If the window is empty, it stays so until its end reaches this time, which may be never. */
  public long nextMs() {
    if (to < loaded) {
      return timesMs[to];
    }
    return ended ? Long.MAX_VALUE : cursor.timestampMs();
  }

  private void takeLoaded() {
    to = firstAfter(endMs, to);
  }

  /**
   * The first index from {@code start} on whose sample is after {@code timeMs}, or {@code loaded}.
   */
  private int firstAfter(long timeMs, int start) {
    int guess = Math.min(start + stride, loaded);
    int place = guess > start && timesMs[guess - 1] <= timeMs ? guess : start;
    while (place < loaded && timesMs[place] <= timeMs) {
      place++;
    }
    return place;
  }

  /** Whether the sample that is to be read next belongs to the range. */
  private boolean isNextInside() {
    if (ended) {
      return false;
    }
    if (!pending || cursor.timestampMs() <= startMs) {
      pending = cursor.seek(startMs + 1);
      ended = !pending;
    }
    return pending && cursor.timestampMs() <= endMs;
  }

  private void load() {
    if (cursor.kind() == SampleKind.FLOAT) {
      makeRoom(RUN_MAX);
      run.moveTo(timesMs, values, loaded, loaded + RUN_MAX);
      pending = cursor.addTo(run, Math.max(endMs, aheadMs));
      costs.work(run.count() - loaded);
      keepUpTo(run.count());
    } else {
      makeRoom(1);
      appendHistogram();
      pending = cursor.next();
    }
    ended = !pending;
  }

  /** Takes the floats that the cursor has added, one by one only if some are not finite. */
  private void keepUpTo(int end) {
    long[] bits = values;
    long overflow = 0; // only an all-ones exponent carries into the sign bit
    for (int i = loaded; i < end; i++) {
      overflow |= (bits[i] & Long.MAX_VALUE) + EXPONENT_ONE;
    }
    if (overflow >= 0) {
      loaded = end;
      return;
    }
    for (int i = loaded; i < end; i++) {
      if (bits[i] != Samples.STALE) {
        append(timesMs[i], HistogramTable.clean(bits[i]));
      }
    }
  }

  private void append(long timeMs, double value) {
    timesMs[loaded] = timeMs;
    values[loaded] = Double.doubleToRawLongBits(value);
    loaded++;
  }

  private void append(long timeMs, Histogram histogram) {
    if (histograms == null) {
      histograms = new Histogram[values.length];
    }
    histograms[loaded] = histogram;
    histogramCount++;
    histogramBytes += histogram.memoryBytes();
    append(timeMs, Double.NaN);
  }

  /** A single histogram is small enough to be charged once it is decoded. */
  private void appendHistogram() {
    Histogram histogram = readHistogram();
    if (histogram == null) {
      costs.work(1);
      return;
    }
    chargeArrays(values.length, true);
    costs.add(histogram.memoryBytes());
    costs.work(histogram.weight());
    append(cursor.timestampMs(), histogram);
  }

  /** Null for a stale marker. */
  private @Nullable Histogram readHistogram() {
    if (cursor instanceof HeldHistograms held) {
      return held.held();
    }
    NativeHistogram stored = cursor.histogram();
    return stored.isStale() ? null : Histogram.of(stored);
  }

  private void forget(int place) {
    Histogram histogram = histogram(place - from);
    if (histograms != null && histogram != null) {
      histograms[place] = null;
      histogramCount--;
      histogramBytes -= histogram.memoryBytes();
      costs.add(-histogram.memoryBytes());
    }
  }

  /** Makes room for {@code count} more samples, discarding those that have left the window. */
  private void makeRoom(int count) {
    if (loaded + count <= values.length) {
      return;
    }
    forgetDrops();
    int size = loaded - from;
    int capacity = values.length;
    while (size + count > capacity / 2) {
      capacity *= 2;
    }
    boolean grows = capacity > values.length;
    chargeArrays(capacity, histograms != null);
    long[] movedTimes = grows ? new long[capacity] : timesMs;
    long[] movedValues = grows ? new long[capacity] : values;
    System.arraycopy(timesMs, from, movedTimes, 0, size);
    System.arraycopy(values, from, movedValues, 0, size);
    timesMs = movedTimes;
    values = movedValues;
    if (histograms != null) {
      @Nullable Histogram[] moved = new Histogram[capacity];
      System.arraycopy(histograms, from, moved, 0, size);
      histograms = moved;
    }
    for (int i = firstDrop; i < endDrop; i++) {
      drops[i - firstDrop] = drops[i] - from;
    }
    endDrop -= firstDrop;
    firstDrop = 0;
    compared -= from;
    to -= from;
    loaded = size;
    from = 0;
  }

  private void chargeArrays(int capacity, boolean withHistograms) {
    long sampleBytes = SAMPLE_BYTES + (withHistograms ? MIXED_SAMPLE_BYTES : 0);
    long more = sampleBytes * (capacity - CAPACITY_FIRST) - arrayBytes;
    if (more > 0) {
      costs.add(more);
      arrayBytes += more;
    }
  }

  public long histogramBytes() {
    return histogramBytes;
  }

  /** The work of one pass over the samples. */
  public long weight() {
    return size() + histogramBytes / Histogram.BYTES_PER_WORK;
  }

  Costs costs() {
    return costs;
  }

  public int size() {
    return to - from;
  }

  /** How many of the samples are histograms; their value is NaN. */
  public int histogramCount() {
    return histogramCount;
  }

  public @Nullable Histogram histogram(int sample) {
    return histograms == null ? null : histograms[from + sample];
  }

  /** A copy without the histograms. */
  Window floats() {
    Window copy = new Window(this, new long[size()], new long[size()]);
    for (int i = 0; i < size(); i++) {
      if (histogram(i) == null) {
        copy.append(timeMs(i), value(i));
      }
    }
    copy.to = copy.loaded;
    return copy;
  }

  /** A view of the same range without the first samples, valid until the next slide. */
  Window from(int sample) {
    Window view = new Window(this, timesMs, values);
    view.histograms = histograms;
    view.from = from + sample;
    view.to = to;
    for (int i = 0; histograms != null && i < view.size(); i++) {
      view.histogramCount += view.histogram(i) == null ? 0 : 1;
    }
    return view;
  }

  /** A window of another range that holds just these samples. */
  Window holding(List<Sample> samples, long startMs, long endMs) {
    Window other = new Window(this, new long[samples.size()], new long[samples.size()]);
    other.startMs = startMs;
    other.endMs = endMs;
    for (Sample sample : samples) {
      if (sample.histogram == null) {
        other.append(sample.timeMs, sample.value);
      } else {
        other.append(sample.timeMs, sample.histogram);
      }
    }
    other.to = other.loaded;
    return other;
  }

  /** A float, or a histogram with the value NaN. */
  record Sample(long timeMs, double value, @Nullable Histogram histogram) {}

  Sample sample(int sample) {
    return new Sample(timeMs(sample), value(sample), histogram(sample));
  }

  public double value(int sample) {
    return Double.longBitsToDouble(values[from + sample]);
  }

  public long timeMs(int sample) {
    return timesMs[from + sample];
  }

  public double first() {
    return Double.longBitsToDouble(values[from]);
  }

  public double last() {
    return Double.longBitsToDouble(values[to - 1]);
  }

  public long firstMs() {
    return timesMs[from];
  }

  public long lastMs() {
    return timesMs[to - 1];
  }

  /**
   * How many samples are less than their predecessor. Computed lazily, for counters only: gauges
   * drop all the time.
   */
  int dropCount() {
    for (int next = nextDrop(Math.max(compared, from + 1)); next < to; next = nextDrop(next + 1)) {
      if (endDrop == drops.length) {
        drops = Arrays.copyOf(drops, 2 * endDrop + 2);
      }
      drops[endDrop++] = next;
    }
    compared = Math.max(compared, to);
    forgetDrops();
    return endDrop - firstDrop;
  }

  private int nextDrop(int start) {
    for (int next = start; next < to; next++) {
      if (Double.longBitsToDouble(values[next]) < Double.longBitsToDouble(values[next - 1])) {
        return next;
      }
    }
    return to;
  }

  private void forgetDrops() {
    while (firstDrop < endDrop && drops[firstDrop] <= from) {
      firstDrop++;
    }
  }

  /** Which sample is one of the drops that {@link #dropCount} has just counted. */
  int drop(int number) {
    return drops[firstDrop + number] - from;
  }

  /** The values in order, until the next slide. */
  SortedWindow sorted() {
    if (sorted == null) {
      sorted = new SortedWindow();
    }
    sorted.extend(values, from, to);
    return sorted;
  }

  /** Start of the range, exclusive. */
  public long startMs() {
    return startMs;
  }

  /** End of the range, inclusive. */
  public long endMs() {
    return endMs;
  }

  public long evaluationMs() {
    return evaluationMs;
  }

  /** A cursor over samples that a query has computed. */
  public interface HeldHistograms {

    /** The current sample, which must be a histogram. */
    Histogram held();
  }
}
