package io.rafttsdb.storage.shard.part;

import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.merge.SeriesMerge;
import io.rafttsdb.storage.chunk.ChunkPointer;
import io.rafttsdb.storage.model.SampleCursor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeSet;

/** The block ranges within [minMs, endMs) that have samples. Not thread-safe. */
public final class OccupiedRanges {

  private final long rangeMs;
  private final long minMs;
  private final long endMs;

  /** A range's number is its start divided by its length. */
  private final TreeSet<Long> numbers = new TreeSet<>();

  private long lastAdded;

  public OccupiedRanges(long rangeMs, long minMs, long endMs) {
    this.rangeMs = rangeMs;
    this.minMs = minMs;
    this.endMs = endMs;
  }

  public void addAll(BlockReader source) throws IOException {
    try {
      for (Iterator<ChunkSeries> all = source.series(); all.hasNext(); ) {
        boolean _ = add(all.next());
      }
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  /**
   * Adds the samples that are not deleted, and returns whether there are any. Reads chunks only if
   * their bounds do not tell; a read error is an {@link UncheckedIOException}.
   */
  public boolean add(ChunkSeries series) {
    if (series.deleted().isEmpty() && series.chunks().stream().allMatch(this::isInOneRange)) {
      series.chunks().forEach(chunk -> add(chunk.minMs()));
      return !series.chunks().isEmpty();
    }
    boolean hasSamples = false;
    for (SampleCursor each = SeriesMerge.cursor(List.of(series), minMs, endMs - 1); each.next(); ) {
      add(each.timestampMs());
      hasSamples = true;
    }
    return hasSamples;
  }

  private boolean isInOneRange(ChunkPointer chunk) {
    return minMs <= chunk.minMs()
        && chunk.maxMs() < endMs
        && numberOf(chunk.minMs()) == numberOf(chunk.maxMs());
  }

  public void add(long timestampMs) {
    long number = numberOf(timestampMs);
    if (numbers.isEmpty() || number != lastAdded) {
      numbers.add(number);
      lastAdded = number;
    }
  }

  /** The first time in [fromMs, toMs) that is in an occupied range. */
  OptionalLong start(long fromMs, long toMs) {
    Long first = numbers.ceiling(numberOf(fromMs));
    if (fromMs >= toMs || first == null || first > numberOf(toMs - 1)) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(first == numberOf(fromMs) ? fromMs : first * rangeMs);
  }

  /** Moves an exclusive end back to the end of an occupied range; there must be one before it. */
  long end(long toMs) {
    long last = numbers.headSet(numberOf(toMs - 1), true).last();
    return last == numberOf(toMs - 1) ? toMs : (last + 1) * rangeMs;
  }

  private long numberOf(long timestampMs) {
    return Math.floorDiv(timestampMs, rangeMs);
  }
}
