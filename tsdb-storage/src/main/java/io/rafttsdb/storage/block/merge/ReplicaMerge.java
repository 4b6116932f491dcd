package io.rafttsdb.storage.block.merge;

import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Reads the blocks of servers that scraped the same targets as one. A series has the samples of the
 * first replica that has it, and those of the next only in its gaps. Interleaving them would double
 * counts, and make counters seem to go back.
 *
 * @param minMs with {@code endMs}, the blocks' range. Other blocks may continue a series beyond it
 */
public record ReplicaMerge(List<BlockReader> replicas, long minMs, long endMs)
    implements BlockReader {

  @Override
  public Iterator<String> symbols() throws IOException {
    return new SeriesMerge(replicas, minMs, endMs).symbols();
  }

  @Override
  public Iterator<ChunkSeries> series() throws IOException {
    List<Iterator<ChunkSeries>> series = new ArrayList<>();
    for (BlockReader replica : replicas) {
      series.add(replica.series());
    }
    return BlockReader.stream(
            new SeriesMerge.SortedMerge<ChunkSeries, Labels>(
                series, ChunkSeries::labels, Labels::compareTo))
        .map(same -> joined(same, minMs, endMs))
        .iterator();
  }

  /** Joins the replicas of one series, of which the first is preferred. */
  public static ChunkSeries joined(List<ChunkSeries> replicas, long minMs, long endMs) {
    return replicas.stream()
        .reduce((first, second) ->
            SeriesMerge.whole(
                List.of(
                    first.without(ScrapeTimes.markersRefuted(first, second)),
                    second.without(ScrapeTimes.of(first).cover(second, minMs, endMs)))))
        .orElseThrow();
  }
}
