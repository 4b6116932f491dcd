package io.rafttsdb.storage.block;

import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.block.Block.BlockSeries;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.ChunkBuffer;
import io.rafttsdb.storage.chunk.ChunkPointer;
import io.rafttsdb.storage.chunk.CorruptChunk;
import io.rafttsdb.storage.file.MappedFile;
import io.rafttsdb.storage.file.ReadableFile.ReadInterrupted;
import io.rafttsdb.storage.index.IndexReader;
import io.rafttsdb.storage.index.Refs;
import io.rafttsdb.storage.index.SeriesCursor;
import io.rafttsdb.storage.index.SeriesCursor.ChunkMeta;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Selection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/** One query of one block, using the tombstones as of its start. Not thread-safe. */
final class BlockQuery {

  private static final Intervals ALWAYS = Intervals.NONE.with(Long.MIN_VALUE, Long.MAX_VALUE);

  private final Path directory;
  final IndexReader index;
  private final SegmentReader segments;
  private final DeletedRanges deletedRanges;
  private final boolean hasTombstones;
  private final boolean hidesAll;
  private final Piece kept;
  final SeriesCursor cursor;

  /**
   * What is {@code hidden} or outside {@code kept} counts as deleted, like the block's own
   * tombstones.
   */
  BlockQuery(Block block, Tombstones hidden, Piece kept) {
    this.directory = block.directory();
    this.index = block.index;
    this.segments = block.segments;
    this.deletedRanges = new DeletedRanges(block, hidden);
    this.hasTombstones = !block.tombstones().isEmpty() || !hidden.isEmpty();
    this.hidesAll = hidden.hidesAllOf(block.meta());
    this.kept = kept;
    this.cursor = index.cursor();
  }

  /** The matching series; a deleted metric costs nothing, however many it has. */
  Refs candidates(Selection selection, BudgetScope budget) throws IOException {
    return hidesAll ? Refs.NONE : index.select(selection.matchers(), budget);
  }

  /**
   * No more of them than the selection's limit needs. They are found at once, so that the long
   * postings of all blocks are not in memory together.
   */
  Refs firstCandidates(Selection selection, BudgetScope budget) throws IOException {
    IndexReader.SeriesTest isVisible = id -> isVisible(moveTo(id, budget), selection);
    if (!hidesAll && selection.limit() < Selection.UNLIMITED && selection.matchers().size() == 1) {
      Matcher only = selection.matchers().getFirst();
      if (only.type() == Matcher.Type.EQUAL && !only.value().isEmpty()) {
        return index.first(only.name(), only.value(), selection.limit(), isVisible, budget);
      }
    }
    Refs matching = candidates(selection, budget);
    if (matching.count() <= selection.limit()) {
      return matching;
    }
    budget.charge(Refs.bytesOf(selection.limit()) + matching.count() / Byte.SIZE);
    BitSet visible = new BitSet();
    int count = 0;
    for (int i = 0; i < matching.count() && count < selection.limit(); i++) {
      if (isVisible.accepts(matching.get(i))) {
        visible.set(i);
        count++;
      }
    }
    Refs first = matching.filtered(visible);
    budget.release(matching.ownBytes() + matching.count() / Byte.SIZE);
    return first;
  }

  Refs exactCandidates(List<Labels> wanted, BudgetScope budget) throws IOException {
    return hidesAll ? Refs.NONE : index.selectExactly(wanted, budget);
  }

  /** Puts the cursor on a series and returns its deleted intervals. */
  Intervals moveTo(long series, BudgetScope budget) throws IOException {
    ReadInterrupted.check();
    cursor.read(series);
    budget.work(1L + cursor.chunkCount());
    return isKept() ? deletedRanges.of(cursor, budget) : ALWAYS;
  }

  /** Reads the labels of the cursor's series only in an inherited block. */
  private boolean isKept() throws IOException {
    return kept.count() == 1 || kept.contains(cursor.labels());
  }

