package io.rafttsdb.storage.model;

/** Walks the samples of one series in order of time. For one thread; starts before the first. */
public interface SampleCursor {

  /** Moves to the next sample. False at the end, where it stays. */
  boolean next();

  /** Moves to the first sample at or after a time, never backwards. False where there is none. */
  boolean seek(long timestampMs);

  /** Of the sample that it stands on, milliseconds since 1970. */
  long timestampMs();

  /**
   * The bits as they were written; {@link Samples#STALE} marks an end. {@link NotAFloat} on a
   * histogram.
   */
  long valueBits();

  /**
   * Adds the sample that it stands on, and those after it, to a run: as long as they are floats,
   * not after a time, and the run has room. It stands on the first that was not added then; false
   * where there is none, as {@link #next} says it.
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

  /** What the value of the sample is that it stands on; {@link #valueBits} is for floats only. */
  default SampleKind kind() {
    return SampleKind.FLOAT;
  }

  default NativeHistogram histogram() {
    throw new IllegalStateException("a histogram was asked for at a sample of kind " + kind());
  }

  /** A cursor that has no shorter way to a time than to walk there, sample by sample. */
  public interface SequentialCursor extends SampleCursor {

    /** Whether it stands on a sample: neither before the first nor at the end. */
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
   * Floats of one series in order of time, which a cursor gives many at a time: a call for each
   * sample costs more than to decode it ({@code LongQueryBenchmark}). Reused; for one thread.
   */
  public static final class FloatRun {

    private final long[] timesMs;
    private final long[] valueBits;
    private int count;

    public FloatRun(int capacity) {
      timesMs = new long[capacity];
      valueBits = new long[capacity];
    }

    public void clear() {
      count = 0;
    }

    public int count() {
      return count;
    }

    public boolean isFull() {
      return count == timesMs.length;
    }

    public int room() {
      return timesMs.length - count;
    }

    public void add(long timestampMs, long bits) {
      timesMs[count] = timestampMs;
      valueBits[count] = bits;
      count++;
    }

    /** Takes in what was written into the arrays, up to a place, exclusive. */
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
      super("a float was asked for at a sample of kind " + kind);
    }
  }
}
