package io.rafttsdb.raft;

import java.time.Duration;

/**
 * Decides whether an entry waits for more requests. Most of an entry's cost does not depend on its
 * size, so small requests are much cheaper together.
 *
 * <p>Waiting is right only if senders keep sending meanwhile, as independent agents do. Senders
 * that wait for their answers fall silent instead, and would be slowed down. So a wait earns credit
 * for requests in its second half, and loses credit otherwise. Without credit nothing waits, except
 * in a trial after a growing pause.
 *
 * <p>Times are those of System.nanoTime. Not thread-safe.
 */
final class GroupCommit {

  // With these weights credit grows if more than two requests arrive per wait, and the second half
  // has more than half as many as the first.
  private static final int PER_LATE_REQUEST = 2;
  private static final int PER_EARLY_REQUEST = -1;
  private static final int PER_WAIT = -1;
  private static final int PER_WAIT_ALONE = -6;

  private static final int TRIAL_CREDIT = 6;

  /** Outlasts the gaps between random arrivals. */
  private static final int CREDIT_MAX = 40;

  /** A trial starts when so many requests have arrived within the time of one wait. */
  private static final int TRIAL_REQUESTS = 4;

  // The pause before a trial, in multiples of the longest wait.
  private static final int PAUSE_MIN = 10;
  private static final int PAUSE_MAX = 640;
  private static final int PAUSE_GROWTH = 4;

  private final long waitNanos;
  private int credit;
  private int pause = PAUSE_MIN;
  private long trialNanos;
  private long countedSinceNanos;
  private int counted;

  /** Nothing ever waits if {@code waitMax} is zero. */
  GroupCommit(Duration waitMax, long nowNanos) {
    this.waitNanos = waitMax.toNanos();
    this.trialNanos = nowNanos;
    this.countedSinceNanos = nowNanos;
  }

  /** Notes a request that may wait, and returns for how long if it begins an entry. */
  long arrived(long nowNanos) {
    if (nowNanos - countedSinceNanos >= waitNanos) {
      countedSinceNanos = nowNanos;
      counted = 0;
    }
    if (++counted >= TRIAL_REQUESTS && credit <= 0 && nowNanos - trialNanos >= 0) {
      credit = TRIAL_CREDIT;
    }
    return credit > 0 ? waitNanos : 0;
  }

  /** Learns from a wait, given when its requests arrived, beginning with the one that began it. */
  void waited(long[] arrivalNanos, long endNanos) {
    long middleNanos = arrivalNanos[0] + (endNanos - arrivalNanos[0]) / 2;
    boolean wasInVain = arrivalNanos.length == 1 && endNanos - arrivalNanos[0] >= waitNanos;
    credit += wasInVain ? PER_WAIT_ALONE : PER_WAIT;
    for (int i = 1; i < arrivalNanos.length; i++) {
      credit += arrivalNanos[i] - middleNanos > 0 ? PER_LATE_REQUEST : PER_EARLY_REQUEST;
    }
    if (credit >= CREDIT_MAX) {
      credit = CREDIT_MAX;
      pause = PAUSE_MIN;
    } else if (credit <= 0) {
      trialNanos = endNanos + pause * waitNanos;
      pause = Math.min(PAUSE_MAX, pause * PAUSE_GROWTH);
    }
  }
}
