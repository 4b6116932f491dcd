package io.rafttsdb.storage.head;

import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.file.UsedAfterClose;

/**
 * Data cut off the Head to become a block. It stays in memory and in head chunk files, never
 * changes, and is queried with the Head until it is forgotten. Readable on any thread, concurrently
 * with the apply thread.
 *
 * <p>Its block is built with the deletes made before the cut; later deletes only hide samples from
 * queries. Reading fails if the part was already forgotten.
 */
public sealed interface ImmutableHead extends HeadReader
    permits ImmutableInOrderHead, ImmutableOutOfOrderHead {

  ImmutableHeadRange range();

  /** Keeps all of it readable until the lease is closed, even if it is forgotten meanwhile. */
  ChunkLease hold() throws UsedAfterClose;

  long sampleCount();

  /** Accounted memory of its chunks, and of the series that only it retains. */
  long bytes();
}
