package io.rafttsdb.storage.block;

import io.rafttsdb.storage.model.Selection;
import java.lang.ref.SoftReference;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * What lookups have learned about the values of one label in a block: for each, the times of two of
 * its samples, or a gap in which it has none. Only reading all series of a value shows that it is
 * not in a time range, and a dashboard asks for much the same range again and again. Deletes are
 * not considered. Thread-safe.
 */
final class ValueTimes {

  /** Times are kept as this many parts of the block's range. */
  private static final int TICKS = 1 << 30;

  /** Nothing is kept of a label's later values. */
  private static final int VALUES_MAX = 1 << 18;

  /** Of one block. The collector may take them, so they need no share of the heap. */
  static final class ByLabel {
    private static final int LABELS_MAX = 8;

    private final Map<String, SoftReference<ValueTimes>> labels = new ConcurrentHashMap<>();

    ValueTimes of(String name, int values, BlockMeta block) {
      SoftReference<ValueTimes> known = labels.get(name);
      ValueTimes times = known == null ? null : known.get();
      if (times == null) {
        if (labels.size() >= LABELS_MAX) {
          labels.clear();
        }
        times = new ValueTimes(values, block);
        labels.put(name, new SoftReference<>(times));
      }
      return times;
    }
  }

  private final double startMs;
  private final double ticksPerMs;

  /**
   * By a value's position: the ticks of two samples, the complement of those around a gap, or 0.
   */
  private final AtomicLongArray spans;

  private ValueTimes(int values, BlockMeta block) {
    this.startMs = (double) block.minMs();
    this.ticksPerMs = TICKS / Math.max(1, (double) block.endMs() - startMs);
    this.spans = new AtomicLongArray(Math.min(values, VALUES_MAX));
  }

  static long bytesOf(int values) {
    return (long) Long.BYTES * Math.min(values, VALUES_MAX);
  }

  boolean isSurelyIn(int value, Selection range) {
    long span = value < spans.length() ? spans.get(value) : 0;
    return span > 0
        && (isInside((int) span, range) || isInside((int) (span >>> Integer.SIZE), range));
  }

  private boolean isInside(int tick, Selection range) {
    return tick(range.minMs()) < tick && tick < tick(range.maxMs());
  }

  boolean isSurelyNotIn(int value, Selection range) {
    long gap = value < spans.length() ? ~spans.get(value) : 0;
    return gap > 0
        && (gap >>> Integer.SIZE) < tick(range.minMs())
        && tick(range.maxMs()) < (int) gap;
  }

  void setSamples(int value, long oneMs, long otherMs) {
    set(value, (tick(oneMs) << Integer.SIZE) | tick(otherMs));
  }

  /** No sample is in [minMs, maxMs]. */
  void setGap(int value, long minMs, long maxMs) {
    long first = minMs == Long.MIN_VALUE ? 0 : tick(minMs);
    long last = maxMs == Long.MAX_VALUE ? Integer.MAX_VALUE : tick(maxMs);
    set(value, ~((first << Integer.SIZE) | last));
  }

  private void set(int value, long span) {
    if (value < spans.length()) {
      spans.setRelease(value, span);
    }
  }

  /** Never falls as time rises, so a lower tick means an earlier time. Equal ticks say nothing. */
  private long tick(long timeMs) {
    return 2 + Math.clamp((long) (((double) timeMs - startMs) * ticksPerMs), -1L, TICKS + 1L);
  }
}
