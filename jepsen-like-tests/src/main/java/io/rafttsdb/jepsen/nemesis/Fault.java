package io.rafttsdb.jepsen.nemesis;

import io.rafttsdb.jepsen.environment.Machine.Means;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * A kind of fault.
 *
 * @param name identifies the fault in a schedule
 * @param group its category, for scheduling and reports
 * @param nodesMin the smallest cluster in which it makes sense
 */
public record Fault(String name, Group group, Means means, int nodesMin, Injection injection) {

  public enum Group {
    PARTITION,
    LINK,
    CRASH,
    PAUSE,
    POWER,
    DISK,
    DAMAGE,
    CLOCK,
    LOAD,
    MEMBERS
  }

  /** Injects a fault. */
  @FunctionalInterface
  public interface Injection {
    /**
     * Returns once the fault is observed to be in effect. Throws if it is not, or if the nodes did
     * not react as required.
     */
    Remedy inject(Scene scene, RandomGenerator random) throws Exception;
  }

  /** Undoes a fault. */
  @FunctionalInterface
  public interface Remedy {
    void heal() throws Exception;
  }

  /** Switches a fault on or off. */
  @FunctionalInterface
  interface Toggle {
    void set(boolean isOn) throws Exception;
  }

  /**
   * Switches a fault on for {@code onMs} and off for {@code offMs}, in turn, until it is healed.
   */
  static Remedy pulse(long onMs, long offMs, Toggle toggle) {
    ExecutorService thread = Executors.newSingleThreadExecutor();
    CountDownLatch stopped = new CountDownLatch(1);
    Future<?> pulse =
        thread.submit(() -> {
          boolean isOn = true;
          do {
            toggle.set(isOn);
            isOn = !isOn;
          } while (!stopped.await(isOn ? offMs : onMs, TimeUnit.MILLISECONDS));
          return null;
        });
    return () -> {
      stopped.countDown();
      try (thread) {
        pulse.get();
      } finally {
        toggle.set(false);
      }
    };
  }
}
