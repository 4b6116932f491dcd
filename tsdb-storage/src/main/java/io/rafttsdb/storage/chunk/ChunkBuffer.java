package io.rafttsdb.storage.chunk;

import io.rafttsdb.storage.model.SampleCursor;

/**
 * Room for one chunk after another, as they are copied out of a file. XOR chunks are decoded right
 * there, since fresh arrays for each cost a long query a tenth of its time ({@code
 * LongQueryBenchmark}). Not thread-safe.
 */
public final class ChunkBuffer {

  /** A longer chunk is rare, and its array is not kept. */
  private static final int KEPT_BYTES_MAX = 4 << 10;

  private static final byte[] NONE = {};

  private byte[] bytes = NONE;

  /** An array with room for so many bytes. It may be the one before, whose cursor is then void. */
  public byte[] array(int lengthBytes) {
    int needed = lengthBytes + XorReader.PADDING_BYTES;
    if (needed <= bytes.length) {
      return bytes;
    }
    if (needed > KEPT_BYTES_MAX) {
      return new byte[needed];
    }
    bytes = new byte[bytes.length == 0 ? needed : needed + needed / 4];
    return bytes;
  }

  /** Iterates over the complete XOR chunk at [start, end) of an {@link #array}. */
  public static SampleCursor xorSamples(byte[] array, int start, int end) {
    return new XorReader(array, start, end);
  }
}
