package io.rafttsdb.raft;

import java.time.Duration;

/**
 * Decides whether an entry waits for more requests. Most of an entry's cost does not depend on its
 * size, so requests are much cheaper together.
 *
 * <p>Waiting is right only if senders keep sending meanwhile, as independent agents do. Senders
 * that wait for their answers fall silent instead, and would be slowed down. So a wait earns credit
 * for requests in its last third, and loses credit for those in its first third, or if nobody joins
 * it. Without credit nothing waits, except in a trial after a growing pause.
 *
 * <p>Times are those of System.nanoTime. Not thread-safe.
 */
final class GroupCommit {

  // Credit grows if the last third has more than half as many requests as the first.
  private static final int PER_LATE_REQUEST = 2;
  private static final int PER_EARLY_REQUEST = -1;
  private static final int PER_EARLIER_VAIN_WAIT = -3;

  /** Granted once a trial's first wait was joined. A lone sender's trial ends with that wait. */
  private static final int TRIAL_CREDIT = 8;

  /** Outlasts the gaps between random arrivals. */
  private static final int CREDIT_MAX = 40;

  /**
   * In one wait. After a pause of a process, the requests of independent senders come in a burst
   * too.
   */
  private static final int LOSS_MAX = CREDIT_MAX / 4;

  // A trial starts when requests arrive faster than one a wait.
  private static final int TRIAL_REQUESTS = 4;
  private static final int TRIAL_WAITS = TRIAL_REQUESTS - 1;

  // The pause before a trial, in multiples of the longest wait.
  private static final int PAUSE_MIN = 10;
  private static final int PAUSE_MAX = 640;
  private static final int PAUSE_GROWTH = 4;

  private final long waitNanos;
  private int credit;
  private boolean isTrying;
  private int vainWaits; // in a row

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
    if (nowNanos - countedSinceNanos >= TRIAL_WAITS * waitNanos) {
      countedSinceNanos = nowNanos;
      counted = 0;
    }
    if (++counted >= TRIAL_REQUESTS && credit <= 0 && nowNanos - trialNanos >= 0) {
      isTrying = true;
    }
    return isTrying || credit > 0 ? waitNanos : 0;
  }

  /**
   * Notes how long an entry took while many requests were waiting. In an overload independent
   * senders fall silent too, so a long pause would outlast it, or keep it going.
   */
  void crowded(long entryNanos, long nowNanos) {
    if (entryNanos > waitNanos && pause > PAUSE_MIN) {
      pause = PAUSE_MIN;
      trialNanos = nowNanos + Math.min(trialNanos - nowNanos, pause * waitNanos);
    }
  }

  /** Learns from a wait, given when its requests arrived, beginning with the one that began it. */
  void waited(long[] arrivalNanos, long endNanos) {
    long thirdNanos = (endNanos - arrivalNanos[0]) / 3;
    if (arrivalNanos.length > 1) {
      vainWaits = 0;
      credit = isTrying ? TRIAL_CREDIT : credit;
    } else if (endNanos - arrivalNanos[0] >= waitNanos) {
      credit += PER_EARLIER_VAIN_WAIT * vainWaits++; // a single one may be chance
    } else {
      return; // an urgent request has cut it short
    }
    isTrying = false;
    int least = credit - LOSS_MAX;
    for (int i = 1; i < arrivalNanos.length; i++) {
      credit += arrivalNanos[i] - arrivalNanos[0] < thirdNanos ? PER_EARLY_REQUEST : 0;
      credit += endNanos - arrivalNanos[i] < thirdNanos ? PER_LATE_REQUEST : 0;
    }
    credit = Math.max(credit, least);
    if (credit >= CREDIT_MAX) {
      credit = CREDIT_MAX;
      pause = PAUSE_MIN;
    } else if (credit <= 0) {
      trialNanos = endNanos + pause * waitNanos;
      pause = Math.min(PAUSE_MAX, pause * PAUSE_GROWTH);
    }
  }
}
