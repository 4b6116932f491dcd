package io.rafttsdb.storage.block;

import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.block.Block.BlockSeries;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals.Interval;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.ChunkPointer;
import io.rafttsdb.storage.file.MappedFile;
import io.rafttsdb.storage.file.ReadableFile.ReadInterrupted;
import io.rafttsdb.storage.index.IndexReader;
import io.rafttsdb.storage.index.Refs;
import io.rafttsdb.storage.index.SeriesCursor;
import io.rafttsdb.storage.index.SeriesCursor.ChunkMeta;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.Selection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** One query of one block, using the tombstones as of its start. Not thread-safe. */
final class BlockQuery {

  private static final Intervals ALWAYS = Intervals.NONE.with(Long.MIN_VALUE, Long.MAX_VALUE);

  private final Path directory;
  final IndexReader index;
  private final SegmentReader segments;
  private final Tombstones tombstones;
  private final Tombstones hidden;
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
    this.tombstones = block.tombstones();
    this.hidden = hidden;
    this.kept = kept;
    this.cursor = index.cursor();
  }

  /** Called with the cursor on a series, and given that series' deleted intervals. */
  private interface SeriesVisitor {
    void series(Intervals deleted) throws IOException;
  }

  private void forEach(List<Matcher> matchers, BudgetScope budget, SeriesVisitor visitor)
      throws IOException {
    try (BudgetScope postings = budget.nested()) {
      forEach(index.select(matchers, postings), postings, visitor);
    }
  }

  private void forEach(Refs found, BudgetScope budget, SeriesVisitor visitor) throws IOException {
    for (int i = 0; i < found.count(); i++) {
      visitor.series(moveTo(found.get(i), budget));
    }
  }

  /** Puts the cursor on a series and returns its deleted intervals. */
  Intervals moveTo(long series, BudgetScope budget) throws IOException {
    ReadInterrupted.check();
    cursor.read(series);
    budget.work(1L + cursor.chunkCount());
    return isKept() ? deletedOf(series, tombstones, hidden) : ALWAYS;
  }

  /** Reads the labels of the cursor's series only in an inherited block. */
  private boolean isKept() throws IOException {
    return kept.count() == 1 || kept.contains(cursor.labels());
  }

  private static Intervals deletedOf(long series, Tombstones tombstones, Tombstones hidden) {
    Intervals own = tombstones.of(series);
    return own.isEmpty() ? hidden.of(series) : own.with(hidden.of(series));
  }

  ChunkSeries read(BlockSeries series, long minMs, long maxMs) throws IOException {
    cursor.read(series.id());
    return new ChunkSeries(
        series.labels(), chunks(series.deleted(), minMs, maxMs), series.deleted());
  }

  private List<BlockChunk> chunks(Intervals deleted, long minMs, long maxMs) {
    List<BlockChunk> chunks = new ArrayList<>();
    for (int i = 0; i < cursor.chunkCount(); i++) {
      if (isVisible(i, deleted, minMs, maxMs)) {
        chunks.add(new BlockChunk(directory, segments, cursor.chunk(i)));
      }
    }
    return chunks;
  }

  /** Must match the Head's rule, so that results don't depend on where a chunk is stored. */
  private boolean isVisible(int chunk, Intervals deleted, long minMs, long maxMs) {
    long startMs = cursor.chunkMinMs(chunk);
    long lastMs = cursor.chunkMaxMs(chunk);
    return startMs <= maxMs && minMs <= lastMs && !deleted.covers(startMs, lastMs);
  }

  boolean isVisible(Intervals deleted, Selection selection) {
    for (int i = 0; i < cursor.chunkCount(); i++) {
      if (isVisible(i, deleted, selection.minMs(), selection.maxMs())) {
        return true;
      }
    }
    return false;
  }

  int visibleCount(Intervals deleted, Selection selection) {
    int count = 0;
    for (int i = 0; i < cursor.chunkCount() && cursor.chunkMinMs(i) <= selection.maxMs(); i++) {
      count += isVisible(i, deleted, selection.minMs(), selection.maxMs()) ? 1 : 0;
    }
    return count;
  }

  /** Whether any of the block's samples may count as deleted. */
  boolean hasDeletes() {
    return !tombstones.isEmpty() || !hidden.isEmpty() || kept.count() > 1;
  }

  Labels labels(long series) throws IOException {
    cursor.read(series);
    return cursor.labels();
  }

  ChunkSeries series(long series) throws IOException {
    Labels labels = labels(series);
    Intervals deleted = deletedOf(series, tombstones, hidden);
    return new ChunkSeries(labels, chunks(deleted, Long.MIN_VALUE, Long.MAX_VALUE), deleted);
  }

  Tombstones tombstonesOf(List<Matcher> matchers, long minMs, long maxMs) throws IOException {
    SortedMap<Long, Intervals> bySeries = new TreeMap<>();
    forEach(
        matchers,
        BudgetScope.unlimited(),
        deleted -> {
          List<ChunkMeta> chunks = cursor.chunks(minMs, maxMs);
          if (!chunks.isEmpty()) {
            int last = cursor.chunkCount() - 1;
            Interval clamped =
                new Interval(
                    Math.max(minMs, cursor.chunkMinMs(0)),
                    Math.min(maxMs, cursor.chunkMaxMs(last)));
            bySeries.put(cursor.id(), new Intervals(List.of(clamped)));
          }
        });
    return new Tombstones(bySeries);
  }

  Optional<Tombstones> hiddenAmong(
      List<Matcher> selected,
      long seriesMax,
      Map<List<Matcher>, Intervals> deletes,
      BudgetScope budget)
      throws IOException {
    try (BudgetScope postings = budget.nested()) {
      Refs found = index.select(selected, postings);
      if (found.count() > seriesMax) {
        return Optional.empty();
      }
      long resultBytes = (long) Tombstones.SERIES_BYTES * found.count();
      budget.charge(resultBytes);
      postings.charge(2 * resultBytes + Refs.bytesOf(found.count())); // both sides of a merge
      Tombstones all = Tombstones.NONE;
      for (Map.Entry<List<Matcher>, Intervals> delete : deletes.entrySet()) {
        all =
            all.with(Tombstones.of(matching(found, delete.getKey(), postings), delete.getValue()));
      }
      return Optional.of(all);
    }
  }

  private Refs matching(Refs series, List<Matcher> matchers, BudgetScope budget)
      throws IOException {
    BitSet kept = new BitSet(series.count());
    for (int i = 0; i < series.count(); i++) {
      Intervals _ = moveTo(series.get(i), budget);
      Labels labels = cursor.labels();
      kept.set(
          i, matchers.stream().allMatch(each -> budget.matches(each, labels.get(each.name()))));
    }
    return series.filtered(kept);
  }

  boolean hasChunks(List<Matcher> matchers, long minMs, long maxMs) throws IOException {
    BudgetScope budget = BudgetScope.unlimited();
    Refs found = index.select(matchers, budget);
    for (int i = 0; i < found.count(); i++) {
      Intervals _ = moveTo(found.get(i), budget);
      if (!cursor.chunks(minMs, maxMs).isEmpty() && isKept()) {
        return true;
      }
    }
    return false;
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
  }
}
