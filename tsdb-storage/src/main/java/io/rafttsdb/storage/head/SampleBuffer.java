package io.rafttsdb.storage.head;

import static java.lang.invoke.ConstantBootstraps.fieldVarHandle;
import static java.lang.invoke.MethodHandles.lookup;

import io.rafttsdb.storage.model.BucketLayout;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleCursor.SequentialCursor;
import io.rafttsdb.storage.model.SampleKind;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Samples of one series, sorted by unique timestamps. A sample is a float or a native histogram;
 * the histogram column is omitted if all are floats. For a histogram the bits are 0; for a float
 * the histogram is null.
 *
 * <p>Immutable to its readers. A backlog adds floats in order, so a longer buffer may share the
 * array of this one, and write beyond its samples.
 */
final class SampleBuffer {

  /** Accounted memory of a sample without its histogram. */
  static final int SAMPLE_BYTES = 16;

  /** Accounted memory of a histogram without the content of its arrays. */
  private static final int HISTOGRAM_BYTES = 256;

  /**
   * An array grows by a quarter and by at most so many samples, since its spare room is not
   * accounted.
   */
  private static final int GROWTH_MAX = 8;

  private static final VarHandle IS_EXTENDED =
      fieldVarHandle(lookup(), "isExtended", VarHandle.class, SampleBuffer.class, boolean.class);

  static final SampleBuffer EMPTY = new SampleBuffer(new long[0], 0, null);

  /** The timestamp and then the bits of each sample. */
  private final long[] words;

  private final int count;
  private final @Nullable NativeHistogram @Nullable [] histograms;

  /** Whether a longer buffer has taken the spare room of the array. */
  @SuppressWarnings("UnusedVariable") // used through IS_EXTENDED
  private boolean isExtended;

  private SampleBuffer(long[] words, int count, @Nullable NativeHistogram @Nullable [] histograms) {
    this.words = words;
    this.count = count;
    this.histograms = histograms;
  }

  int count() {
    return count;
  }

  boolean isEmpty() {
    return count == 0;
  }

  long timestampMs(int i) {
    return words[2 * i];
  }

  long valueBits(int i) {
    return words[2 * i + 1];
  }

  @Nullable NativeHistogram histogram(int i) {
    return histograms == null ? null : histograms[i];
  }

  SampleKind kind(int i) {
    NativeHistogram histogram = histogram(i);
    return histogram == null ? SampleKind.FLOAT : histogram.kind();
  }

  /** Binary search: the timestamp's index, or (-insertion point - 1). */
  int find(long timestampMs) {
    if (count == 0 || timestampMs > timestampMs(count - 1)) {
      return -count - 1;
    }
    int low = 0;
    int high = count - 1;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (timestampMs(middle) < timestampMs) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return timestampMs(low) == timestampMs ? low : -low - 1;
  }

  long bytes() {
    long bytes = (long) count * SAMPLE_BYTES;
    if (histograms != null) {
      for (NativeHistogram each : histograms) {
        bytes += each == null ? 0 : bytesOf(each.layout());
      }
    }
    return bytes;
  }

  static long bytesOf(BucketLayout layout) {
    long spans = (long) layout.positive().spanCount() + layout.negative().spanCount();
    long buckets = (long) layout.positive().bucketCount() + layout.negative().bucketCount();
    return HISTOGRAM_BYTES + Long.BYTES * (spans + buckets + layout.customBounds().length);
  }

