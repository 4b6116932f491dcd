package io.rafttsdb.raft.schedule;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread for repeated work that knows when it is due next. A round that fails is logged, counted
 * and tried again, unless it {@linkplain LoopFailures#vital ends the node}.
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
  private final CountDownLatch closed = new CountDownLatch(1);

  // Set before the thread starts.
  private LoopFailures failures = new LoopFailures();
  private Duration firstPause = Duration.ZERO;

  public Rounds(String name, Round round) {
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

  private void run(Round round) {
    try {
      Duration pause = firstPause;
      while (!closed.await(pause.toNanos(), TimeUnit.NANOSECONDS)) {
        pause = attempt(round);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Duration attempt(Round round) throws InterruptedException {
    try {
      return round.run();
    } catch (RuntimeException | Error e) {
      if (!isClosed()) {
        failures.of(thread.getName()).increment();
        if (failures.endNodeIfFatal(thread.getName(), e)) {
          closed.countDown();
        } else {
          log.error("internal error in the background loop {}; retrying", thread.getName(), e);
        }
      }
      return RETRY_PAUSE;
    }
  }

  public boolean isClosed() {
    return closed.getCount() == 0;
  }

  /** Interrupts a running round, without waiting for its end. */
  @Override
  public void close() {
    closed.countDown();
    thread.interrupt();
  }

  /** The same, but waits for it, and warns if it takes longer. */
  public void closeWithin(Duration limit) {
    close();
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
