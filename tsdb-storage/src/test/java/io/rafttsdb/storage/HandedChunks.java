package io.rafttsdb.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.block.merge.ChunkCursor;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.SeriesView.ChunkStream;
import io.rafttsdb.storage.model.SeriesView.EncodedChunk;
import java.util.ArrayList;
import java.util.List;

/** The samples of a captured series as one gets them who is handed its chunks. */
final class HandedChunks {

  private HandedChunks() {}

  /** Decodes the chunks, in [minMs, maxMs]; each must say truly from when to when it is. */
  static SampleCursor samples(SeriesView view, long minMs, long maxMs) {
    List<Chunk> all = new ArrayList<>();
    ChunkStream chunks = view.chunks();
    for (EncodedChunk next = chunks.next(); next != null; next = chunks.next()) {
      Chunk chunk =
          new Chunk(Encoding.of(next.encoding()), next.minMs(), next.maxMs(), next.data());
      assertThat(all).allMatch(before -> before.maxMs() < chunk.minMs());
      long firstMs = Long.MAX_VALUE;
      long lastMs = Long.MIN_VALUE;
      for (SampleCursor samples = chunk.samples(); samples.next(); ) {
        firstMs = Math.min(firstMs, samples.timestampMs());
        lastMs = samples.timestampMs();
      }
      assertThat(chunk.minMs()).isEqualTo(firstMs);
      assertThat(chunk.maxMs()).isEqualTo(lastMs);
      assertThat(chunk.data())
          .isEqualTo(chunk.encoding().cutAfter(chunk.data(), chunk.sampleCount()));
      all.add(chunk);
    }
    return new ChunkCursor(new ChunkSeries(view.labels(), all, Intervals.NONE), minMs, maxMs);
  }
}