  /** Returns this and a sample at a new timestamp; a float if the histogram is null. */
  SampleBuffer with(long timestampMs, long valueBits, @Nullable NativeHistogram histogram) {
    int place = -find(timestampMs) - 1;
    @Nullable NativeHistogram[] all = null;
    if (histograms != null || histogram != null) {
      all = new NativeHistogram[count + 1];
      if (histograms != null) {
        System.arraycopy(histograms, 0, all, 0, place);
        System.arraycopy(histograms, place, all, place + 1, count - place);
      }
      all[place] = histogram;
    }
    long[] longer = words;
    boolean hasRoom = 2 * count < words.length;
    if (!(hasRoom && place == count && IS_EXTENDED.compareAndSet(this, false, true))) {
      int growth = place == count ? Math.clamp(count / 4, 1, GROWTH_MAX) : 1;
      longer = new long[2 * (count + growth)];
      System.arraycopy(words, 0, longer, 0, 2 * place);
      System.arraycopy(words, 2 * place, longer, 2 * place + 2, 2 * (count - place));
    }
    longer[2 * place] = timestampMs;
    longer[2 * place + 1] = valueBits;
    return new SampleBuffer(longer, count + 1, all);
  }

  SampleBuffer where(LongPredicate isWanted) {
    Builder some = new Builder(count);
    for (int i = 0; i < count; i++) {
      if (isWanted.test(timestampMs(i))) {
        some.add(timestampMs(i), valueBits(i), histogram(i));
      }
    }
    return some.build();
  }

  SampleCursor samples() {
    return new Cursor();
  }

  private final class Cursor implements SequentialCursor {
    private int at = -1;

    @Override
    public boolean next() {
      at = Math.min(at + 1, count());
      return at < count();
    }

    @Override
    public boolean isOnSample() {
      return at >= 0 && at < count();
    }

    @Override
    public long timestampMs() {
      return SampleBuffer.this.timestampMs(at);
    }

    @Override
    public long valueBits() {
      return SampleBuffer.this.valueBits(at);
    }

    @Override
    public SampleKind kind() {
      return SampleBuffer.this.kind(at);
    }

    @Override
    public NativeHistogram histogram() {
      NativeHistogram histogram = SampleBuffer.this.histogram(at);
      if (histogram == null) {
        throw new IllegalStateException("cannot read a float sample as a histogram");
      }
      return histogram;
    }
  }

  /** Collects samples with distinct timestamps. Not thread-safe, and unusable after build. */
  static final class Builder {
    private final long[] timesMs;
    private final long[] bits;
    private @Nullable NativeHistogram @Nullable [] histograms;
    private int count;
    private boolean isInOrder = true;

    Builder(int countMax) {
      timesMs = new long[countMax];
      bits = new long[countMax];
    }

    void add(long timestampMs, long valueBits, @Nullable NativeHistogram histogram) {
      isInOrder &= count == 0 || timestampMs > timesMs[count - 1];
      timesMs[count] = timestampMs;
      bits[count] = valueBits;
      if (histogram != null) {
        @Nullable NativeHistogram[] column =
            histograms == null ? new NativeHistogram[timesMs.length] : histograms;
        column[count] = histogram;
        histograms = column;
      }
      count++;
    }

    /** Adds all samples of a fresh cursor. */
    void addAll(SampleCursor samples) {
      while (samples.next()) {
        boolean isFloat = samples.kind() == SampleKind.FLOAT;
        add(
            samples.timestampMs(),
            isFloat ? samples.valueBits() : 0,
            isFloat ? null : samples.histogram());
      }
    }

    SampleBuffer build() {
      if (count == 0) {
        return EMPTY;
      }
      long[] sorted = timesMs;
      if (!isInOrder) {
        sorted = Arrays.copyOf(timesMs, count);
        Arrays.sort(sorted);
      }
      long[] words = new long[2 * count];
      @Nullable NativeHistogram[] column = histograms == null ? null : new NativeHistogram[count];
      for (int i = 0; i < count; i++) {
        int place = isInOrder ? i : Arrays.binarySearch(sorted, timesMs[i]);
        words[2 * place] = timesMs[i];
        words[2 * place + 1] = bits[i];
        if (column != null && histograms != null) {
          column[place] = histograms[i];
        }
      }
      return new SampleBuffer(words, count, column);
    }
  }
}
