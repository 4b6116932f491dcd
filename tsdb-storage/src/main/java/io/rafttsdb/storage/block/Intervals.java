package io.rafttsdb.storage.block;

import io.rafttsdb.storage.chunk.ChunkPointer;
import io.rafttsdb.storage.chunk.CorruptChunk;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Selection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Time ranges, both ends included, sorted, neither overlapping nor touching. Immutable. */
public record Intervals(List<Interval> ranges) {

  public static final Intervals NONE = new Intervals(List.of());

  private static final long OBJECT_BYTES = 56;
  private static final long RANGE_BYTES = 36;

  public record Interval(long minMs, long maxMs) {
    public Interval {
      if (minMs > maxMs) {
        throw new IllegalArgumentException("empty interval [" + minMs + ", " + maxMs + "]");
      }
    }
  }

  public Intervals {
    ranges = List.copyOf(ranges);
    for (int i = 1; i < ranges.size(); i++) {
      long end = ranges.get(i - 1).maxMs;
      long start = ranges.get(i).minMs;
      if (start <= end || start - 1 == end) {
        throw new IllegalArgumentException(
            "interval from " + start + " after one up to " + end + ", expected a gap");
      }
    }
  }

  /** Sorts and merges intervals, which may overlap. */
  public static Intervals of(List<Interval> any) {
    List<Interval> sorted = new ArrayList<>(any);
    sorted.sort(Comparator.comparingLong(Interval::minMs));
    List<Interval> merged = new ArrayList<>();
    for (Interval next : sorted) {
      Interval last = merged.isEmpty() ? null : merged.getLast();
      if (last != null && (next.minMs <= last.maxMs || next.minMs - 1 == last.maxMs)) {
        merged.set(merged.size() - 1, new Interval(last.minMs, Math.max(last.maxMs, next.maxMs)));
      } else {
        merged.add(next);
      }
    }
    return merged.isEmpty() ? NONE : new Intervals(merged);
  }

  public Intervals with(long minMs, long maxMs) {
    return with(new Intervals(List.of(new Interval(minMs, maxMs))));
  }

  public Intervals with(Intervals others) {
    if (isEmpty() || others.isEmpty()) {
      return isEmpty() ? others : this;
    }
    List<Interval> all = new ArrayList<>(ranges);
    all.addAll(others.ranges);
    return of(all);
  }

  public Intervals without(long timestampMs) {
    if (!contains(timestampMs)) {
      return this;
    }
    List<Interval> rest = new ArrayList<>();
    for (Interval range : ranges) {
      if (timestampMs < range.minMs || timestampMs > range.maxMs) {
        rest.add(range);
        continue;
      }
      if (range.minMs < timestampMs) {
        rest.add(new Interval(range.minMs, timestampMs - 1));
      }
      if (timestampMs < range.maxMs) {
        rest.add(new Interval(timestampMs + 1, range.maxMs));
      }
    }
    return new Intervals(rest);
  }

  /** With its list, and intervals that it shares with no other. */
  long heapBytes() {
    return OBJECT_BYTES + RANGE_BYTES * ranges.size();
  }

  /** The parts of these that are earlier than a time. */
  public Intervals before(long endMs) {
    return isEmpty()
        ? this
        : of(
            ranges.stream()
                .filter(each -> each.minMs < endMs)
                .map(each -> new Interval(each.minMs, Math.min(each.maxMs, endMs - 1)))
                .toList());
  }

  public boolean isEmpty() {
    return ranges.isEmpty();
  }

  public boolean contains(long timestampMs) {
    return covers(timestampMs, timestampMs);
  }

  public boolean covers(long minMs, long maxMs) {
    if (isEmpty()) {
      return false; // asked for every chunk of a selection, so it must not allocate
    }
    for (Interval range : ranges) {
      if (range.minMs <= minMs && maxMs <= range.maxMs) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether a chunk that overlaps the selection's range is left no sample there. Unless the
   * selection is exact, that is examined only if these reach into the chunk's part of the range.
   */
  public boolean leaveNothingOf(ChunkPointer chunk, Selection selection) throws IOException {
    long fromMs = Math.max(selection.minMs(), chunk.minMs());
    long toMs = Math.min(selection.maxMs(), chunk.maxMs());
    return (selection.isExact() || overlaps(fromMs, toMs)) && leaveNothingOf(chunk, fromMs, toMs);
  }

  /**
   * Whether a chunk that overlaps [minMs, maxMs] is left no sample there. The chunk is read only if
   * its first and last time do not tell.
   */
  public boolean leaveNothingOf(ChunkPointer chunk, long minMs, long maxMs) throws IOException {
    long fromMs = Math.max(minMs, chunk.minMs());
    long toMs = Math.min(maxMs, chunk.maxMs());
    if ((fromMs == chunk.minMs() && !contains(fromMs))
        || (toMs == chunk.maxMs() && !contains(toMs))) {
      return false;
    }
    try {
      return covers(fromMs, toMs) || leaveNothingOf(chunk.samples(), fromMs, toMs);
    } catch (CorruptChunk e) {
      throw new IOException("a chunk can't be decoded: " + e.getMessage(), e);
    }
  }

  /** Whether all samples in [minMs, maxMs] lie in these. */
  public boolean leaveNothingOf(SampleCursor samples, long minMs, long maxMs) {
    for (boolean has = samples.seek(minMs);
        has && samples.timestampMs() <= maxMs;
        has = samples.next()) {
      if (!contains(samples.timestampMs())) {
        return false;
      }
    }
    return true;
  }

  public boolean overlaps(long minMs, long maxMs) {
    for (Interval range : ranges) {
      if (range.minMs <= maxMs && minMs <= range.maxMs) {
        return true;
      }
    }
    return false;
  }
}
