package io.rafttsdb.jepsen.workload;

import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Moves all clients from one register to the next, so that each register has a short history that
 * can be checked alone. Also gives each write a unique timestamp.
 */
final class Registers {

  private static final int WRITES_PER_KEY = 200;

  private final InstantSource clock;
  private final AtomicLong writes = new AtomicLong();
  private final AtomicLong newestMs = new AtomicLong();

  Registers(InstantSource clock) {
    this.clock = clock;
  }

  Register current() {
    return new Register((int) (writes.get() / WRITES_PER_KEY));
  }

  /** The register of the next write. */
  Register next() {
    return new Register((int) (writes.getAndIncrement() / WRITES_PER_KEY));
  }

  /** A unique, strictly increasing timestamp. */
  long nextTimeMs() {
    return newestMs.updateAndGet(last -> Math.max(last + 1, clock.millis()));
  }
}
