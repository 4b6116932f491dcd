package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.merge.SeriesMerge;
import io.rafttsdb.storage.chunk.CorruptChunk;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.shard.MissingSamples.StoredSeries;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** Counts the samples of a block at whose times blocks of a higher rank have other values. */
public final class OutrankedSamples {

  private OutrankedSamples() {}

  /** Reads the blocks in these directories; the winners are in the order of their rank. */
  public static long count(Path loser, List<Path> winners) throws IOException {
    List<Block> open = new ArrayList<>();
    try (Block block = Block.open(loser)) {
      for (Path winner : winners) {
        open.add(Block.open(winner));
      }
      StoredSeries winning = new StoredSeries(List.<BlockReader>copyOf(open));
      long count = 0;
      for (Iterator<ChunkSeries> all = block.series(); all.hasNext(); ) {
        ChunkSeries series = all.next();
        List<ChunkSeries> others = winning.advanceTo(series.labels());
        count += others.isEmpty() ? 0 : differences(cursor(List.of(series)), cursor(others));
      }
      return count;
    } catch (UncheckedIOException e) {
      throw e.getCause();
    } catch (CorruptChunk e) {
      throw new IOException("a chunk can't be decoded: " + e.getMessage(), e);
    } finally {
      open.forEach(Block::close);
    }
  }

  private static SampleCursor cursor(List<ChunkSeries> parts) {
    return SeriesMerge.cursor(parts, Long.MIN_VALUE, Long.MAX_VALUE);
  }

  private static long differences(SampleCursor own, SampleCursor winning) {
    long count = 0;
    while (own.next() && winning.seek(own.timestampMs())) {
      if (winning.timestampMs() == own.timestampMs()
          && !MissingSamples.haveSameValue(own, winning)) {
        count++;
      }
    }
    return count;
  }
}
