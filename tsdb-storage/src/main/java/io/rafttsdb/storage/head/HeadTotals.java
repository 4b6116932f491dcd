package io.rafttsdb.storage.head;

import io.rafttsdb.storage.api.HeadStats;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The Head's counters per block range, so that a cut knows what it removes without visiting any
 * series. Owned by the apply thread.
 */
final class HeadTotals {

  /** A sentinel that matches no timestamp. */
  private static final RangeTotals NONE = new RangeTotals(Long.MAX_VALUE);

  private final TreeMap<Long, RangeTotals> ranges = new TreeMap<>();

  /** Starts of the ranges that have out-of-order samples. */
  private final TreeSet<Long> outOfOrder = new TreeSet<>();

  private List<Long> outOfOrderRanges = List.of();
  private final RangeTotals all = new RangeTotals(0);
  private long rangeMs = 1;

  /** Caches the last sample's range, which most samples share. */
  private RangeTotals current = NONE;

  /** Sets the block range. Call before counting anything. */
  void setRangeMs(long lengthMs) {
    rangeMs = lengthMs;
  }

  long rangeMs() {
    return rangeMs;
  }

  void sample(long timestampMs, int grownBytes) {
    count(timestampMs, 1, 0, 0, grownBytes);
  }

  private void count(long timestampMs, long samples, long chunks, long series, long bytes) {
    at(timestampMs).add(samples, chunks, series, bytes);
    all.add(samples, chunks, series, bytes);
  }

  void chunk(long minMs, long samples, int arrayBytes) {
    RangeTotals range = at(minMs);
    range.minMs = Math.min(range.minMs, minMs);
    count(minMs, samples, 1, 0, arrayBytes + HeadChunk.CHUNK_BYTES);
  }

  /** Corrects the memory of a chunk when it is closed. */
  void closed(long chunkMinMs, int grownBytes) {
    count(chunkMinMs, 0, 0, 0, grownBytes);
  }

  long seriesCount() {
    return all.series;
  }

  /** Adds ({@code count} 1) or removes (-1) a series in the range of its newest chunk. */
  void series(long newestChunkMs, int count, int bytes) {
    count(newestChunkMs, 0, 0, count, (long) count * bytes);
  }

  /** Adds ({@code count} 1) or removes (-1) a pinned series, which belongs to no range. */
  void pinned(int count, int bytes) {
    all.add(0, 0, count, (long) count * bytes);
  }

  /** Counts the memory of {@link StartZeros}, which belongs to no range. */
  void setStartZeros(long grownBytes) {
    all.add(0, 0, 0, grownBytes);
  }

  void outOfOrder(long timestampMs, OutOfOrder before, OutOfOrder after) {
    addOutOfOrderRange(timestampMs);
    exchanged(before, after);
  }

  /** Counts the out-of-order samples of a series read from an image. */
  void outOfOrder(OutOfOrder restored) {
    exchanged(OutOfOrder.NONE, restored);
    restored.forEachTime(this::addOutOfOrderRange);
  }

  private void addOutOfOrderRange(long timestampMs) {
    if (outOfOrder.add(rangeStartMs(timestampMs))) {
      outOfOrderRanges = List.copyOf(outOfOrder);
    }
  }

  /** Adjusts the totals when a series' out-of-order samples are replaced. */
  void exchanged(OutOfOrder before, OutOfOrder after) {
    all.add(
        after.sampleCount() - before.sampleCount(),
        after.chunks().size() - before.chunks().size(),
        0,
        after.bytes() - before.bytes());
  }

  /** Drops a range whose out-of-order samples were all cut off. */
  void outOfOrderWasCut(long startMs) {
    outOfOrder.remove(startMs);
    outOfOrderRanges = List.copyOf(outOfOrder);
  }

  List<Long> outOfOrderRanges() {
    return outOfOrderRanges;
  }

  boolean isSameRange(long oneMs, long otherMs) {
    return Math.floorDiv(oneMs, rangeMs) == Math.floorDiv(otherMs, rangeMs);
  }

  long rangeStartMs(long timestampMs) {
    return Math.floorDiv(timestampMs, rangeMs) * rangeMs;
  }

  /** Removes all ranges before an aligned time, and returns their sum. */
  RangeTotals cut(long upToMs) {
    RangeTotals taken = new RangeTotals(upToMs);
    Map<Long, RangeTotals> old = ranges.headMap(upToMs, false);
    old.values().forEach(taken::add);
    old.clear();
    all.add(-taken.samples, -taken.chunks, -taken.series, -taken.bytes);
    current = NONE;
    return taken;
  }

  HeadStats stats(long maxMs, long minValidMs) {
    return new HeadStats(
        all.series, all.chunks, all.samples, all.bytes, minMs(), maxMs, minValidMs);
  }

  /** Oldest timestamp, or {@link Long#MAX_VALUE}. */
  long minMs() {
    return ranges.isEmpty() ? Long.MAX_VALUE : ranges.firstEntry().getValue().minMs;
  }

  private RangeTotals at(long timestampMs) {
    if (timestampMs >= current.startMs && timestampMs - current.startMs < rangeMs) {
      return current;
    }
    current = ranges.computeIfAbsent(rangeStartMs(timestampMs), RangeTotals::new);
    return current;
  }

  /**
   * Counters of one aligned block range; no chunk crosses its bounds. A series counts in the range
   * of its newest chunk. Owned by the apply thread.
   */
  static final class RangeTotals {

    final long startMs;
    long minMs = Long.MAX_VALUE;
    long samples;
    long chunks;
    long series;
    long bytes;

    RangeTotals(long startMs) {
      this.startMs = startMs;
    }

    void add(RangeTotals other) {
      minMs = Math.min(minMs, other.minMs);
      add(other.samples, other.chunks, other.series, other.bytes);
    }

    void add(long moreSamples, long moreChunks, long moreSeries, long moreBytes) {
      samples += moreSamples;
      chunks += moreChunks;
      series += moreSeries;
      bytes += moreBytes;
    }
  }
}
