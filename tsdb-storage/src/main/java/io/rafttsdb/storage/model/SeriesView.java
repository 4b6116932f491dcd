package io.rafttsdb.storage.model;

import org.jspecify.annotations.Nullable;

/** One series as a query captured it; it does not change while the query reads it. */
public interface SeriesView {

  /** Reads no file, so it also works after the selection has been closed. */
  Labels labels();

  /**
   * A new cursor before the first sample of the selected range, stale markers included. Samples
   * come in order of time, each timestamp once; chunks are decoded as the cursor reaches them.
   */
  SampleCursor samples();

  /**
   * The same samples as chunks, encoded or read on demand; only supported by series from the
   * storage. A stored chunk is passed through if nothing overlaps it and none of it is deleted, so
   * the first and the last may reach beyond the selected range.
   */
  default ChunkStream chunks() {
    throw new UnsupportedOperationException(
        "this series provides samples but no chunks: " + labels());
  }

  /** Iterates over the chunks of one series. Not thread-safe. */
  @FunctionalInterface
  public interface ChunkStream {

    /** The next chunk, which begins after the end of the one before; null after the last. */
    @Nullable EncodedChunk next();
  }

  /**
   * A chunk of a series, encoded as Prometheus stores it.
   *
   * @param encoding 1: XOR, 2: histograms with integer counts, 3: with float counts
   * @param minMs timestamp of its first sample, milliseconds since 1970
   * @param maxMs timestamp of its last sample
   * @param data not copied, never written to
   */
  @SuppressWarnings("ArrayRecordComponent") // passed through, never compared
  public record EncodedChunk(int encoding, long minMs, long maxMs, byte[] data) {}
}
