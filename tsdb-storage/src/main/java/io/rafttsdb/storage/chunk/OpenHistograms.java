package io.rafttsdb.storage.chunk;

import io.rafttsdb.storage.chunk.Continuation.CounterState;
import io.rafttsdb.storage.model.NativeHistogram;
import org.jspecify.annotations.Nullable;

/**
 * A series' open histogram chunk in the Head, and the rules for cutting it. These are Prometheus's
 * (tsdb/head_append.go), and go by bytes where those for floats go by samples. A chunk ends
 *
 * <ul>
 *   <li>before an incompatible histogram ({@link Continuation});
 *   <li>once it has {@link #SAMPLES_MIN} samples: at a time planned when it is a quarter full, or
 *       at twice the target size;
 *   <li>at the end of its aligned time range, however few samples it has.
 * </ul>
 *
 * <p>Depends only on the series' samples. Not thread-safe.
 */
public final class OpenHistograms {

  public static final int SIZE_BYTES_TARGET = 1024;

  /** A chunk with fewer samples is not cut for its size. */
  public static final int SAMPLES_MIN = 10;

  private final long rangeMs;
  private HistogramWriter writer;
  private long minMs;
  private long endMs;

  /**
   * Whether the end has been planned. As in Prometheus, a chunk started by an incompatible
   * histogram inherits this flag, and is not planned again if its predecessor was.
   */
  private boolean planned;

  /** The first chunk of a series, or the first after floats. */
  public OpenHistograms(long timestampMs, NativeHistogram first, long rangeMs) {
    this.rangeMs = rangeMs;
    writer = new HistogramWriter(CounterState.of(first, CounterState.UNKNOWN), timestampMs, first);
    minMs = timestampMs;
    endMs = ChunkCut.rangeEndMs(timestampMs, rangeMs);
  }

  /** Restores an open chunk with its saved {@link #endMs} and {@link #isPlanned}. */
  public OpenHistograms(
      HistogramWriter writer, long minMs, long endMs, boolean planned, long rangeMs) {
    this.writer = writer;
    this.minMs = minMs;
    this.endMs = endMs;
    this.planned = planned;
    this.rangeMs = rangeMs;
  }

  /** Appends a newer histogram of the same kind. Returns the chunk that this closed, or null. */
  public byte @Nullable [] append(long timestampMs, NativeHistogram histogram) {
    plan();
    Continuation continuation = writer.continuation(histogram);
    boolean due = isDue(timestampMs);
    if (!due && continuation.fits()) {
      writer.append(timestampMs, histogram, continuation);
      return null;
    }
    byte[] ended = writer.toBytes();
    CounterState known = due ? continuation.ifCut() : continuation.ifRefused();
    writer = new HistogramWriter(CounterState.of(histogram, known), timestampMs, histogram);
    minMs = timestampMs;
    endMs = ChunkCut.rangeEndMs(timestampMs, rangeMs);
    planned &= !due;
    return ended;
  }

  private void plan() {
    int sizeBytes = writer.sizeBytes();
    if (!planned && sizeBytes >= SIZE_BYTES_TARGET / 4) {
      double ratioToFull = (double) SIZE_BYTES_TARGET / sizeBytes;
      endMs = ChunkCut.predictedEndMs(minMs, writer.timestampMs(), endMs, ratioToFull);
      planned = true;
    }
  }

  private boolean isDue(long timestampMs) {
    boolean full = timestampMs >= endMs || writer.sizeBytes() >= 2 * SIZE_BYTES_TARGET;
    return full
        && (writer.count() >= SAMPLES_MIN || timestampMs >= ChunkCut.rangeEndMs(minMs, rangeMs));
  }

  /** The open chunk's writer; replaced with each new chunk. */
  public HistogramWriter writer() {
    return writer;
  }

  public long endMs() {
    return endMs;
  }

  public boolean isPlanned() {
    return planned;
  }
}
