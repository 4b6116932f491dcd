package io.rafttsdb.raft.ratis;

import java.time.Duration;

/** How long requests of one kind to one peer have gone without any reply. Thread-safe. */
public final class Silence {

  // How often the limit doubles at most.
  private static final int SMALL_DOUBLINGS_MAX = 2;
  private static final int LARGE_DOUBLINGS_MAX = 5;

  /** Doublings last for so many limits after a time-out, since a busy peer answers now and then. */
  private static final int CALM_LIMITS = 4;

  private final long limitNanos;
  private final int doublingsMax;

  // Guarded by this.
  private boolean isWaiting;
  private long sinceNanos;
  private boolean hasAnswered;
  private long answeredNanos;
  private int doublings;
  private long timedOutNanos;
  private int timeoutsInRow;

  private Silence(Duration limit, int doublingsMax) {
    this.limitNanos = limit.toNanos();
    this.doublingsMax = doublingsMax;
  }

  /** The limit doubles with each time-out, because reconnecting burdens a busy machine more. */
  public static Silence ofSmallRequests(Duration limit) {
    return new Silence(limit, SMALL_DOUBLINGS_MAX);
  }

  /**
   * A slow link may need longer than the limit for one request, and a new connection sends it from
   * the start. So the limit doubles with each time-out, until a reply comes in time again.
   */
  static Silence ofLargeRequests(Duration limit) {
    return new Silence(limit, LARGE_DOUBLINGS_MAX);
  }

  public synchronized void asked(long nowNanos) {
    if (!isWaiting) {
      isWaiting = true;
      sinceNanos = nowNanos;
    }
  }

  public synchronized void answered(long nowNanos) {
    boolean isInTime = isWaiting && nowNanos - sinceNanos < limitNanos;
    if ((isInTime || doublingsMax == SMALL_DOUBLINGS_MAX)
        && nowNanos - timedOutNanos >= CALM_LIMITS * limitNanos) {
      doublings = 0;
    }
    isWaiting = false;
    timeoutsInRow = 0;
    hasAnswered = true;
    answeredNanos = nowNanos;
  }

  /** Whether a reply came so recently that its connection can't be what made others time out. */
  synchronized boolean isAnswering(long nowNanos) {
    return hasAnswered && nowNanos - answeredNanos < limitNanos / 3;
  }

  /** True once for each time-out; the next request starts a new wait. */
  synchronized boolean hasTimedOut(long nowNanos) {
    if (!isWaiting || nowNanos - sinceNanos < limitNanos << doublings) {
      return false;
    }
    isWaiting = false;
    doublings = Math.min(doublings + 1, doublingsMax);
    timeoutsInRow++;
    timedOutNanos = nowNanos;
    return true;
  }

  /** Whether the last time-out was the first since a reply. */
  synchronized boolean isFirstTimeout() {
    return timeoutsInRow == 1;
  }
}
