package io.rafttsdb.raft.schedule;

import io.rafttsdb.raft.fault.FatalHandler;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread for repeated work that knows when it is due next. A round that fails is logged, counted
 * and tried again, unless it {@linkplain LoopFailures#vital ends the node}, or the loop was started
 * {@linkplain #startWithoutRetries without retries}.
 */
public final class Rounds implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(Rounds.class);

  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

  @FunctionalInterface
  public interface Round {
    /** Returns the pause before the next one. */
    Duration run() throws InterruptedException;
  }

  private final Thread thread;
  private final Wakeup wakeup;
  private volatile boolean isClosed;

  // Set before the thread starts.
  private @Nullable LoopFailures failures; // null without retries
  private Duration firstPause = Duration.ZERO;

  public Rounds(String name, Round round) {
    this(name, new Wakeup(), round);
  }

  /** A loop whose pauses others can end. No other loop may wait for the same {@code wakeup}. */
  public Rounds(String name, Wakeup wakeup, Round round) {
    this.wakeup = wakeup;
    this.thread = Thread.ofPlatform().name(name).daemon().unstarted(() -> run(round));
  }

  /** Starts with an immediate first round. Call only once. */
  public void start(LoopFailures counts) {
    startAfter(Duration.ZERO, counts);
  }

  public void startAfter(Duration pause, LoopFailures counts) {
    failures = counts;
    var _ = counts.of(thread.getName()); // so that its metric starts at 0
    firstPause = pause;
    thread.start();
  }

  /** Starts a loop that ends at its first failure, and reports it even while it is being closed. */
  public void startWithoutRetries(FatalHandler fatal) {
    thread.setUncaughtExceptionHandler(
        (_, error) -> fatal.fatal("the thread " + thread.getName() + " failed", error));
    thread.start();
  }

  private void run(Round round) {
    LoopFailures counts = failures;
    try {
      wakeup.await(firstPause);
      while (!isClosed) {
        wakeup.await(counts == null ? round.run() : attempt(round, counts));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Duration attempt(Round round, LoopFailures counts) throws InterruptedException {
    try {
      return round.run();
    } catch (RuntimeException | Error e) {
      if (!isClosed()) {
        counts.of(thread.getName()).increment();
        if (counts.endNodeIfFatal(thread.getName(), e)) {
          markClosed();
        } else {
          log.error("internal error in the background loop {}; retrying", thread.getName(), e);
        }
      }
      return RETRY_PAUSE;
    }
  }

  public boolean isClosed() {
    return isClosed;
  }

  private void markClosed() {
    isClosed = true;
    wakeup.wake();
  }

  /** Interrupts a running round, without waiting for its end. */
  @Override
  public void close() {
    markClosed();
    thread.interrupt();
  }

  /** Interrupts a running round and waits for its end. Logs a warning if that takes longer. */
  public void closeWithin(Duration limit) {
    close();
    awaitEnd(limit);
  }

  /** As {@link #closeWithin}, but does not interrupt the round, which may be writing files. */
  public void finishWithin(Duration limit) {
    markClosed();
    awaitEnd(limit);
  }

  private void awaitEnd(Duration limit) {
    try {
      if (thread.isAlive() && !thread.join(limit)) {
        log.warn(
            "the background loop {} has not stopped within {} s; shutting down anyway",
            thread.getName(),
            limit.toSeconds());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
