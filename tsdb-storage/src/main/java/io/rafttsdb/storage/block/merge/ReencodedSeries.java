package io.rafttsdb.storage.block.merge;

import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.ChunkEncoder;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SeriesView;

/** A series whose chunks are made from its samples, and so have none outside the selected range. */
public record ReencodedSeries(SeriesView series) implements SeriesView {
  @Override
  public Labels labels() {
    return series.labels();
  }

  @Override
  public SampleCursor samples() {
    return series.samples();
  }

  @Override
  public ChunkStream chunks() {
    ChunkEncoder encoder = new ChunkEncoder(samples());
    return () -> {
      Chunk chunk = encoder.next();
      return chunk == null
          ? null
          : new EncodedChunk(chunk.encoding().code(), chunk.minMs(), chunk.maxMs(), chunk.data());
    };
  }
}
