package io.rafttsdb.storage.block;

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
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.QueryFailure.LimitExceeded;
import io.rafttsdb.storage.model.Selection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** One query of one block, using the tombstones as of its start. Not thread-safe. */
final class BlockQuery {

  private final Path directory;
  private final BlockMeta meta;
  private final IndexReader index;
  private final SegmentReader segments;
  private final Tombstones tombstones;
  private final SeriesCursor cursor;

  BlockQuery(Block block, Tombstones tombstones) {
    this.directory = block.directory();
    this.meta = block.meta();
    this.index = block.index;
    this.segments = block.segments;
    this.tombstones = tombstones;
    this.cursor = index.cursor();
  }

  /** Called with the cursor on a series, and given that series' deleted intervals. */
  private interface SeriesVisitor {
    void series(Intervals deleted) throws IOException;
  }

  private void forEach(List<Matcher> matchers, SeriesVisitor visitor) throws IOException {
    Refs found = index.select(matchers);
    for (int i = 0; i < found.count(); i++) {
      ReadInterrupted.check();
      cursor.read(found.get(i));
      visitor.series(tombstones.of(found.get(i)));
    }
  }

  List<BlockSeries> select(Selection selection, int seriesMax) throws IOException {
    List<BlockSeries> result = new ArrayList<>();
    forEach(
        selection.matchers(),
        deleted -> {
          if (isVisible(deleted, selection)) {
            if (result.size() == seriesMax) {
              throw new LimitExceeded(seriesMax);
            }
            result.add(new BlockSeries(cursor.id(), cursor.labels(), deleted));
          }
        });
    return result;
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

  private boolean isVisible(Intervals deleted, Selection selection) {
    for (int i = 0; i < cursor.chunkCount(); i++) {
      if (isVisible(i, deleted, selection.minMs(), selection.maxMs())) {
        return true;
      }
    }
    return false;
  }

  /** Whether the selection covers every sample, so that the postings table alone can answer. */
  private boolean selectsEverything(Selection selection) {
    return selection.matchers().isEmpty()
        && tombstones.isEmpty()
        && selection.minMs() <= meta.minMs()
        && selection.maxMs() >= meta.endMs() - 1;
  }

  Labels labels(long series) throws IOException {
    cursor.read(series);
    return cursor.labels();
  }

  ChunkSeries series(long series) throws IOException {
    Labels labels = labels(series);
    Intervals deleted = tombstones.of(series);
    return new ChunkSeries(labels, chunks(deleted, Long.MIN_VALUE, Long.MAX_VALUE), deleted);
  }

  List<String> labelNames(Selection selection) throws IOException {
    if (selectsEverything(selection)) {
      return index.labelNames();
    }
    BitSet symbols = new BitSet();
    forEach(
        selection.matchers(),
        deleted -> {
          if (isVisible(deleted, selection)) {
            for (int i = 0; i < cursor.labelCount(); i++) {
              symbols.set(cursor.nameSymbol(i));
            }
          }
        });
    return strings(symbols);
  }

  List<String> labelValues(String name, Selection selection) throws IOException {
    if (selectsEverything(selection)) {
      return index.labelValues(name);
    }
    BitSet symbols = new BitSet();
    int[] nameSymbol = {-1};
    List<Matcher> narrowed = new ArrayList<>(selection.matchers());
    narrowed.add(new Matcher(Matcher.Type.NOT_EQUAL, name, ""));
    forEach(
        narrowed,
        deleted -> {
          if (isVisible(deleted, selection)) {
            symbols.set(cursor.valueSymbol(labelPosition(name, nameSymbol)));
          }
        });
    return strings(symbols);
  }

  /** The position of a label in the cursor's current series, which must have it. */
  private int labelPosition(String name, int[] nameSymbol) throws IOException {
    for (int i = 0; i < cursor.labelCount(); i++) {
      if (nameSymbol[0] < 0 && index.symbol(cursor.nameSymbol(i)).equals(name)) {
        nameSymbol[0] = cursor.nameSymbol(i);
      }
      if (nameSymbol[0] == cursor.nameSymbol(i)) {
        return i;
      }
    }
    throw new IOException(
        directory + ": series " + cursor.id() + " is listed under " + name + ", but lacks it");
  }

  /** Sorted, as the symbols are. */
  private List<String> strings(BitSet symbols) throws IOException {
    List<String> strings = new ArrayList<>(symbols.cardinality());
    for (int i = symbols.nextSetBit(0); i >= 0; i = symbols.nextSetBit(i + 1)) {
      strings.add(index.symbol(i));
    }
    return strings;
  }

  Tombstones tombstonesOf(List<Matcher> matchers, long minMs, long maxMs) throws IOException {
    SortedMap<Long, Intervals> bySeries = new TreeMap<>();
    forEach(
        matchers,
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
