package io.rafttsdb.storage.api;

import org.jspecify.annotations.Nullable;

/**
 * Tracks the earliest timestamp that has changed in a shard since a given log entry, so that a
 * cache knows how much of a result is still valid. Immutable; each entry that changes samples
 * creates a new instance.
 *
 * <p>A linked list, newest entry first, with descending times: an entry replaces its predecessors
 * that reach back no further than it does. Live samples add one element per second of sample time.
 */
public final class SampleChanges {

  /** Times are rounded down to a multiple of this. */
  static final long PRECISION_MS = 1_000;

  /** At this length the older half collapses into one entry that may have changed everything. */
  static final int LENGTH_MAX = 1 << 12;

  private final Object engine;
  private final long index;
  private final long fromMs;
  private final int length;
  private final @Nullable SampleChanges older;

  private SampleChanges(
      Object engine, long index, long fromMs, int length, @Nullable SampleChanges older) {
    this.engine = engine;
    this.index = index;
    this.fromMs = fromMs;
    this.length = length;
    this.older = older;
  }

  /** Identifies a shard's state after an entry. Marks of different engines are not comparable. */
  public record Mark(Object engine, long index) {}

  /** The empty history of a new storage engine. */
  public static SampleChanges none() {
    return new SampleChanges(new Object(), Long.MIN_VALUE, Long.MIN_VALUE, 1, null);
  }

  /**
   * Adds an entry that changed nothing before a time; {@link Long#MIN_VALUE} if it may have changed
   * anything.
   */
  public SampleChanges with(long entryIndex, long changedFromMs) {
    long roundedMs =
        changedFromMs < Long.MIN_VALUE + PRECISION_MS
            ? Long.MIN_VALUE
            : changedFromMs - Math.floorMod(changedFromMs, PRECISION_MS);
    SampleChanges before = length < LENGTH_MAX ? this : newerHalf();
    while (before != null && before.fromMs >= roundedMs) {
      before = before.older;
    }
    int count = before == null ? 1 : before.length + 1;
    return new SampleChanges(engine, entryIndex, roundedMs, count, before);
  }

  private SampleChanges newerHalf() {
    SampleChanges[] kept = new SampleChanges[length / 2];
    SampleChanges next = this;
    for (int i = kept.length - 1; i >= 0 && next != null; i--) {
      kept[i] = next;
      next = next.older;
    }
    SampleChanges half = new SampleChanges(engine, kept[0].index, Long.MIN_VALUE, 1, null);
    for (int i = 1; i < kept.length; i++) {
      half = new SampleChanges(engine, kept[i].index, kept[i].fromMs, i + 1, half);
    }
    return half;
  }

  public Mark mark(long publishedIndex) {
    return new Mark(engine, publishedIndex);
  }

  /**
   * Samples before the returned time are unchanged since the mark: {@link Long#MAX_VALUE} if
   * nothing changed, {@link Long#MIN_VALUE} if anything may have.
   */
  public long fromMsSince(Mark earlier) {
    if (!earlier.engine.equals(engine)) {
      return Long.MIN_VALUE;
    }
    long sinceMs = Long.MAX_VALUE;
    for (SampleChanges each = this; each != null && each.index > earlier.index; each = each.older) {
      sinceMs = each.fromMs;
    }
    return sinceMs;
  }
}
