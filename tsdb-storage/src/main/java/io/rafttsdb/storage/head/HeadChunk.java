package io.rafttsdb.storage.head;

import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.chunk.XorReader;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A chunk of a series, linked to the previous one. Its bytes are in memory, or in a file.
 *
 * <pre>
 *   state     object                                  may become
 *   open      {@link MemoryChunk}, its array grows    closed, when the series begins another
 *   closed    {@link MemoryChunk}, of exact length    on disk ({@link ChunkStore#flushChunks})
 *   on disk   {@link DiskChunk}, made when asked for  (stays so)
 * </pre>
 *
 * Whether a closed chunk is on disk is node-local: times and {@link ChunkFacts} are the same in
 * both.
 *
 * <p>A reader that got the series' newest chunk with an acquire read may call every method, except
 * {@link #closedMaxMs} of the newest.
 */
abstract sealed class HeadChunk permits MemoryChunk, DiskChunk {

  /** Accounted memory of a chunk without its bytes: the object and the array header. */
  static final int CHUNK_BYTES = 56;

  private static final int ENCODING_BITS = 2;

  final long minMs;

  /** Packed into one field to save memory, since every series has a chunk object. */
  private final long samplesBeforeAndEncoding;

  HeadChunk(Encoding encoding, long samplesBefore, long minMs) {
    this.samplesBeforeAndEncoding = samplesBefore << ENCODING_BITS | encoding.code();
    this.minMs = minMs;
  }

  /** Samples of the series before this chunk, from an arbitrary origin. */
  final long samplesBefore() {
    return samplesBeforeAndEncoding >> ENCODING_BITS;
  }

  final Encoding encoding() {
    return Encoding.of((int) samplesBeforeAndEncoding & (1 << ENCODING_BITS) - 1);
  }

  /** The previous chunk; null if there is none or head GC has unlinked it. */
  abstract @Nullable HeadChunk previous();

  /** The array in memory; null if the chunk is on disk. */
  abstract byte @Nullable [] bytes();

  /** Whether the chunk is complete. The methods below are valid only for closed chunks. */
  abstract boolean isClosed();

  abstract long closedMaxMs();

  abstract int sampleCount();

  abstract int lengthBytes();

  abstract ChunkFacts facts();

  /** Copies this closed chunk and all earlier ones, adding {@code more} to their sample offsets. */
  abstract HeadChunk recounted(long more);

  /** Identifies the bytes of a full chunk. The checksum is their CRC-32C. */
  record ChunkFacts(int sampleCount, int lengthBytes, int checksum) {

    static ChunkFacts of(byte[] bytes) {
      return of(bytes, 0, bytes.length);
    }

    static ChunkFacts of(byte[] bytes, int start, int length) {
      CRC32C crc = new CRC32C();
      crc.update(bytes, start, length);
      return new ChunkFacts(XorReader.countOf(bytes, start), length, (int) crc.getValue());
    }
  }
}
