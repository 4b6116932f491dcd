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
}
