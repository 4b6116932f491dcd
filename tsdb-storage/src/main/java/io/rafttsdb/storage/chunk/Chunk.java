package io.rafttsdb.storage.chunk;

import io.rafttsdb.storage.model.SampleCursor;

/**
 * A complete, immutable chunk, with the sample count in its first two bytes. The data is not
 * copied.
 */
@SuppressWarnings("ArrayRecordComponent") // passed through; tests compare it explicitly
public record Chunk(Encoding encoding, long minMs, long maxMs, byte[] data)
    implements ChunkPointer {

  public Chunk {
    if (minMs > maxMs) {
      throw new IllegalArgumentException("invalid chunk time range from " + minMs + " to " + maxMs);
    }
    if (data.length < 2) {
      throw new IllegalArgumentException("chunk of " + data.length + " bytes, expected 2 or more");
    }
  }

  @Override
  public Chunk load() {
    return this;
  }

  public int sampleCount() {
    return XorReader.countOf(data);
  }

  /** The cursor throws {@link CorruptChunk} when it reaches invalid bytes. */
  @Override
  public SampleCursor samples() {
    return encoding.samples(data, sampleCount());
  }
}
