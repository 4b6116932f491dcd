package io.rafttsdb.storage.chunk;

/**
 * Decides when a chunk ends, by the rules of Prometheus's Head (tsdb/head_append.go), so that
 * blocks get the same chunks. It depends only on the series' samples: restarts, snapshots and
 * readers have no effect.
 */
public final class ChunkCut {

  public static final int SAMPLES_TARGET = 120;

  /** Count at which the chunk's end is predicted from the rate of its samples so far. */
  public static final int SAMPLES_PREDICT = SAMPLES_TARGET / 4;

  public static final int SAMPLES_MAX = SAMPLES_TARGET * 2;
  public static final int SIZE_BYTES_MAX = 1024;

  /** Beyond this size the next sample may not fit. */
  private static final int SIZE_BYTES_FULL = SIZE_BYTES_MAX - XorWriter.SAMPLE_BYTES_MAX;

  private ChunkCut() {}

  /** Whether the next sample starts a new chunk. {@code endMs} is exclusive. */
  public static boolean isDue(int sampleCount, int sizeBytes, long endMs, long nextTimestampMs) {
    return nextTimestampMs >= endMs || sampleCount >= SAMPLES_MAX || sizeBytes > SIZE_BYTES_FULL;
  }

  /**
   * End, exclusive, of the aligned range that holds a timestamp: no chunk crosses it. Differs from
   * Prometheus before 1970, where its range around 0 is twice as long.
   */
  public static long rangeEndMs(long timestampMs, long rangeMs) {
    long endMs = (Math.floorDiv(timestampMs, rangeMs) + 1) * rangeMs;
    return endMs > timestampMs ? endMs : Long.MAX_VALUE;
  }

  /**
   * Predicts the end of a chunk with SAMPLES_PREDICT samples, so that the range's chunks are even.
   */
  public static long predictedEndMs(long startMs, long newestMs, long endMs) {
    return predictedEndMs(startMs, newestMs, endMs, (double) SAMPLES_TARGET / SAMPLES_PREDICT);
  }

  /** Predicts the end of a chunk that should grow by {@code ratioToFull}, about 1 or more. */
  static long predictedEndMs(long startMs, long newestMs, long endMs, double ratioToFull) {
    double chunks = (endMs - startMs) / ((newestMs - startMs + 1) * ratioToFull);
    if (chunks <= 1) {
      return endMs;
    }
    return (long) (startMs + (endMs - startMs) / Math.floor(chunks));
  }
}
