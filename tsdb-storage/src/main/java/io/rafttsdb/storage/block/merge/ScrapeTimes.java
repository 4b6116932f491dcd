package io.rafttsdb.storage.block.merge;

import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.block.Intervals.Interval;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.Samples;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The times of a series' values and stale markers around a moment, by which two replicas' samples
 * are joined. The moment only moves forward, so a series of any length takes the same memory.
 */
public final class ScrapeTimes {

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

  private static final long NO_TIME = Long.MIN_VALUE;

  /** Those with a sample left, on that sample. */
  private final List<SampleCursor> sources = new ArrayList<>();

  private final long[] values = new long[2 * NEIGHBOURS + 1];

  /** The first marker before each value, and after the last. */
  private final long[] markers = new long[values.length + 1];

  private final long[] pauses = new long[values.length];
  private int count;

  /** The index of the first value after the moment. */
  private int next;

  /** Of all the samples of these cursors together. */
  public ScrapeTimes(List<SampleCursor> samples) {
    samples.stream().filter(SampleCursor::next).forEach(sources::add);
    markers[0] = NO_TIME;
    moveTo(Long.MIN_VALUE);
  }

  public static ScrapeTimes of(ChunkSeries series) {
    return new ScrapeTimes(List.of(samplesOf(series)));
  }

  private static SampleCursor samplesOf(ChunkSeries series) {
    return new ChunkCursor(series, Long.MIN_VALUE, Long.MAX_VALUE);
  }

  private static boolean isStale(SampleCursor sample) {
    return sample.kind() == SampleKind.FLOAT
        ? sample.valueBits() == Samples.STALE
        : sample.histogram().isStale();
  }

  private void moveTo(long timeMs) {
    while (true) {
      while (count - next < NEIGHBOURS && !sources.isEmpty()) {
        read();
      }
      if (next == count || values[next] > timeMs) {
        return;
      }
      if (next <= NEIGHBOURS) {
        next++;
      } else {
        System.arraycopy(markers, 1, markers, 0, count--);
        System.arraycopy(values, 1, values, 0, count);
      }
    }
  }

  private void read() {
    SampleCursor first = sources.getFirst();
    for (int i = 1; i < sources.size(); i++) {
      first = sources.get(i).timestampMs() < first.timestampMs() ? sources.get(i) : first;
    }
    long timeMs = first.timestampMs();
    if (isStale(first)) {
      markers[count] = markers[count] == NO_TIME ? timeMs : markers[count];
    } else if (count == 0 || values[count - 1] != timeMs) {
      values[count++] = timeMs;
      markers[count] = NO_TIME;
    }
    if (!first.next()) {
      sources.remove(first);
    }
  }

  public boolean hasInterval() {
    return count > 1;
  }

  /** Moves the moment to just before {@code minMs}. */
  public boolean hasValueIn(long minMs, long endMs) {
    moveTo(minMs - 1);
    return next < count && values[next] < endMs;
  }

  /**
   * The runs of the other's samples that lie in no gap of these. Beyond [minMs, endMs), these may
   * go on.
   */
  Intervals cover(ChunkSeries other, long minMs, long endMs) {
    return cover(other, minMs, endMs, false, Integer.MAX_VALUE);
  }

  /**
   * The same if these are all samples nearby, and their stale markers can't be taken back. Throws
   * {@link UncheckedIOException} instead of collecting more than {@code runsMax} runs.
   */
  public Intervals coverAsStored(ChunkSeries other, int runsMax) {
    return cover(other, Long.MIN_VALUE / 2, Long.MAX_VALUE / 2, true, runsMax);
  }

  private Intervals cover(
      ChunkSeries other, long minMs, long endMs, boolean keepsMarkers, int runsMax) {
    List<Interval> covered = new ArrayList<>();
    ScrapeTimes others = of(other);
    long firstMs = NO_TIME;
    long lastMs = NO_TIME;
    for (SampleCursor samples = samplesOf(other); samples.next(); ) {
      long timeMs = samples.timestampMs();
      if (!isInGap(timeMs, intervalMs(timeMs, others), minMs, endMs)
          || (keepsMarkers && markers[next] == timeMs && !isStale(samples))) {
        if (firstMs == NO_TIME && covered.size() == runsMax) {
          throw tooManyGaps(other, runsMax);
        }
        firstMs = firstMs == NO_TIME ? timeMs : firstMs;
        lastMs = timeMs;
      } else if (firstMs != NO_TIME) {
        covered.add(new Interval(firstMs, lastMs));
        firstMs = NO_TIME;
      }
    }
    if (firstMs != NO_TIME) {
      covered.add(new Interval(firstMs, lastMs));
    }
    return Intervals.of(covered);
  }

  private static UncheckedIOException tooManyGaps(ChunkSeries series, int limit) {
    return new UncheckedIOException(
        new IOException(
            "it would fill more than "
                + limit
                + " gaps of "
                + series.labels()
                + ". Delete the cluster's samples of that series and time, and import again"));
  }

  /** A replica also writes a stale marker when only its own scrape has failed. */
  static Intervals markersRefuted(ChunkSeries series, ChunkSeries by) {
    List<Interval> refuted = new ArrayList<>();
    ScrapeTimes own = of(series);
    ScrapeTimes other = of(by);
    for (SampleCursor samples = samplesOf(series); samples.next(); ) {
      long timeMs = samples.timestampMs();
      if (isStale(samples) && other.goesOnAfter(timeMs, own.intervalMs(timeMs, other))) {
        refuted.add(new Interval(timeMs, timeMs));
      }
    }
    return Intervals.of(refuted);
  }

  private boolean isInGap(long timeMs, long intervalMs, long minMs, long endMs) {
    boolean hasBefore = next > 0;
    boolean hasAfter = next < count;
    long fromMs = hasBefore ? values[next - 1] : minMs;
    long toMs = hasAfter ? values[next] : endMs;
    return count == 0
        || (toMs - fromMs > GAP * intervalMs
            && (!hasBefore || timeMs - fromMs > MARGIN * intervalMs)
            && (!hasAfter || toMs - timeMs >= MARGIN * intervalMs));
  }

  /** Moves both to this moment. */
  private long intervalMs(long timeMs, ScrapeTimes other) {
    long shorter = Math.min(intervalMs(timeMs), other.intervalMs(timeMs));
    return shorter == Long.MAX_VALUE ? INTERVAL_DEFAULT_MS : shorter;
  }

  /** {@link Long#MAX_VALUE} if there are too few samples. */
  private long intervalMs(long timeMs) {
    moveTo(timeMs);
    for (int i = 1; i < count; i++) {
      pauses[i - 1] = values[i] - values[i - 1];
    }
    Arrays.sort(pauses, 0, Math.max(0, count - 1));
    return hasInterval() ? pauses[(count - 2) / 2] : Long.MAX_VALUE;
  }

  /** Whether the next sample, at or after the moment, is a value that comes on time. */
  private boolean goesOnAfter(long timeMs, long intervalMs) {
    int value = next > 0 && values[next - 1] == timeMs ? next - 1 : next;
    return value < count && values[value] - timeMs <= GAP * intervalMs && markers[value] == NO_TIME;
  }
}
