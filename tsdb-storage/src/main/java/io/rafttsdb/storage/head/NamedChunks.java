package io.rafttsdb.storage.head;

import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.head.HeadChunk.ChunkFacts;
import io.rafttsdb.storage.headchunk.HeadChunkFiles.HeadChunkLease.FlushedChunk;
import io.rafttsdb.storage.headchunk.HeadChunkPlace;
import io.rafttsdb.storage.headchunk.HeadChunkScan;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Verifies the chunks that an image refers to: scans every chunk file, and counts the chunks that match a reference exactly. Not thread-safe.
 */
final class NamedChunks {

  /**
 * An odd constant with well-mixed bits: 2^64 divided by the golden ratio.
 */
  private static final long MULTIPLIER = 0x9e3779b97f4a7c15L;

  /**
 * Sorted {@link #digest}s of the referenced chunks, since a series may have very many.
 */
  private final long[] named;

  /**
 * Per file number, the start time of the newest referenced chunk.
 */
  final Map<Integer, Long> newestMs = new HashMap<>();

  long foundCount;

  /**
 * {@code count} is the number of chunks on disk over all series of the image.
 */
  NamedChunks(SeriesTable table, int count) {
    long[] digests = new long[count];
    int[] end = new int[1];
    table.forEach(
        1,
        table.nextRef(),
        series -> {
          for (HeadChunk chunk = series.newest(); chunk != null; chunk = chunk.previous()) {
            if (chunk instanceof DiskChunk onDisk) {
              digests[end[0]++] =
                  digest(
                      series.ref,
                      onDisk.place,
                      chunk.encoding(),
                      chunk.minMs,
                      chunk.closedMaxMs(),
                      chunk.facts());
            }
          }
        });
    Arrays.sort(digests);
    named = digests;
  }

  /**
 * Scans the files; throws if one is damaged.
 */
  void find(List<Path> files) throws IOException {
    for (Path file : files) {
      HeadChunkScan.ended(file, bytes -> {}, this::look);
    }
  }

  private void look(FlushedChunk flushed) {
    Chunk chunk = flushed.chunk();
    long digest =
        digest(
            flushed.seriesRef(),
            flushed.place(),
            chunk.encoding(),
            chunk.minMs(),
            chunk.maxMs(),
            ChunkFacts.of(chunk.data()));
    if (Arrays.binarySearch(named, digest) >= 0) {
      foundCount++;
      newestMs.merge(HeadChunkPlace.file(flushed.place()), chunk.minMs(), Math::max);
    }
  }

  /**
 * Hashes a chunk's metadata. Chunks that differ in exactly one field never collide.
 */
  private static long digest(
      long ref, long place, Encoding encoding, long minMs, long maxMs, ChunkFacts facts) {
    long digest = mixed(mixed(0, place), ref);
    digest = mixed(digest, minMs);
    digest = mixed(digest, maxMs);
    digest = mixed(digest, (long) facts.sampleCount() << Integer.SIZE | encoding.code());
    return mixed(
        digest,
        (long) facts.lengthBytes() << Integer.SIZE | Integer.toUnsignedLong(facts.checksum()));
  }

  private static long mixed(long digest, long more) {
    long product = (digest ^ more) * MULTIPLIER;
    return product ^ product >>> Integer.SIZE;
  }
}
