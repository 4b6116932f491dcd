package io.rafttsdb.promql.function;

import io.rafttsdb.promql.value.Histogram;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleCursor.FloatRun;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.Samples;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The samples of one series in a time range that slides forward: older ones leave, newer ones are
 * read from the cursor, floats many at a time, and stale markers are left out. Reused for many
 * series; for one thread.
 */
public final class Window {

  private static final int CAPACITY_FIRST = 512;
  private static final int RUN_MAX = 128;

  /** The lowest bit of a double's exponent. */
  private static final long EXPONENT_ONE = 1L << 52;

  /** A time, a value, and the copy of it that some functions sort. */
  private static final long SAMPLE_BYTES = Long.BYTES + 2 * Double.BYTES;

  private final FloatRun run;

  // The window is [from, to); what was read ahead lies between there and loaded.
  private long[] timesMs;
  private double[] values;
  private int from;
  private int to;
  private int loaded;

  /** Samples that left with the last step: as many leave and come with most others. */
  private int stride;

  // Beside the values, null until there is a histogram; a value that is one is NaN.
  private @Nullable Histogram @Nullable [] histograms;
  private int histogramCount;
  private long histogramBytes;
  // Array place of the newest sample that is less than the one before it, of those before compared.
  private int lastDrop = -1;
  private int compared;

  private SampleCursor cursor = NO_SAMPLES;
  private long aheadMs;
  private boolean pending; // the cursor stands on a sample that is not loaded yet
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

  /** Begins with another series. Up to {@code aheadMs} samples may be read before their turn. */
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
   * Moves to the range ({@code startMs}, {@code endMs}], neither end before where it was; how many
   * samples were read. With an offset the step's time is not the range's end.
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

  /** The first place from one on whose sample is after a time, or the end of what is loaded. */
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

  /** Copies it as a whole, and looks at single samples only where some are no finite numbers. */
  private void appendRun() {
    long[] bits = run.valueBits();
    double[] target = values;
    int count = run.count();
    int start = loaded;
    long overflow = 0; // the highest exponent, and no other, runs over into the sign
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

  private void appendHistogram() {
    Histogram histogram;
    if (cursor instanceof HeldHistograms held) {
      histogram = held.held();
    } else {
      NativeHistogram stored = cursor.histogram();
      if (stored.isStale()) {
        return;
      }
      histogram = Histogram.of(stored);
    }
    append(cursor.timestampMs(), Double.NaN);
    keepHistogram(histogram);
  }

  /** The sample appended last is one. */
  private void keepHistogram(Histogram histogram) {
    @Nullable Histogram[] all = histograms;
    if (all == null) {
      all = new Histogram[values.length];
      histograms = all;
    }
    all[loaded - 1] = histogram;
    histogramCount++;
    histogramBytes += histogram.memoryBytes();
  }

  private void forget(int place) {
    @Nullable Histogram[] all = histograms;
    Histogram histogram = all == null ? null : all[place];
    if (all != null && histogram != null) {
      all[place] = null;
      histogramCount--;
      histogramBytes -= histogram.memoryBytes();
    }
  }

  /** Makes room behind what is loaded; what has left the window goes. */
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

  /** Memory that it takes beyond what a window of few samples does. */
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

  public Window floats() {
    Window floats = new Window(run, size());
    floats.startMs = startMs;
    floats.endMs = endMs;
    floats.evaluationMs = evaluationMs;
    for (int i = 0; i < size(); i++) {
      if (histogram(i) == null) {
        floats.append(timeMs(i), value(i));
      }
    }
    floats.takeLoaded();
    return floats;
  }

  /** A window of the same range without the first samples. */
  Window from(int sample) {
    Window rest = new Window(run, size() - sample);
    rest.startMs = startMs;
    rest.endMs = endMs;
    rest.evaluationMs = evaluationMs;
    for (int i = sample; i < size(); i++) {
      Histogram histogram = histogram(i);
      rest.append(timeMs(i), value(i));
      if (histogram != null) {
        rest.keepHistogram(histogram);
      }
    }
    rest.takeLoaded();
    return rest;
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
   * Whether a sample is less than the one before it. Only counters ask: gauges drop all the time.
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

  private static final SampleCursor NO_SAMPLES =
      new SampleCursor() {
        @Override
        public boolean next() {
          return false;
        }

        @Override
        public boolean seek(long timestampMs) {
          return false;
        }

        @Override
        public long timestampMs() {
          throw new IllegalStateException("no sample");
        }

        @Override
        public long valueBits() {
          throw new IllegalStateException("no sample");
        }
      };

  /** A cursor over samples that a query has computed. */
  public interface HeldHistograms {

    /** The histogram that it stands on; only where the sample is none of floats. */
    Histogram held();
  }
}
