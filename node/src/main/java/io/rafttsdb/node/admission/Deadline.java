package io.rafttsdb.node.admission;

import java.time.Duration;

/**
 * The time by which a request or a wait must be done. Interrupting a request's thread cancels it.
 */
public final class Deadline {

  private final long beginNanos = System.nanoTime();
  private final long timeoutNanos;

  private Deadline(Duration timeout) {
    this.timeoutNanos = timeout.toNanos();
  }

  public static Deadline after(Duration timeout) {
    return new Deadline(timeout);
  }

  public Duration timeout() {
    return Duration.ofNanos(timeoutNanos);
  }

  public long elapsedNanos() {
    return System.nanoTime() - beginNanos;
  }

  public boolean isOver() {
    return elapsedNanos() >= timeoutNanos;
  }

  /** As a System.nanoTime, which the path of a write passes on instead of an object. */
  public long endNanos() {
    return beginNanos + timeoutNanos;
  }

  /** Zero once the deadline has passed. */
  public Duration left() {
    return Duration.ofNanos(Math.max(0, timeoutNanos - elapsedNanos()));
  }

  /** The time left, but no more than {@code max}. */
  public Duration leftUpTo(Duration max) {
    Duration left = left();
    return left.compareTo(max) < 0 ? left : max;
  }

  /** Throws {@link RequestCanceled} or {@link RequestTimedOut}. The interrupt flag stays set. */
  public void check() {
    if (Thread.currentThread().isInterrupted()) {
      throw new RequestCanceled();
    }
    if (isOver()) {
      throw new RequestTimedOut(timeout());
    }
  }
}
