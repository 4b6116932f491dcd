package io.rafttsdb.jepsen.nemesis;

import io.rafttsdb.jepsen.environment.Means;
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
}
