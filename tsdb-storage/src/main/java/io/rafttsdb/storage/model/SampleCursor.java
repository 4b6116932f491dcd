package io.rafttsdb.storage.model;

/** Iterates over one series' samples in time order, starting before the first. Not thread-safe. */
public interface SampleCursor {

  /** Moves to the next sample. False at the end, where it stays. */
  boolean next();

  /** Moves to the first sample at or after a time, never backwards. False where there is none. */
  boolean seek(long timestampMs);

  /** The current sample's timestamp, in milliseconds since 1970. */
  long timestampMs();

  /**
   * The current value's bits as written; {@link Samples#STALE} is a stale marker. Throws {@link
   * NotAFloat} on a histogram.
   */
  long valueBits();

  /**
   * Adds the current and following samples to a run while they are floats, not after {@code maxMs},
   * and the run has room. Stops on the first sample not added; returns false if there is none, like
   * {@link #next}.
   */
  default boolean addTo(FloatRun run, long maxMs) {
    while (!run.isFull() && timestampMs() <= maxMs && kind() == SampleKind.FLOAT) {
      run.add(timestampMs(), valueBits());
      if (!next()) {
        return false;
      }
    }
    return true;
  }

  /** The kind of the current sample; {@link #valueBits} is for floats only. */
  default SampleKind kind() {
    return SampleKind.FLOAT;
  }

  default NativeHistogram histogram() {
    throw new IllegalStateException("cannot read a histogram from a sample of kind " + kind());
  }

  /** A cursor that can only seek by stepping through the samples. */
  public interface SequentialCursor extends SampleCursor {

    /** Whether it is on a sample: neither before the first nor at the end. */
    boolean isOnSample();

    @Override
    default boolean seek(long atOrAfterMs) {
      if (isOnSample() && timestampMs() >= atOrAfterMs) {
        return true;
      }
      while (next()) {
        if (timestampMs() >= atOrAfterMs) {
          return true;
        }
      }
      return false;
    }
  }

  /**
   * A buffer of one series' floats in time order, which a cursor fills in bulk: a call per sample
   * costs more than decoding it ({@code LongQueryBenchmark}). Reused; not thread-safe.
   */
  public static final class FloatRun {

    private long[] timesMs;
    private long[] valueBits;
    private int count;
    private int capacity;

    public FloatRun(int capacity) {
      timesMs = new long[capacity];
      valueBits = new long[capacity];
      this.capacity = capacity;
    }

    /** From now on it is these arrays up to {@code to}, with the samples before {@code from}. */
    public void moveTo(long[] otherTimesMs, long[] otherValueBits, int from, int to) {
      timesMs = otherTimesMs;
      valueBits = otherValueBits;
      count = from;
      capacity = to;
    }

    public void clear() {
      count = 0;
    }

    public int count() {
      return count;
    }

    public boolean isFull() {
      return count == capacity;
    }

    public int room() {
      return capacity - count;
    }

    public void add(long timestampMs, long bits) {
      timesMs[count] = timestampMs;
      valueBits[count] = bits;
      count++;
    }

    /** Sets the count after the arrays were filled directly, up to {@code end}, exclusive. */
    public void filledTo(int end) {
      count = end;
    }

    /** The array itself, for loops over many samples. */
    public long[] timesMs() {
      return timesMs;
    }

    public long timestampMs(int sample) {
      return timesMs[sample];
    }

    /** The array itself, for loops over many samples. */
    public long[] valueBits() {
      return valueBits;
    }

    public long valueBits(int sample) {
      return valueBits[sample];
    }

    public long lastMs() {
      return timesMs[count - 1];
    }
  }

  public static final class NotAFloat extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    public NotAFloat(SampleKind kind) {
      super("cannot read a float from a sample of kind " + kind);
    }
  }
}
