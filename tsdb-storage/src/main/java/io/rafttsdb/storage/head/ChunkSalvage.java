package io.rafttsdb.storage.head;

import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.chunk.XorWriter;
import io.rafttsdb.storage.head.HeadChunk.ChunkFacts;
import io.rafttsdb.storage.head.chunkfile.DamagedChunkFiles;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Supplies the full chunks that an image refers to, from files that may be damaged. A chunk that
 * can't be read is replaced by one with the same first and last timestamp, whose range is then
 * deleted. So the Head keeps its shape, and the log's cuts replay as they did. Not thread-safe.
 */
public final class ChunkSalvage {

  private final DamagedChunkFiles files;

  /** The ranges of lost chunks by series, until the image's reader has deleted them. */
  private final Map<Long, Intervals> undeleted = new HashMap<>();

  private Intervals lost = Intervals.NONE;

  public ChunkSalvage(DamagedChunkFiles files) {
    this.files = files;
  }

  /** The time ranges in which some series has lost its samples. */
  public Intervals lost() {
    return lost;
  }

  Chunk read(long ref, long place, Encoding encoding, long minMs, long maxMs, ChunkFacts facts)
      throws IOException {
    Optional<byte[]> found = files.read(place, bytes -> ChunkFacts.of(bytes).equals(facts));
    if (found.isPresent()) {
      return new Chunk(encoding, minMs, maxMs, found.get());
    }
    undeleted.put(ref, undeleted.getOrDefault(ref, Intervals.NONE).with(minMs, maxMs));
    lost = lost.with(minMs, maxMs);
    XorWriter placeholder = new XorWriter();
    placeholder.append(minMs, 0);
    if (maxMs > minMs) {
      placeholder.append(maxMs, 0);
    }
    return new Chunk(Encoding.XOR, minMs, maxMs, placeholder.toBytes());
  }

  /** The ranges that a series has lost since the last call for it. */
  Intervals takeLost(long ref) {
    Intervals ranges = undeleted.remove(ref);
    return ranges == null ? Intervals.NONE : ranges;
  }
}
