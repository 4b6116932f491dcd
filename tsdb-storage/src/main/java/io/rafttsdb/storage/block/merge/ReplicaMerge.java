package io.rafttsdb.storage.block.merge;

import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.block.Intervals.Interval;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.Samples;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Reads the blocks of servers that scraped the same targets as one. A series has the samples of the
 * first replica that has it, and those of the next only in its gaps. Interleaving them would double
 * counts, and make counters seem to go back.
 *
 * @param minMs with {@code endMs}, the blocks' range. Other blocks may continue a series beyond it
 */
public record ReplicaMerge(List<BlockReader> replicas, long minMs, long endMs)
    implements BlockReader {

  /** A longer pause, in scrape intervals, is a gap. */
  private static final double GAP = 1.5;

  /**
   * Samples of two replicas that are closer, in scrape intervals, may have been read in either
   * order.
   */
  private static final double MARGIN = 0.5;

  /**
   * The interval is the median over so many samples to each side, since it may change within a
   * block.
   */
  private static final int NEIGHBOURS = 4;

  /** For a series with one sample in each replica. */
  private static final long INTERVAL_DEFAULT_MS = 60_000;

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
        .map(same -> same.stream().reduce(this::filled).orElseThrow())
        .iterator();
  }

  private ChunkSeries filled(ChunkSeries first, ChunkSeries second) {
    Times own = Times.of(first);
    Times other = Times.of(second);
    List<Interval> unused = new ArrayList<>();
    boolean wasUsed = true;
    for (long timeMs :
        LongStream.concat(LongStream.of(other.values), LongStream.of(other.markers))
            .sorted()
            .toArray()) {
      boolean isUsed = isInGap(timeMs, own, intervalMs(timeMs, own, other));
      if (!isUsed) {
        unused.add(new Interval(wasUsed ? timeMs : unused.removeLast().minMs(), timeMs));
      }
      wasUsed = isUsed;
    }
    // A replica also writes a stale marker when only its own scrape has failed.
    List<Interval> refuted =
        LongStream.of(own.markers)
            .filter(timeMs -> other.goesOnAfter(timeMs, intervalMs(timeMs, own, other)))
            .mapToObj(timeMs -> new Interval(timeMs, timeMs))
            .toList();
    return SeriesMerge.whole(List.of(without(first, refuted), without(second, unused)));
  }

  private static ChunkSeries without(ChunkSeries series, List<Interval> times) {
    return new ChunkSeries(
        series.labels(), series.chunks(), series.deleted().with(Intervals.of(times)));
  }

  private boolean isInGap(long timeMs, Times own, long intervalMs) {
    int next = after(own.values, timeMs);
    boolean hasBefore = next > 0;
    boolean hasAfter = next < own.values.length;
    long fromMs = hasBefore ? own.values[next - 1] : minMs;
    long toMs = hasAfter ? own.values[next] : endMs;
    return own.values.length == 0
        || (toMs - fromMs > GAP * intervalMs
            && (!hasBefore || timeMs - fromMs > MARGIN * intervalMs)
            && (!hasAfter || toMs - timeMs >= MARGIN * intervalMs));
  }

  private static long intervalMs(long timeMs, Times own, Times other) {
    long shorter = Math.min(own.intervalMs(timeMs), other.intervalMs(timeMs));
    return shorter == Long.MAX_VALUE ? INTERVAL_DEFAULT_MS : shorter;
  }

  /** The index of the first later time. */
  private static int after(long[] times, long timeMs) {
    return Math.abs(Arrays.binarySearch(times, timeMs) + 1);
  }

  /** The timestamps of a series' values, and of its stale markers. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Times(long[] values, long[] markers) {

    static Times of(ChunkSeries series) {
      LongStream.Builder values = LongStream.builder();
      LongStream.Builder markers = LongStream.builder();
      for (SampleCursor samples = new ChunkCursor(series, Long.MIN_VALUE, Long.MAX_VALUE);
          samples.next(); ) {
        boolean isStale =
            samples.kind() == SampleKind.FLOAT
                ? samples.valueBits() == Samples.STALE
                : samples.histogram().isStale();
        (isStale ? markers : values).add(samples.timestampMs());
      }
      return new Times(values.build().toArray(), markers.build().toArray());
    }

    /** {@link Long#MAX_VALUE} if there are too few samples. */
    long intervalMs(long timeMs) {
      int next = after(values, timeMs);
      int from = Math.max(1, next - NEIGHBOURS);
      long[] pauses = new long[Math.max(0, Math.min(values.length, next + NEIGHBOURS) - from)];
      Arrays.setAll(pauses, i -> values[from + i] - values[from + i - 1]);
      Arrays.sort(pauses);
      return pauses.length == 0 ? Long.MAX_VALUE : pauses[(pauses.length - 1) / 2];
    }

    /** Whether the next sample, at or after this time, is a value that comes on time. */
    boolean goesOnAfter(long timeMs, long intervalMs) {
      int value = after(values, timeMs - 1);
      return value < values.length
          && values[value] - timeMs <= GAP * intervalMs
          && after(markers, value == 0 ? Long.MIN_VALUE : values[value - 1])
              == after(markers, values[value]);
    }
  }
}
