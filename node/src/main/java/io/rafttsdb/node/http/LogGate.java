package io.rafttsdb.node.http;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Lets one log line through in each period, for events that a client can repeat at will.
 * Thread-safe.
 */
public final class LogGate {
  private final long periodNanos;
  private final AtomicLong nextNanos = new AtomicLong(System.nanoTime());

  public LogGate(Duration period) {
    this.periodNanos = period.toNanos();
  }

  public boolean pass() {
    long now = System.nanoTime();
    long next = nextNanos.get();
    return now - next >= 0 && nextNanos.compareAndSet(next, now + periodNanos);
  }
}
