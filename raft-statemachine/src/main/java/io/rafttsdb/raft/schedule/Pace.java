package io.rafttsdb.raft.schedule;

import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Tells a periodic task whether it may rest. An event is often followed by changes that send no
 * signal, such as a finished write or another node's answer, so a task keeps its short pause for a
 * while after each. Thread-safe.
 */
public final class Pace {
  static final Duration ACTIVE_TIME = Duration.ofSeconds(10);

  /** The pause at rest, which bounds the delay of work that no event announces. */
  public static final Duration REST_PAUSE = Duration.ofSeconds(5);

  final Duration pause;
  final Supplier<Duration> restPause;
  private final LongSupplier nanoTime;
  private volatile long eventNanos;

  /** The start counts as an event. */
  public Pace(Duration pause, Supplier<Duration> restPause, LongSupplier nanoTime) {
    this.pause = pause;
    this.restPause = restPause;
    this.nanoTime = nanoTime;
    this.eventNanos = nanoTime.getAsLong();
  }

  void noteEvent() {
    eventNanos = nanoTime.getAsLong();
  }

  boolean isAtRest() {
    return nanoTime.getAsLong() - eventNanos >= ACTIVE_TIME.toNanos();
  }
}