  ChunkSeries read(BlockSeries series, long minMs, long maxMs) throws IOException {
    cursor.read(series.id());
    return new ChunkSeries(
        series.labels(), chunks(series.deleted(), minMs, maxMs), series.deleted());
  }

  private List<BlockChunk> chunks(Intervals deleted, long minMs, long maxMs) {
    List<BlockChunk> chunks = new ArrayList<>();
    for (int i = 0; i < cursor.chunkCount(); i++) {
      if (reaches(i, deleted, minMs, maxMs)) {
        chunks.add(chunk(i));
      }
    }
    return chunks;
  }

  private boolean reaches(int chunk, Intervals deleted, long minMs, long maxMs) {
    long startMs = cursor.chunkMinMs(chunk);
    long lastMs = cursor.chunkMaxMs(chunk);
    return startMs <= maxMs && minMs <= lastMs && !deleted.covers(startMs, lastMs);
  }

  /** Must match the Head's rule, so that results don't depend on where a chunk is stored. */
  boolean isVisible(Intervals deleted, Selection selection) throws IOException {
    for (int i = 0; i < cursor.chunkCount(); i++) {
      if (reaches(i, deleted, selection.minMs(), selection.maxMs())
          && ((deleted.isEmpty()
                  && !selection.needsSamplesOf(cursor.chunkMinMs(i), cursor.chunkMaxMs(i)))
              || !deleted.leaveNothingOf(chunk(i), selection))) {
        return true;
      }
    }
    return false;
  }

  /** The time of a chunk's first sample from {@code fromMs} on, which is not after its last. */
  long nextSampleMs(int chunk, long fromMs) throws IOException {
    try {
      SampleCursor samples = chunk(chunk).samples();
      return samples.seek(fromMs) ? samples.timestampMs() : cursor.chunkMaxMs(chunk);
    } catch (CorruptChunk e) {
      throw new IOException("a chunk can't be decoded: " + e.getMessage(), e);
    }
  }

  private BlockChunk chunk(int position) {
    return new BlockChunk(directory, segments, cursor.chunk(position));
  }

  /** How many chunks {@link #read} will find; 0 if the series is not visible. */
  int visibleCount(Intervals deleted, Selection selection) throws IOException {
    if ((selection.isExact() || !deleted.isEmpty()) && !isVisible(deleted, selection)) {
      return 0;
    }
    int count = 0;
    for (int i = 0; i < cursor.chunkCount() && cursor.chunkMinMs(i) <= selection.maxMs(); i++) {
      count += reaches(i, deleted, selection.minMs(), selection.maxMs()) ? 1 : 0;
    }
    return count;
  }

  /** Whether any of the block's samples may count as deleted. */
  boolean hasDeletes() {
    return hasTombstones || kept.count() > 1;
  }

  Labels labels(long series) throws IOException {
    cursor.read(series);
    return cursor.labels();
  }

  ChunkSeries series(long series) throws IOException {
    Labels labels = labels(series);
    Intervals deleted = deletedRanges.stored(series);
    return new ChunkSeries(labels, chunks(deleted, Long.MIN_VALUE, Long.MAX_VALUE), deleted);
  }

  record BlockChunk(Path directory, SegmentReader segments, ChunkMeta meta)
      implements ChunkPointer {

    @Override
    public long minMs() {
      return meta.minMs();
    }

    @Override
    public long maxMs() {
      return meta.maxMs();
    }

    @Override
    public Chunk load() throws IOException {
      try {
        return segments.find(meta).chunk();
      } catch (InternalError e) {
        throw MappedFile.unreadable(directory, e);
      }
    }

    @Override
    public SampleCursor samples(ChunkBuffer buffer) throws IOException {
      try {
        return segments.samples(meta, buffer);
      } catch (InternalError e) {
        throw MappedFile.unreadable(directory, e);
      }
    }
  }
}
