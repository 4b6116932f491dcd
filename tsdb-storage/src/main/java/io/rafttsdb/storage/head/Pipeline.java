package io.rafttsdb.storage.head;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Spreads the loading of a Head over the processors. The first half of each job runs beside other
 * jobs; the second halves run one at a time, in order. So the result, and the failure that is
 * thrown, are those of a single thread. For one submitting thread.
 */
final class Pipeline implements AutoCloseable {

  /** More would only wait for the second halves. */
  private static final int THREADS_MAX = 8;

  private final int threadCount = Math.min(Runtime.getRuntime().availableProcessors(), THREADS_MAX);

  /** Null if the submitting thread does all the work. */
  private final @Nullable ExecutorService threads;

  private final Deque<Future<?>> running = new ArrayDeque<>();

  interface Job {
    /** Does the first half, and returns the second. */
    Rest begin() throws IOException;
  }

  interface Rest {
    void finish() throws IOException;
  }

  /** Starts no thread unless the work {@code isLarge}. */
  Pipeline(boolean isLarge) {
    threads =
        isLarge && threadCount > 1
            ? new ThreadPoolExecutor(
                threadCount,
                threadCount,
                0,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(threadCount + 2), // all that submit lets in
                Thread.ofPlatform().name("head-loader-", 0).daemon().factory())
            : null;
  }

  /** Waits while every thread has a job and another one waits. */
  void submit(Job job) throws IOException {
    if (threads == null) {
      job.begin().finish();
      return;
    }
    Future<?> before = running.peekLast();
    running.addLast(
        threads.submit(() -> {
          Rest rest = job.begin();
          if (before != null) {
            before.get(); // it was started earlier, so it has a thread
          }
          rest.finish();
          return null;
        }));
    awaitAllBut(threadCount + 1);
  }

  /** Afterwards, the submitting thread sees what the jobs have done. */
  void awaitAll() throws IOException {
    awaitAllBut(0);
  }

  private void awaitAllBut(int count) throws IOException {
    try {
      while (running.size() > count) {
        running.removeFirst().get();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while loading the Head");
    } catch (ExecutionException e) {
      switch (e.getCause()) {
        case IOException failure -> throw failure;
        case RuntimeException failure -> throw failure;
        case Error failure -> throw failure;
        case null, default -> throw new IllegalStateException("loading the Head failed", e);
      }
    }
  }

  /** Returns once no job runs. */
  @Override
  public void close() {
    if (threads != null) {
      threads.close();
    }
  }
}
