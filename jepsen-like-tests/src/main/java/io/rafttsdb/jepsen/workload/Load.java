package io.rafttsdb.jepsen.workload;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Runs clients until they are stopped. */
public final class Load implements AutoCloseable {

  private final CountDownLatch stopped = new CountDownLatch(1);
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final List<Future<?>> clients = new ArrayList<>();

  /** Starts a client that pauses after each operation. */
  public void start(Worker worker, Duration pause) {
    clients.add(
        threads.submit(() -> {
          try (worker) {
            do {
              worker.step();
            } while (!stopped.await(pause.toMillis(), TimeUnit.MILLISECONDS));
          }
          return null;
        }));
  }

  /** Lets every client finish its current operation. Throws if a client has failed. */
  public void stop() throws InterruptedException {
    stopped.countDown();
    for (Future<?> client : clients) {
      try {
        client.get();
      } catch (ExecutionException e) {
        throw new IllegalStateException("a client failed", e.getCause());
      }
    }
  }

  @Override
  public void close() {
    stopped.countDown();
    threads.shutdownNow();
  }
}
