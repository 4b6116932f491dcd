package io.rafttsdb.node.query;

import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Permits for long work, such as queries: so many run at once, others wait for one, but not for
 * long. Each runs on a platform thread, the caller's if that is one. Virtual ones are not
 * time-shared by the JDK: as many long reads on them as there are cores would keep all other
 * requests waiting, writes and health checks too. The price is two changes of threads.
 */
public final class Permits {

  /** How long is waited for one at most. */
  public static final Duration WAIT_MAX = Duration.ofSeconds(10);

  private static final long THREAD_IDLE_MAX_SECONDS = 60;

  private final String what;
  private final int count;
  private final Semaphore free;
  private final LongAdder refused = new LongAdder();
  private final ThreadPoolExecutor threads;

  /** Named by what takes them, such as {@code queries}. */
  public Permits(String what, int count) {
    this.what = what;
    this.count = count;
    this.free = new Semaphore(count, true);
    this.threads = threads(what, count);
  }

  /** Platform threads that end when they have had nothing to do for a while. */
  static ThreadPoolExecutor threads(String name, int count) {
    ThreadPoolExecutor threads =
        new ThreadPoolExecutor(
            count,
            count,
            THREAD_IDLE_MAX_SECONDS,
            TimeUnit.SECONDS,
            // For work that comes while the thread that had the last one still puts it away.
            new ArrayBlockingQueue<>(count),
            Thread.ofPlatform().daemon().name(name + "-", 0).factory());
    threads.allowCoreThreadTimeOut(true);
    return threads;
  }

  @FunctionalInterface
  public interface Work<T> {
    T run() throws ApiError, InterruptedException;
  }

  int running() {
    return count - free.availablePermits();
  }

  int waiting() {
    return free.getQueueLength();
  }

  /** How many got none in time. */
  long refused() {
    return refused.sum();
  }

  Permit acquire(Duration left) throws ApiError, InterruptedException {
    long waitNanos = Math.min(left.toNanos(), WAIT_MAX.toNanos());
    if (!free.tryAcquire(waitNanos, TimeUnit.NANOSECONDS)) {
      refused.increment();
      throw ApiError.unavailable(
          count + " " + what + " run already, and none of them ended in time; try again later");
    }
    return new Permit();
  }

  public <T> T call(Duration left, Work<T> work) throws ApiError, InterruptedException {
    try (Permit permit = acquire(left)) {
      return permit.call(work);
    }
  }

  /** Free for others when it is closed. */
  final class Permit implements AutoCloseable {
    private boolean over;

    private Permit() {}

    /**
     * Has work done while the calling thread waits. Who interrupts that one interrupts the work,
     * the end of which is waited for all the same: then nobody uses any more what it has used.
     */
    <T> T call(Work<T> work) throws ApiError, InterruptedException {
      if (!Thread.currentThread().isVirtual()) {
        return work.run();
      }
      Call<T> call = new Call<>(work::run);
      threads.execute(call);
      boolean isInterrupted = false;
      try {
        while (true) {
          try {
            return call.get();
          } catch (InterruptedException e) {
            isInterrupted = true;
            call.interrupt();
          }
        }
      } catch (ExecutionException e) {
        switch (e.getCause()) {
          case ApiError refused -> throw refused;
          case InterruptedException interrupted -> throw interrupted;
          case RuntimeException failure -> throw failure;
          case Error failure -> throw failure;
          case null, default -> throw new IllegalStateException("work failed in an unknown way", e);
        }
      } finally {
        if (isInterrupted) {
          Thread.currentThread().interrupt();
        }
      }
    }

    /** On one thread at a time; a second call does nothing. */
    @Override
    public void close() {
      if (!over) {
        over = true;
        free.release();
      }
    }
  }

  /** Work that can be interrupted as long as it runs, and its thread never after that. */
  private static final class Call<T> extends FutureTask<T> {
    // Guarded by this.
    private @Nullable Thread runner;
    private boolean isInterrupted;

    Call(Callable<T> work) {
      super(work);
    }

    @Override
    public void run() {
      begin();
      try {
        super.run();
      } finally {
        end();
      }
    }

    private synchronized void begin() {
      runner = Thread.currentThread();
      if (isInterrupted) {
        runner.interrupt();
      }
    }

    private synchronized void end() {
      runner = null;
      boolean _ = Thread.interrupted();
    }

    synchronized void interrupt() {
      isInterrupted = true;
      if (runner != null) {
        runner.interrupt();
      }
    }
  }
}
