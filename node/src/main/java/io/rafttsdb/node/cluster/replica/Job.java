package io.rafttsdb.node.cluster.replica;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** Long work that fills temporary directories, on a thread of its own. */
final class Job<T> {
  final List<Integer> shards;
  private final FutureTask<T> task;
  private final Thread thread;

  /** Starts the work. */
  Job(List<Integer> shards, Thread.Builder threads, Callable<T> work, Runnable whenDone) {
    this.shards = List.copyOf(shards);
    FutureTask<T> begun = new FutureTask<>(work);
    this.task = begun;
    this.thread =
        threads.start(() -> {
          begun.run();
          whenDone.run();
        });
  }

  boolean isDone() {
    return task.isDone();
  }

  T result() throws IOException, InterruptedException {
    try {
      return task.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    }
  }

  /** Returns when the work touches its files no more. */
  void cancel() throws InterruptedException {
    thread.interrupt();
    thread.join();
  }
}
