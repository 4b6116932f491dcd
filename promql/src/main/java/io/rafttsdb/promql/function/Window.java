package io.rafttsdb.promql.function;

import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleCursor.FloatRun;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.storage.model.Samples.SampleKind;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The samples of one series in a time range that slides forward. New samples are read from a
 * cursor, floats in bulk; stale markers are skipped. Reused for many series; not thread-safe.
 */
public final class Window {

  private static final int CAPACITY_FIRST = 512;
  private static final int RUN_MAX = 128;

  /** The lowest bit of a double's exponent. */
  private static final long EXPONENT_ONE = 1L << 52;

  /** A timestamp, a value, and the copy of the value that some functions sort. */
  private static final long SAMPLE_BYTES = Long.BYTES + 2 * Double.BYTES;

  private final FloatRun run;

  // The window is [from, to); samples read ahead are in [to, loaded).
  private long[] timesMs;
  private double[] values;
  private int from;
  private int to;
  private int loaded;

  /** Samples that left at the last step; a good guess for the next one. */
  private int stride;

  // Parallel to values, which has NaN for a histogram. Null until there is one.
  private @Nullable Histogram @Nullable [] histograms;
  private int histogramCount;
  private long histogramBytes;
  // Index of the newest sample that is less than its predecessor, among those before compared.
  private int lastDrop = -1;
  private int compared;

  @SuppressWarnings("NullAway.Init") // set by reset, which precedes every slide
  private SampleCursor cursor;

  private long aheadMs;
  private boolean pending; // the cursor is on a sample that is not loaded yet
  private boolean ended;

  private long startMs;
  private long endMs;
  private long evaluationMs;

  public Window() {
    this(new FloatRun(RUN_MAX), CAPACITY_FIRST);
  }

  private Window(FloatRun run, int capacity) {
    this.run = run;
    timesMs = new long[capacity];
    values = new double[capacity];
  }

  /** Starts a new series. Samples up to {@code aheadMs} may be read ahead. */
  public void reset(SampleCursor samples, long aheadMs) {
    cursor = samples;
    this.aheadMs = aheadMs;
    pending = false;
    ended = false;
    from = 0;
    to = 0;
    loaded = 0;
    histograms = null;
    histogramCount = 0;
    histogramBytes = 0;
    lastDrop = -1;
    compared = 0;
    startMs = Long.MIN_VALUE;
    endMs = Long.MIN_VALUE;
  }

  /**
   * Moves to the range ({@code startMs}, {@code endMs}] and returns how many samples were read.
   * Neither end may move backwards. {@code evaluationMs} is the step's time, which differs from the
   * range's end if there is an offset.
   */
  public int slide(long startMs, long endMs, long evaluationMs) {
    if (startMs < this.startMs || endMs < this.endMs) {
      throw new IllegalArgumentException(
          String.format(
              Locale.ROOT,
              "window (%s, %s] after (%s, %s]",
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
    stride = kept - from;
    from = kept;
    takeLoaded();
    int read = 0;
    while (to == loaded && isNextInside()) {
      read += load();
      takeLoaded();
    }
    return read;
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

  private int load() {
    int read = 1;
    if (cursor.kind() == SampleKind.FLOAT) {
      run.clear();
      pending = cursor.addTo(run, Math.max(endMs, aheadMs));
      read = run.count();
      makeRoom(read);
      appendRun();
    } else {
      makeRoom(1);
      appendHistogram();
      pending = cursor.next();
    }
    ended = !pending;
    return read;
  }

  /** Copies the run in bulk, and checks single samples only if some are not finite. */
  private void appendRun() {
    long[] bits = run.valueBits();
    double[] target = values;
    int count = run.count();
    int start = loaded;
    long overflow = 0; // only an all-ones exponent carries into the sign bit
    for (int i = 0; i < count; i++) {
      target[start + i] = Double.longBitsToDouble(bits[i]);
      overflow |= (bits[i] & Long.MAX_VALUE) + EXPONENT_ONE;
    }
    if (overflow >= 0) {
      System.arraycopy(run.timesMs(), 0, timesMs, start, count);
      loaded += count;
      return;
    }
    for (int i = 0; i < count; i++) {
      if (bits[i] != Samples.STALE) {
        append(run.timestampMs(i), HistogramTable.clean(bits[i]));
      }
    }
  }

  private void append(long timeMs, double value) {
    timesMs[loaded] = timeMs;
    values[loaded] = value;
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

  private void appendHistogram() {
    if (cursor instanceof HeldHistograms held) {
      append(cursor.timestampMs(), held.held());
      return;
    }
    NativeHistogram stored = cursor.histogram();
    if (!stored.isStale()) {
      append(cursor.timestampMs(), Histogram.of(stored));
    }
  }

  private void forget(int place) {
    Histogram histogram = histogram(place - from);
    if (histograms != null && histogram != null) {
      histograms[place] = null;
      histogramCount--;
      histogramBytes -= histogram.memoryBytes();
    }
  }

  /** Makes room for {@code count} more samples, discarding those that have left the window. */
  private void makeRoom(int count) {
    if (loaded + count <= values.length) {
      return;
    }
    int size = loaded - from;
    int capacity = values.length;
    while (size + count > capacity / 2) {
      capacity *= 2;
    }
    boolean grows = capacity > values.length;
    long[] movedTimes = grows ? new long[capacity] : timesMs;
    double[] movedValues = grows ? new double[capacity] : values;
    System.arraycopy(timesMs, from, movedTimes, 0, size);
    System.arraycopy(values, from, movedValues, 0, size);
    timesMs = movedTimes;
    values = movedValues;
    if (histograms != null) {
      @Nullable Histogram[] moved = new Histogram[capacity];
      System.arraycopy(histograms, from, moved, 0, size);
      histograms = moved;
    }
    lastDrop -= from;
    compared -= from;
    to -= from;
    loaded = size;
    from = 0;
  }

  /** Memory used beyond the initial capacity. */
  public long memoryBytes() {
    return SAMPLE_BYTES * (values.length - CAPACITY_FIRST) + histogramBytes;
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

  Window floats() {
    return copy(0, false);
  }

  /** A window of the same range without the first samples. */
  Window from(int sample) {
    return copy(sample, true);
  }

  private Window copy(int first, boolean withHistograms) {
    Window copy = new Window(run, size() - first);
    copy.startMs = startMs;
    copy.endMs = endMs;
    copy.evaluationMs = evaluationMs;
    for (int i = first; i < size(); i++) {
      Histogram histogram = histogram(i);
      if (histogram == null) {
        copy.append(timeMs(i), value(i));
      } else if (withHistograms) {
        copy.append(timeMs(i), histogram);
      }
    }
    copy.takeLoaded();
    return copy;
  }

  public double value(int sample) {
    return values[from + sample];
  }

  public long timeMs(int sample) {
    return timesMs[from + sample];
  }

  public double first() {
    return values[from];
  }

  public double last() {
    return values[to - 1];
  }

  public long firstMs() {
    return timesMs[from];
  }

  public long lastMs() {
    return timesMs[to - 1];
  }

  /**
   * Whether any sample is less than its predecessor. Computed lazily, for counters only: gauges
   * drop all the time.
   */
  public boolean hasDrop() {
    for (int next = Math.max(compared, from + 1); next < to; next++) {
      if (values[next] < values[next - 1]) {
        lastDrop = next;
      }
    }
    compared = Math.max(compared, to);
    return lastDrop > from;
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
