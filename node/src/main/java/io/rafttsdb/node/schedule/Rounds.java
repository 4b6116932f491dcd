package io.rafttsdb.node.schedule;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** A thread for repeated work that knows when it is due next, and so need not poll. */
public final class Rounds implements AutoCloseable {

  private final Thread thread;
  private final CountDownLatch closed = new CountDownLatch(1);

  /** {@code round} returns the pause before the next round. An exception ends the thread. */
  public Rounds(String name, Supplier<Duration> round) {
    this.thread = Thread.ofPlatform().name(name).daemon().unstarted(() -> run(round));
  }

  /** Starts with an immediate first round. Call only once. */
  public void start() {
    thread.start();
  }

  private void run(Supplier<Duration> round) {
    try {
      Duration pause = Duration.ZERO;
      while (!closed.await(pause.toNanos(), TimeUnit.NANOSECONDS)) {
        pause = round.get();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Interrupts a running round, without waiting for its end. */
  @Override
  public void close() {
    closed.countDown();
    thread.interrupt();
  }
}
