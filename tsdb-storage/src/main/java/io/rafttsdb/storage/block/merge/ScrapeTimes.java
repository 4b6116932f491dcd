package io.rafttsdb.storage.block.merge;

import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.Intervals.Interval;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.Samples;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;

/**
 * The timestamps of a series' values, and of its stale markers, by which two replicas' samples are
 * joined. Immutable.
 */
public final class ScrapeTimes {

  public static final ScrapeTimes NONE = new ScrapeTimes(new long[0], new long[0]);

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

  private final long[] values;
  private final long[] markers;

  private ScrapeTimes(long[] values, long[] markers) {
    this.values = values;
    this.markers = markers;
  }

  public static ScrapeTimes of(BlockReader.ChunkSeries series) {
    return of(new ChunkCursor(series, Long.MIN_VALUE, Long.MAX_VALUE));
  }

  public static ScrapeTimes of(SampleCursor samples) {
    LongStream.Builder values = LongStream.builder();
    LongStream.Builder markers = LongStream.builder();
    while (samples.next()) {
      boolean isStale =
          samples.kind() == SampleKind.FLOAT
              ? samples.valueBits() == Samples.STALE
              : samples.histogram().isStale();
      (isStale ? markers : values).add(samples.timestampMs());
    }
    return new ScrapeTimes(values.build().toArray(), markers.build().toArray());
  }

  public ScrapeTimes with(ScrapeTimes more) {
    return new ScrapeTimes(union(values, more.values), union(markers, more.markers));
  }

  private static long[] union(long[] one, long[] other) {
    return other.length == 0
        ? one
        : LongStream.concat(LongStream.of(one), LongStream.of(other)).sorted().distinct().toArray();
  }

  public boolean hasInterval() {
    return values.length > 1;
  }

  public boolean hasValueIn(long minMs, long endMs) {
    return after(values, minMs - 1) < after(values, endMs - 1);
  }

  /**
   * The runs of the other's samples that lie in no gap of these. Beyond [minMs, endMs), these may
   * go on.
   */
  List<Interval> cover(ScrapeTimes other, long minMs, long endMs) {
    List<Interval> covered = new ArrayList<>();
    boolean wasInGap = true;
    for (long timeMs : union(other.values, other.markers)) {
      boolean isInGap = isInGap(timeMs, intervalMs(timeMs, other), minMs, endMs);
      if (!isInGap) {
        covered.add(new Interval(wasInGap ? timeMs : covered.removeLast().minMs(), timeMs));
      }
      wasInGap = isInGap;
    }
    return covered;
  }

  /**
   * As {@link #cover}, if these are all samples nearby, and their stale markers can't be taken
   * back.
   */
  public List<Interval> coverAsStored(ScrapeTimes other) {
    List<Interval> covered = cover(other, Long.MIN_VALUE / 2, Long.MAX_VALUE / 2);
    LongStream.of(markers)
        .filter(timeMs -> other.hasValueIn(timeMs, timeMs + 1))
        .forEach(timeMs -> covered.add(new Interval(timeMs, timeMs)));
    return covered;
  }

  /** A replica also writes a stale marker when only its own scrape has failed. */
  List<Interval> markersRefutedBy(ScrapeTimes other) {
    return LongStream.of(markers)
        .filter(timeMs -> other.goesOnAfter(timeMs, intervalMs(timeMs, other)))
        .mapToObj(timeMs -> new Interval(timeMs, timeMs))
        .toList();
  }

  private boolean isInGap(long timeMs, long intervalMs, long minMs, long endMs) {
    int next = after(values, timeMs);
    boolean hasBefore = next > 0;
    boolean hasAfter = next < values.length;
    long fromMs = hasBefore ? values[next - 1] : minMs;
    long toMs = hasAfter ? values[next] : endMs;
    return values.length == 0
        || (toMs - fromMs > GAP * intervalMs
            && (!hasBefore || timeMs - fromMs > MARGIN * intervalMs)
            && (!hasAfter || toMs - timeMs >= MARGIN * intervalMs));
  }

  /** The index of the first later time. */
  private static int after(long[] times, long timeMs) {
    return Math.abs(Arrays.binarySearch(times, timeMs) + 1);
  }

  private long intervalMs(long timeMs, ScrapeTimes other) {
    long shorter = Math.min(intervalMs(timeMs), other.intervalMs(timeMs));
    return shorter == Long.MAX_VALUE ? INTERVAL_DEFAULT_MS : shorter;
  }

  /** {@link Long#MAX_VALUE} if there are too few samples. */
  private long intervalMs(long timeMs) {
    int next = after(values, timeMs);
    int from = Math.max(1, next - NEIGHBOURS);
    long[] pauses = new long[Math.max(0, Math.min(values.length, next + NEIGHBOURS) - from)];
    Arrays.setAll(pauses, i -> values[from + i] - values[from + i - 1]);
    Arrays.sort(pauses);
    return pauses.length == 0 ? Long.MAX_VALUE : pauses[(pauses.length - 1) / 2];
  }

  /** Whether the next sample, at or after this time, is a value that comes on time. */
  private boolean goesOnAfter(long timeMs, long intervalMs) {
    int value = after(values, timeMs - 1);
    return value < values.length
        && values[value] - timeMs <= GAP * intervalMs
        && after(markers, value == 0 ? Long.MIN_VALUE : values[value - 1])
            == after(markers, values[value]);
  }
}
