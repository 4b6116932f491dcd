package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.jepsen.history.Action;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Writes and reads the current register on random nodes. A register is a series that several
 * clients write to and read the newest sample of.
 */
record RegisterClient(Client client, Registers registers) implements Worker {

  static final Metric METRIC = new Metric("jepsen_register");
  private static final Duration DEADLINE = Duration.ofSeconds(5);

  @Override
  public void step() throws InterruptedException {
    NodeClient node = client.anyNode();
    if (client.random().nextInt(3) == 0) {
      write(node, registers.next(), registers.nextTimeMs());
    } else {
      int key = registers.current();
      client.read(node, new Action.ReadRegister(key, 0), () -> read(node, key));
    }
  }

  private void write(NodeClient node, int key, long timeMs) throws InterruptedException {
    RemoteWriteRequest request =
        METRIC.request(key, List.of(Sample.of(timeMs, valueAt(key, timeMs))));
    client.write(node, new Action.WriteRegister(key, timeMs), () -> node.write(request, DEADLINE));
  }

  private static Action read(NodeClient node, int key) throws IOException, InterruptedException {
    List<Sample> found = METRIC.read(node, key, DEADLINE);
    if (found.isEmpty()) {
      return new Action.ReadRegister(key, 0);
    }
    Sample newest = found.getLast();
    if (newest.value() != valueAt(key, newest.timestampMs())) {
      throw new IllegalStateException("register " + key + " has a value nobody wrote: " + newest);
    }
    return new Action.ReadRegister(key, newest.timestampMs());
  }

  private static double valueAt(int key, long timeMs) {
    return timeMs * 31.0 + key;
  }

  /**
   * Moves all clients from one register to the next, so that each register has a short history that
   * can be checked alone. Also gives each write a unique timestamp.
   */
  static final class Registers {

    private static final int WRITES_PER_KEY = 200;

    private final InstantSource clock;
    private final AtomicLong writes = new AtomicLong();
    private final AtomicLong newestMs = new AtomicLong();

    Registers(InstantSource clock) {
      this.clock = clock;
    }

    int current() {
      return (int) (writes.get() / WRITES_PER_KEY);
    }

    /** The key of the next write. */
    int next() {
      return (int) (writes.getAndIncrement() / WRITES_PER_KEY);
    }

    /** A unique, strictly increasing timestamp. */
    long nextTimeMs() {
      return newestMs.updateAndGet(last -> Math.max(last + 1, clock.millis()));
    }
  }
}
