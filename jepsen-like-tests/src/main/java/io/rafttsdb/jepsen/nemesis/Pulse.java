package io.rafttsdb.jepsen.nemesis;

import io.rafttsdb.jepsen.nemesis.Fault.Remedy;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** A fault that comes and goes until it is healed. */
final class Pulse {

  /** Switches a fault on or off. */
  @FunctionalInterface
  interface Change {
    void set(boolean isOn) throws Exception;
  }

  private Pulse() {}

  /**
   * Switches a fault on for {@code onMs} and off for {@code offMs}, in turn, until it is healed.
   */
  static Remedy start(long onMs, long offMs, Change change) {
    ExecutorService thread = Executors.newSingleThreadExecutor();
    CountDownLatch stopped = new CountDownLatch(1);
    Future<?> pulse =
        thread.submit(() -> {
          boolean isOn = true;
          do {
            change.set(isOn);
            isOn = !isOn;
          } while (!stopped.await(isOn ? offMs : onMs, TimeUnit.MILLISECONDS));
          return null;
        });
    return () -> {
      stopped.countDown();
      try (thread) {
        pulse.get();
      } finally {
        change.set(false);
      }
    };
  }
}
