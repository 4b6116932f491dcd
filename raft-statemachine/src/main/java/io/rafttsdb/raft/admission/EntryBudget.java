package io.rafttsdb.raft.admission;

import java.util.function.LongSupplier;

/**
 * Limits the log entries a second that small writes cause. Most of an entry's cost does not depend
 * on its size, so requests beyond the budget wait, and share the next entry.
 *
 * <p>This is a token bucket that gains one entry in each interval, and holds {@link #BURST}. Urgent
 * entries may overdraw it, but by one entry at most, so no wait is longer than an interval.
 *
 * <p>Times are those of System.nanoTime. Not thread-safe.
 */
public final class EntryBudget {

  /** Senders arrive at random, so even a rate well within the budget has clusters of requests. */
  public static final int BURST = 8;

  private final LongSupplier intervalNanos;

  /** From this time on, the bucket has at least one entry. */
  private long nextEntryNanos;

  /** The interval changes with the number of a node's replicas. If it is 0, nothing ever waits. */
  public EntryBudget(LongSupplier intervalNanos, long nowNanos) {
    this.intervalNanos = intervalNanos;
    this.nextEntryNanos = nowNanos - (BURST - 1) * intervalNanos.getAsLong();
  }

  /** How long it takes until the budget allows an entry; 0 if it does now. */
  public long waitNanos(long nowNanos) {
    return Math.max(0, nextEntryNanos - nowNanos);
  }

  /** Pays for an entry, whether or not it has waited. */
  public void spend(long nowNanos) {
    long interval = intervalNanos.getAsLong();
    long savedNanos = Math.clamp(nowNanos - nextEntryNanos, 0, (BURST - 1) * interval);
    nextEntryNanos = nowNanos - savedNanos + interval;
  }
}
