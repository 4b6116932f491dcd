package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.Matcher;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.jepsen.history.Action;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;

/** Writes and reads the current register on random nodes. */
final class RegisterClient implements Worker {

  private static final Duration DEADLINE = Duration.ofSeconds(5);

  /** A node, to write to and to read from. */
  record Node(WriteCall write, NodeReader read) {}

  private final Registers registers;
  private final List<Node> nodes;
  private final ClientRecorder recorder;
  private final RandomGenerator random;

  RegisterClient(
      Registers registers, List<Node> nodes, ClientRecorder recorder, RandomGenerator random) {
    this.registers = registers;
    this.nodes = nodes;
    this.recorder = recorder;
    this.random = random;
  }

  @Override
  public void step() throws InterruptedException {
    Node node = nodes.get(random.nextInt(nodes.size()));
    if (random.nextInt(3) == 0) {
      write(node);
    } else {
      read(node);
    }
  }

  private void write(Node node) throws InterruptedException {
    Register register = registers.next();
    long timeMs = registers.nextTimeMs();
    long startNs = recorder.nowNs();
    WriteCall.Written written = node.write().write(register.request(timeMs), DEADLINE);
    recorder.write(
        node.read().node(), new Action.WriteRegister(register.key(), timeMs), startNs, written);
  }

  private void read(Node node) throws InterruptedException {
    Register register = registers.current();
    recorder.read(
        node.read().node(),
        new Action.ReadRegister(register.key(), 0),
        () -> {
          long foundMs =
              register.newestMs(
                  node.read().read(register.query(), Consistency.LINEARIZABLE, DEADLINE).series());
          return new Action.ReadRegister(register.key(), foundMs);
        });
  }

  @Override
  public void close() {
    nodes.forEach(node -> node.read().close());
  }

  /** A series that several clients write to and read the newest sample of. */
  record Register(int key) {

    private static final String METRIC = "jepsen_register";

    RemoteWriteRequest request(long timeMs) {
      Map<String, String> labels =
          Map.of(TimeSeries.METRIC_NAME, METRIC, "key", Integer.toString(key));
      return RemoteWriteRequest.of(List.of(TimeSeries.of(labels, timeMs, valueAt(timeMs))));
    }

    ReadQuery query() {
      return new ReadQuery(
          0,
          Long.MAX_VALUE / 2,
          List.of(
              Matcher.equal(TimeSeries.METRIC_NAME, METRIC),
              Matcher.equal("key", Integer.toString(key))));
    }

    /** The timestamp of the newest sample, or 0 if there is none. */
    long newestMs(List<TimeSeries> found) {
      if (found.isEmpty() || found.getFirst().samples().isEmpty()) {
        return 0;
      }
      Sample newest = found.getFirst().samples().getLast();
      if (newest.value() != valueAt(newest.timestampMs())) {
        throw new IllegalStateException("register " + key + " has a value nobody wrote: " + newest);
      }
      return newest.timestampMs();
    }

    private double valueAt(long timeMs) {
      return timeMs * 31.0 + key;
    }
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
}
