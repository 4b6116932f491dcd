package io.rafttsdb.raft.schedule;

import io.rafttsdb.raft.fault.ReplicaFaultListener;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A thread that repeats one task, with a pause between, until it is closed. */
public final class PeriodicTask implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  private final Pace pace;
  private final Round round;
  private final Thread thread;
  private final Semaphore woken = new Semaphore(0);
  private volatile boolean ending;
  private volatile boolean isResting;

  @FunctionalInterface
  public interface Round {
    /** Runs one round; returns true to skip the pause. */
    boolean run() throws InterruptedException;
  }

  /** The thread runs only after {@link #start}. A skipped pause counts as an event. */
  public PeriodicTask(String name, Pace pace, Round round, ReplicaFaultListener fatal) {
    this.pace = pace;
    this.round = round;
    this.thread =
        Thread.ofPlatform()
            .name(name)
            .daemon()
            .uncaughtExceptionHandler(
                (failed, error) -> fatal.fatal("the thread " + name + " failed", error))
            .unstarted(this::run);
  }

  public void start() {
    thread.start();
  }

  /** Ends the current pause, or skips the next one if a round is running. */
  public void wake() {
    pace.noteEvent();
    woken.release();
  }

  /** Returns to the short pause. Unlike {@link #wake}, frequent calls add no rounds. */
  public void endRest() {
    pace.noteEvent();
    if (isResting) {
      woken.release();
    }
  }

  public boolean isAtRest() {
    return pace.isAtRest();
  }

  private void run() {
    try {
      while (!ending) {
        if (round.run()) {
          pace.noteEvent();
        } else {
          pause();
        }
      }
    } catch (InterruptedException e) {
      LOG.debug("thread {} is stopping", thread.getName(), e);
    }
  }

  private void pause() throws InterruptedException {
    isResting = isAtRest();
    // Asked again, since an event just before the flag was set has sent no signal.
    Duration next = isResting && isAtRest() ? pace.restPause.get() : pace.pause;
    boolean _ = woken.tryAcquire(next.toNanos(), TimeUnit.NANOSECONDS);
    isResting = false;
    int _ = woken.drainPermits();
  }

  /** Interrupts the current round and ends the thread. */
  @Override
  public void close() {
    thread.interrupt();
    end();
  }

  /** Ends the thread without interrupting the current round, which may be writing files. */
  public void end() {
    ending = true;
    wake();
    awaitEnd(thread);
  }

  /** Waits a bounded time for a thread that was told to end. */
  public static void awaitEnd(Thread thread) {
    try {
      if (!thread.join(STOP_TIMEOUT)) {
        LOG.warn("thread {} did not stop within {} s", thread.getName(), STOP_TIMEOUT.toSeconds());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
