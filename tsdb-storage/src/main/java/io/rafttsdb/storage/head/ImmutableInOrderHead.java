package io.rafttsdb.storage.head;

import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.ChunkPointer;
import io.rafttsdb.storage.file.UsedAfterClose;
import io.rafttsdb.storage.head.HeadGc.UnlinkedChunks;
import io.rafttsdb.storage.head.HeadReader.UnreadSeries;
import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The in-order samples before a cut: whole chunks that never change again, of series that may
 * continue in the Head. The chunks stay linked below the Head's, so a cut moves nothing. This
 * object identifies them, and still finds them after it was forgotten and they were unlinked.
 *
 * <p>Immutable except for {@link #setForgotten}. Readable on any thread, concurrently with the
 * apply thread.
 */
public final class ImmutableInOrderHead implements ImmutableHead {

  private final ImmutableHeadRange range;
  private final SeriesTable table;
  private final ChunkStore store;

  /** No series from this ref on has samples in it. */
  private final long endRef;

  private final long sampleCount;
  private final long bytes;
  private final HeadDeletes deletes;

  private volatile @Nullable UnlinkedChunks unlinked;

  /** If set, its chunk files may be deleted, so new readers are refused. */
  private volatile boolean isForgotten;

  ImmutableInOrderHead(
      ImmutableHeadRange range,
      SeriesTable table,
      ChunkStore store,
      long endRef,
      long sampleCount,
      long bytes,
      HeadDeletes deletes) {
    this.deletes = deletes;
    this.range = range;
    this.table = table;
    this.store = store;
    this.endRef = endRef;
    this.sampleCount = sampleCount;
    this.bytes = bytes;
  }

  @Override
  public ImmutableHeadRange range() {
    return range;
  }

  @Override
  public long sampleCount() {
    return sampleCount;
  }

  @Override
  public long bytes() {
    return bytes;
  }

  private record CutChunk(MemSeries series, HeadChunk chunk, ChunkStore store)
      implements ChunkPointer {
    @Override
    public long minMs() {
      return chunk.minMs;
    }

    @Override
    public long maxMs() {
      return series.maxMsOf(chunk);
    }

    @Override
    public Chunk load() throws IOException {
      long maxMs = maxMs();
      byte[] memory = series.finalBytes(chunk);
      byte[] bytes = memory == null ? store.bytes(series.ref, chunk) : memory;
      return new Chunk(chunk.encoding(), chunk.minMs, maxMs, bytes);
    }
  }

  @Override
  public List<UnreadSeries> all() {
    List<UnreadSeries> all = new ArrayList<>();
    table.forEach(1, endRef, series -> add(series, series.newest(), all));
    if (unlinked != null) {
      throw new UncheckedIOException(tooLate());
    }
    return all;
  }

  /**
   * Reads the part through a snapshot: valid until that is closed, even if the part is forgotten.
   */
  BlockReader keptBy(HeadSnapshot snapshot) {
    HeadReader kept =
        () -> {
          List<UnreadSeries> all = new ArrayList<>();
          for (int i = 0; i < snapshot.seriesCount(); i++) {
            add(snapshot.series(i), snapshot.newest(i), all);
          }
          return all;
        };
    return kept;
  }

  private void add(MemSeries series, @Nullable HeadChunk any, List<UnreadSeries> all) {
    HeadChunk newest = newest(any, series.ref);
    if (newest != null) {
      Labels labels = series.labels();
      all.add(new UnreadSeries(labels, () -> chunkSeries(labels, series, newest)));
    }
  }

  private ChunkSeries chunkSeries(Labels labels, MemSeries series, HeadChunk newest) {
    List<CutChunk> chunks = new ArrayList<>();
    for (HeadChunk chunk : chunks(newest, series.ref)) {
      chunks.add(new CutChunk(series, chunk, store));
    }
    return new ChunkSeries(labels, chunks, deleted(series.ref));
  }

  /** Returns a series' intervals deleted before the cut, which its block leaves out. */
  Intervals deleted(long ref) {
    return deletes.of(ref, range.fromMs(), range.upToMs());
  }

  /** Returns a series' newest chunk in this part, or null, walking back from the given chunk. */
  @Nullable HeadChunk newest(@Nullable HeadChunk newest, long ref) {
    HeadChunk chunk = newest;
    while (chunk != null && chunk.minMs >= range.upToMs()) {
      chunk = before(chunk, ref);
    }
    return chunk == null || chunk.minMs < range.fromMs() ? null : chunk;
  }

  List<HeadChunk> chunks(HeadChunk newest, long ref) {
    List<HeadChunk> chunks = new ArrayList<>();
    HeadChunk chunk = newest;
    while (chunk != null && chunk.minMs >= range.fromMs()) {
      chunks.add(chunk);
      chunk = before(chunk, ref);
    }
    return chunks.reversed();
  }

  private @Nullable HeadChunk before(HeadChunk chunk, long ref) {
    HeadChunk previous = chunk.previous();
    if (previous != null) {
      return previous;
    }
    UnlinkedChunks chunks = unlinked;
    return chunks == null || chunk.minMs < chunks.floorMs ? null : chunks.get(ref);
  }

  @Override
  public ChunkLease hold() throws UsedAfterClose {
    ChunkLease lease = store.acquire();
    if (isForgotten) {
      lease.close();
      throw tooLate();
    }
    return lease;
  }

  private UsedAfterClose tooLate() {
    return new UsedAfterClose("immutable head " + range);
  }

  /** Marks the part as forgotten, before the first state without it is published. */
  void forget() {
    isForgotten = true;
  }

  /** Sets where the part's chunks will be found, before they are unlinked. */
  void setForgotten(UnlinkedChunks chunks) {
    unlinked = chunks;
  }
}
