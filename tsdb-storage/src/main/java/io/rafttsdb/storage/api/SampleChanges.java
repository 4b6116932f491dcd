package io.rafttsdb.storage.api;

import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which times have not changed in a shard since a given log entry, so that a cache knows how
 * much of a result is still valid. Writes change its new end, and retention its old end. Immutable;
 * each entry that changes samples creates a new instance.
 */
public final class SampleChanges {

  /** Times are rounded to a multiple of this. */
  static final long PRECISION_MS = 1_000;

  /** A list of this length is thinned out. Whatever its times are, under 2,500 elements remain. */
  private static final int LENGTH_MAX = 1 << 12;

  /**
   * Thinning moves a time back by at most one part in this many of its distance from the newest.
   */
  static final int AGE_PARTS = 32;

  private final Object engine;
  private final Change newEnd;

  /** With times mirrored by their complement, so that the same kind of list serves. */
  private final Change oldEnd;

  private SampleChanges(Object engine, Change newEnd, Change oldEnd) {
    this.engine = engine;
    this.newEnd = newEnd;
    this.oldEnd = oldEnd;
  }

  /** Identifies a shard's state after an entry. Marks of different engines are not comparable. */
  public record Mark(Object engine, long index) {}

  /** The samples after one time and before another are as they were. The range may be empty. */
  public record Unchanged(long afterMs, long beforeMs) {
    public static final Unchanged ALL = new Unchanged(Long.MIN_VALUE, Long.MAX_VALUE);
    public static final Unchanged NOTHING = new Unchanged(Long.MIN_VALUE, Long.MIN_VALUE);

    public Unchanged intersect(Unchanged other) {
      return new Unchanged(Math.max(afterMs, other.afterMs), Math.min(beforeMs, other.beforeMs));
    }
  }

  /** The empty history of a new storage engine. */
  public static SampleChanges none() {
    Change first = new Change(Long.MIN_VALUE, Long.MIN_VALUE, null);
    return new SampleChanges(new Object(), first, first);
  }

  /**
   * Adds an entry that changed nothing before a time; {@link Long#MIN_VALUE} if it may have changed
   * anything.
   */
  public SampleChanges with(long entryIndex, long changedFromMs) {
    return new SampleChanges(engine, newEnd.with(entryIndex, changedFromMs), oldEnd);
  }

  /** Adds an entry that changed nothing after a time. */
  public SampleChanges withUpTo(long entryIndex, long changedMaxMs) {
    return new SampleChanges(engine, newEnd, oldEnd.with(entryIndex, ~changedMaxMs));
  }

  public Mark mark(long publishedIndex) {
    return new Mark(engine, publishedIndex);
  }

  public Unchanged unchangedSince(Mark earlier) {
    return earlier.engine.equals(engine)
        ? new Unchanged(~oldEnd.fromMsSince(earlier.index), newEnd.fromMsSince(earlier.index))
        : Unchanged.NOTHING;
  }

  /**
   * Samples before the returned time are unchanged since the mark: {@link Long#MAX_VALUE} if
   * nothing changed, {@link Long#MIN_VALUE} if anything may have.
   */
  public long fromMsSince(Mark earlier) {
    Unchanged unchanged = unchangedSince(earlier);
    return unchanged.afterMs == Long.MIN_VALUE ? unchanged.beforeMs : Long.MIN_VALUE;
  }

  /**
   * A linked list, newest entry first, with descending times: an entry replaces its predecessors
   * that reach back no further than it does. Live samples add one element per second of sample
   * time.
   */
  private static final class Change {
    private final long index;
    private final long fromMs;
    private final int length;
    private final @Nullable Change older;

    Change(long index, long fromMs, @Nullable Change older) {
      this.index = index;
      this.fromMs = fromMs;
      this.length = older == null ? 1 : older.length + 1;
      this.older = older;
    }

    Change with(long entryIndex, long changedFromMs) {
      long roundedMs =
          changedFromMs < Long.MIN_VALUE + PRECISION_MS
              ? Long.MIN_VALUE
              : changedFromMs - Math.floorMod(changedFromMs, PRECISION_MS);
      Change before = length < LENGTH_MAX ? this : thinned();
      while (before != null && before.fromMs >= roundedMs) {
        before = before.older;
      }
      return new Change(entryIndex, roundedMs, before);
    }

    /** Joins neighbours into one element with the newer index and the earlier time. */
    private Change thinned() {
      Deque<Change> rest = new ArrayDeque<>(length);
      for (Change each = this; each != null; each = each.older) {
        rest.push(each);
      }
      Change kept = rest.pop();
      while (!rest.isEmpty()) {
        Change each = rest.pop();
        // An element may already stand for all times up to that of the next.
        double nextMs = (double) (rest.isEmpty() ? fromMs : rest.element().fromMs);
        boolean isClose = nextMs - (double) kept.fromMs <= ((double) fromMs - nextMs) / AGE_PARTS;
        kept =
            isClose
                ? new Change(each.index, kept.fromMs, kept.older)
                : new Change(each.index, each.fromMs, kept);
      }
      return kept;
    }

    long fromMsSince(long earlierIndex) {
      long sinceMs = Long.MAX_VALUE;
      for (Change each = this; each != null && each.index > earlierIndex; each = each.older) {
        sinceMs = each.fromMs;
      }
      return sinceMs;
    }
  }
}
