package io.rafttsdb.storage.block.merge;

import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.CorruptChunk;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.SeriesView.ChunkStream;
import io.rafttsdb.storage.model.SeriesView.EncodedChunk;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** A series whose chunks are all in memory. Its samples are limited to the selection's range. */
public record EncodedSeries(Labels labels, List<Chunk> encoded, Selection selection)
    implements SeriesView {

  public static EncodedSeries of(Labels labels, List<EncodedChunk> chunks, Selection selection) {
    List<Chunk> encoded = new ArrayList<>(chunks.size());
    try {
      for (EncodedChunk each : chunks) {
        encoded.add(
            new Chunk(Encoding.of(each.encoding()), each.minMs(), each.maxMs(), each.data()));
      }
    } catch (CorruptChunk e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
    return new EncodedSeries(labels, encoded, selection);
  }

  @Override
  public SampleCursor samples() {
    return new ChunkCursor(
        new ChunkSeries(labels, encoded, Intervals.NONE), selection.minMs(), selection.maxMs());
  }

  @Override
  public ChunkStream chunks() {
    Iterator<Chunk> rest = encoded.iterator();
    return () -> {
      Chunk chunk = rest.hasNext() ? rest.next() : null;
      return chunk == null
          ? null
          : new EncodedChunk(chunk.encoding().code(), chunk.minMs(), chunk.maxMs(), chunk.data());
    };
  }
}
