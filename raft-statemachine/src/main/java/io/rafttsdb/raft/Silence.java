package io.rafttsdb.raft;

import java.time.Duration;

/** How long requests of one kind to one peer have gone without any reply. Thread-safe. */
final class Silence {

  /** How often the limit for large requests doubles at most. */
  private static final int DOUBLINGS_MAX = 5;

  private final long limitNanos;
  private final int doublingsMax;

  // Guarded by this.
  private boolean isWaiting;
  private long sinceNanos;
  private int doublings;
  private int timeoutsInRow;

  private Silence(Duration limit, int doublingsMax) {
    this.limitNanos = limit.toNanos();
    this.doublingsMax = doublingsMax;
  }

  static Silence ofSmallRequests(Duration limit) {
    return new Silence(limit, 0);
  }

  /**
   * A slow link may need longer than the limit for one request, and a new connection sends it from
   * the start. So the limit doubles with each time-out, until a reply comes in time again.
   */
  static Silence ofLargeRequests(Duration limit) {
    return new Silence(limit, DOUBLINGS_MAX);
  }

  synchronized void asked(long nowNanos) {
    if (!isWaiting) {
      isWaiting = true;
      sinceNanos = nowNanos;
    }
  }

  synchronized void answered(long nowNanos) {
    if (isWaiting && nowNanos - sinceNanos < limitNanos) {
      doublings = 0;
    }
    isWaiting = false;
    timeoutsInRow = 0;
  }

  /** True once for each time-out; the next request starts a new wait. */
  synchronized boolean hasTimedOut(long nowNanos) {
    if (!isWaiting || nowNanos - sinceNanos < limitNanos << doublings) {
      return false;
    }
    isWaiting = false;
    doublings = Math.min(doublings + 1, doublingsMax);
    timeoutsInRow++;
    return true;
  }

  /** Whether the last time-out was the first since a reply. */
  synchronized boolean isFirstTimeout() {
    return timeoutsInRow == 1;
  }
}
