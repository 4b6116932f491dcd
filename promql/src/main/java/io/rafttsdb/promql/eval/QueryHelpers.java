package io.rafttsdb.promql.eval;

import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;

/**
 * Threads that compute some of the series of large queries, alongside each query's own thread. A
 * query never waits for a free helper: if all are busy, it continues alone. The node has half as
 * many as processors, to leave room for the apply threads. Thread-safe.
 */
public final class QueryHelpers {

  /** Every query runs on its own thread alone. */
  public static final QueryHelpers NONE = new QueryHelpers(0, Runnable::run);

  private final int count;
  private final Executor threads;
  private final Semaphore free;
  private final LongAdder started = new LongAdder();

  /** At most {@code count} run at a time; {@code threads} must always accept that many tasks. */
  public QueryHelpers(int count, Executor threads) {
    this.count = count;
    this.threads = threads;
    this.free = new Semaphore(count);
  }

  public int count() {
    return count;
  }

  public int busy() {
    return count - free.availablePermits();
  }

  /** How often a helper was given a task. */
  public long started() {
    return started.sum();
  }

  /** Runs the task once on each free helper, possibly on none. */
  public void start(Runnable task) {
    while (free.tryAcquire()) {
      started.increment();
      threads.execute(() -> {
        try {
          task.run();
        } finally {
          free.release();
        }
      });
    }
  }
}
