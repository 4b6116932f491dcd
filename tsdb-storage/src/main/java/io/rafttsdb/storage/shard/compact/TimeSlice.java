package io.rafttsdb.storage.shard.compact;

import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.merge.SeriesMerge;
import io.rafttsdb.storage.chunk.CorruptChunk;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;

/**
 * The series of a block that have a sample in [minMs, endMs), and only their symbols. With all
 * symbols, the pieces of a block whose series come and go would be far larger than the block.
 */
record TimeSlice(BlockReader block, long minMs, long endMs) implements BlockReader {

  /** 1 MiB, however many symbols there are. A collision only keeps a symbol that is not used. */
  private static final int FILTER_BITS = 1 << 23;

  @Override
  public Iterator<String> symbols() throws IOException {
    BitSet used = new BitSet(FILTER_BITS);
    series()
        .forEachRemaining(series ->
            series
                .labels()
                .forEach((name, value) -> {
                  used.set(bit(name));
                  used.set(bit(value));
                }));
    return BlockReader.stream(block.symbols()).filter(symbol -> used.get(bit(symbol))).iterator();
  }

  /** Java specifies this hash, so every node writes the same bytes. */
  private static int bit(String symbol) {
    return symbol.hashCode() & (FILTER_BITS - 1);
  }

  @Override
  public Iterator<ChunkSeries> series() throws IOException {
    return BlockReader.stream(block.series()).filter(this::isWithin).iterator();
  }

  /** Reads a chunk only if the bounds do not tell: it may span the range, or be deleted. */
  private boolean isWithin(ChunkSeries series) {
    if (Thread.currentThread().isInterrupted()) { // no write may come for minutes
      throw new UncheckedIOException(new InterruptedIOException("interrupted while reading"));
    }
    if (series.chunks().stream().noneMatch(c -> c.minMs() < endMs && minMs <= c.maxMs())) {
      return false;
    }
    if (series.deleted().isEmpty()
        && series.chunks().stream().anyMatch(c -> contains(c.minMs()) || contains(c.maxMs()))) {
      return true;
    }
    try {
      return SeriesMerge.cursor(List.of(series), minMs, endMs - 1).next();
    } catch (CorruptChunk e) {
      throw new UncheckedIOException(
          new IOException(
              "failed to decode a chunk of " + series.labels() + ": " + e.getMessage(), e));
    }
  }

  private boolean contains(long timestampMs) {
    return minMs <= timestampMs && timestampMs < endMs;
  }
}
