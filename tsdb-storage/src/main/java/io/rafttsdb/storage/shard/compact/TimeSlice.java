package io.rafttsdb.storage.shard.compact;

import io.rafttsdb.storage.block.BlockReader;
import java.io.IOException;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Set;

/**
 * The series of a block that have a chunk in [minMs, endMs), and only their symbols. With all
 * symbols, the pieces of a block whose series come and go would be far larger than the block.
 */
record TimeSlice(BlockReader block, long minMs, long endMs) implements BlockReader {

  @Override
  public Iterator<String> symbols() throws IOException {
    Set<String> used = new HashSet<>();
    series()
        .forEachRemaining(series ->
            series
                .labels()
                .forEach((name, value) -> {
                  used.add(name);
                  used.add(value);
                }));
    return BlockReader.stream(block.symbols()).filter(used::contains).iterator();
  }

  @Override
  public Iterator<ChunkSeries> series() throws IOException {
    return BlockReader.stream(block.series()).filter(this::isWithin).iterator();
  }

  private boolean isWithin(ChunkSeries series) {
    return series.chunks().stream()
        .anyMatch(chunk -> chunk.minMs() < endMs && minMs <= chunk.maxMs());
  }
}
