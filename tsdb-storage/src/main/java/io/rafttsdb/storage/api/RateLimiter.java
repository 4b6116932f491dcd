package io.rafttsdb.storage.api;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * Limits the bytes per second of downloads or background I/O. Unused capacity accumulates for at
 * most {@link #SAVED_NANOS}. Thread-safe.
 */
public final class RateLimiter {
  private static final long SAVED_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final DoubleSupplier bytesPerSecond;
  private final LongSupplier nanoTime;
  private long nextNanos; // when the bytes so far are paid for

  /** The clock must be monotonic, like {@link System#nanoTime}. */
  public RateLimiter(long bytesPerSecond, LongSupplier nanoTime) {
    this(() -> bytesPerSecond, nanoTime);
  }

  /** With a rate that may change at any time. */
  public RateLimiter(DoubleSupplier bytesPerSecond, LongSupplier nanoTime) {
    this.bytesPerSecond = bytesPerSecond;
    this.nanoTime = nanoTime;
    this.nextNanos = nanoTime.getAsLong() - SAVED_NANOS;
  }

  @SuppressWarnings("ThreadPriorityCheck") // only latency depends on the yield
  public void await(long bytes) throws InterruptedException {
    if (Thread.currentThread().isVirtual()) {
      Thread.yield(); // it is never preempted, and requests wait for its carrier
    }
    long now = nanoTime.getAsLong();
    long untilNanos = now + reserve(bytes, now);
    for (long left = untilNanos - now; left > 0; left = untilNanos - nanoTime.getAsLong()) {
      LockSupport.parkNanos(this, left);
      if (Thread.interrupted()) {
        throw new InterruptedException("interrupted while waiting for the I/O rate limiter");
      }
    }
  }

  /** As {@link #await}, but an interrupt stays set, so that the read itself fails. */
  public void beforeRead(long bytes) {
    try {
      await(bytes);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Reserves bytes; returns the nanoseconds to wait before using them. */
  public synchronized long reserve(long bytes, long nowNanos) {
    long waitNanos = Math.max(nextNanos - nowNanos, -SAVED_NANOS);
    double nanosPerByte = 1e9 / bytesPerSecond.getAsDouble();
    nextNanos = nowNanos + waitNanos + (long) (bytes * nanosPerByte);
    return waitNanos;
  }
}
