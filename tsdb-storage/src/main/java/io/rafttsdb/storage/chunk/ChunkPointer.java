package io.rafttsdb.storage.chunk;

import io.rafttsdb.storage.model.SampleCursor;
import java.io.IOException;

/** A reference to a chunk whose bytes are loaded on demand. A {@link Chunk} already has them. */
public interface ChunkPointer {

  long minMs();

  long maxMs();

  /** The chunk, its bytes copied and checked. */
  Chunk load() throws IOException;

  default SampleCursor samples() throws IOException {
    return load().samples();
  }

  /** Like {@link #samples()}, but the cursor may be valid only until the buffer is used again. */
  default SampleCursor samples(ChunkBuffer buffer) throws IOException {
    return samples();
  }
}
