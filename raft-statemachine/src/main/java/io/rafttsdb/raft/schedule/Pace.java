package io.rafttsdb.raft.schedule;

import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Chooses between the short pause of a loop and its longer pause <em>at rest</em>. An event is
 * often followed by changes that send no signal, such as a finished write or another node's answer.
 * So a loop keeps its short pause for {@link #ACTIVE_TIME} after each event, and rests only then.
 * Thread-safe.
 */
public final class Pace {

  static final Duration ACTIVE_TIME = Duration.ofSeconds(10);

  /** The pause at rest, which bounds the delay of work that no event announces. */
  public static final Duration REST_PAUSE = Duration.ofSeconds(5);

  /** One round of a paced loop. */
  @FunctionalInterface
  public interface Step {
    /** Returns true to skip the pause, which counts as an event. */
    boolean run() throws InterruptedException;
  }

  final Wakeup wakeup = new Wakeup();
  private final LongSupplier nanoTime;
  private volatile long eventNanos;
  private volatile boolean isResting;

  public Pace(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.eventNanos = nanoTime.getAsLong();
  }

  /** Ends the current pause, or skips the next one if a round is running. */
  public void wake() {
    noteEvent();
    wakeup.wake();
  }

  /** Returns to the short pause. Unlike {@link #wake}, frequent calls add no rounds. */
  public void endRest() {
    noteEvent();
    if (isResting) {
      wakeup.wake();
    }
  }

  public boolean isAtRest() {
    return nanoTime.getAsLong() - eventNanos >= ACTIVE_TIME.toNanos();
  }

  void noteEvent() {
    eventNanos = nanoTime.getAsLong();
  }

  /** Runs a step on the loop's thread, and returns the pause after it. */
  Duration run(Step step, Duration pause, Supplier<Duration> restPause)
      throws InterruptedException {
    isResting = false;
    if (step.run()) {
      noteEvent();
      return Duration.ZERO;
    }
    isResting = isAtRest();
    // Checked again, since an event just before the flag was set has sent no signal.
    return isResting && isAtRest() ? restPause.get() : pause;
  }
}
