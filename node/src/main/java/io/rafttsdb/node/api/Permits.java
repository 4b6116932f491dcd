package io.rafttsdb.node.api;

import io.rafttsdb.node.admission.PerTenant;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many long tasks, such as queries, run at once; the others wait for a bounded time.
 * Each task runs on a platform thread, the caller's if that is one. The JDK does not preempt
 * virtual threads, so one long read per core would starve all other requests, including writes and
 * health checks. The cost is two thread switches.
 */
public final class Permits {

  /** Longest wait for a permit. */
  public static final Duration WAIT_MAX = Duration.ofSeconds(10);

  private static final long THREAD_IDLE_MAX_SECONDS = 60;

  private final String what;
  private final int count;
  private final String advice;
  private final Semaphore free;
  private final int countOfTenant;
  private final PerTenant<Semaphore> tenants;
  private final AtomicInteger waitingTenants = new AtomicInteger();
  private final LongAdder refused = new LongAdder();
  private final ThreadPoolExecutor threads;

  /** {@code what} names the tasks in errors and thread names, such as {@code queries}. */
  public Permits(String what, int count) {
    this(what, count, "");
  }

  /** {@code flag} sets the count, and is named in errors; empty if the count is fixed. */
  public Permits(String what, int count, String flag) {
    this.what = what;
    this.advice = flag.isEmpty() ? "" : ", or raise " + flag;
    this.count = count;
    this.free = new Semaphore(count, true);
    int share = Math.max(1, count / PerTenant.SHARE);
    this.countOfTenant = share;
    this.tenants = new PerTenant<>(() -> new Semaphore(share, true));
    this.threads = threads(what, count);
  }

  /** A pool of platform threads that end when idle. */
  public static ThreadPoolExecutor threads(String name, int count) {
    ThreadPoolExecutor threads =
        new ThreadPoolExecutor(
            count,
            count,
            THREAD_IDLE_MAX_SECONDS,
            TimeUnit.SECONDS,
            // Holds a task that arrives before the previous task's thread is back in the pool.
            new ArrayBlockingQueue<>(count),
            Thread.ofPlatform().daemon().name(name + "-", 0).factory());
    threads.allowCoreThreadTimeOut(true);
    return threads;
  }

  @FunctionalInterface
  public interface Work<T> {
    T run() throws ApiError, InterruptedException;
  }

  public int running() {
    return count - free.availablePermits();
  }

  public int waiting() {
    return free.getQueueLength() + waitingTenants.get();
  }

  /** Number of callers that timed out waiting for a permit. */
  public long refused() {
    return refused.sum();
  }

  /** {@code tenant} is empty for the requests of others. */
  public Permit acquire(String tenant, Duration left) throws ApiError, InterruptedException {
    return acquire(
        tenant,
        Math.min(left.toNanos(), WAIT_MAX.toNanos()),
        ", and the request timed out in the queue; try again later" + advice);
  }

  private Permit acquire(String tenant, long waitNanos, String outcome)
      throws ApiError, InterruptedException {
    long endNanos = System.nanoTime() + waitNanos;
    Runnable releaseOfTenant =
        tenant.isEmpty() ? () -> {} : acquireOfTenant(tenant, waitNanos, outcome);
    try {
      if (!free.tryAcquire(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS)) {
        throw refusal(count + " " + what, outcome);
      }
      return new Permit(releaseOfTenant);
    } catch (ApiError | InterruptedException e) {
      releaseOfTenant.run();
      throw e;
    }
  }

  /**
   * A tenant waits in its own queue first, so that it holds up nobody else. Returns what gives the
   * place back.
   */
  private Runnable acquireOfTenant(String tenant, long waitNanos, String outcome)
      throws ApiError, InterruptedException {
    PerTenant<Semaphore>.Lease own = tenants.lease(tenant);
    waitingTenants.incrementAndGet();
    try {
      if (!own.limiter().tryAcquire(waitNanos, TimeUnit.NANOSECONDS)) {
        throw refusal(countOfTenant + " " + what + " of tenant " + tenant, outcome);
      }
      return () -> {
        own.limiter().release();
        own.close();
      };
    } catch (ApiError | InterruptedException e) {
      own.close();
      throw e;
    } finally {
      waitingTenants.decrementAndGet();
    }
  }

  private ApiError refusal(String which, String outcome) {
    refused.increment();
    return ApiError.unavailable(which + " are already running" + outcome);
  }

  public <T> T call(Duration left, Work<T> work) throws ApiError, InterruptedException {
    return call("", left, work);
  }

  public <T> T call(String tenant, Duration left, Work<T> work)
      throws ApiError, InterruptedException {
    try (Permit permit = acquire(tenant, left)) {
      return permit.call(work);
    }
  }

  /** Refuses the work unless a permit is free. */
  public void runNow(String tenant, Runnable work) throws ApiError, InterruptedException {
    try (Permit permit = acquire(tenant, 0, "")) {
      boolean _ =
          permit.call(() -> {
            work.run();
            return true;
          });
    }
  }

  /** Released by closing it. */
  public final class Permit implements AutoCloseable {
    private final Runnable releaseOfTenant;
    private boolean over;

    private Permit(Runnable releaseOfTenant) {
      this.releaseOfTenant = releaseOfTenant;
    }

    /**
     * Runs work while the caller waits. Interrupting the caller interrupts the work, but the caller
     * still waits for it to end, so that its resources are no longer in use afterwards.
     */
    public <T> T call(Work<T> work) throws ApiError, InterruptedException {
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
          case null, default -> throw new IllegalStateException("work failed unexpectedly", e);
        }
      } finally {
        if (isInterrupted) {
          Thread.currentThread().interrupt();
        }
      }
    }

    /** Idempotent, but not thread-safe. */
    @Override
    public void close() {
      if (!over) {
        over = true;
        free.release();
        releaseOfTenant.run();
      }
    }
  }

  /** A task whose thread can be interrupted while it runs, and never afterwards. */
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
