package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.Consistency;
import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.Operation;
import io.rafttsdb.jepsen.history.Outcome;
import io.rafttsdb.jepsen.history.Recorder;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.random.RandomGenerator;

/** Writes and reads the current register on random nodes. */
final class RegisterClient implements Worker {

  private static final Duration DEADLINE = Duration.ofSeconds(5);

  /** A node, to write to and to read from. */
  record Node(WriteCall write, NodeReader read) {}

  private final String name;
  private final Registers registers;
  private final List<Node> nodes;
  private final Recorder recorder;
  private final RandomGenerator random;

  RegisterClient(
      String name,
      Registers registers,
      List<Node> nodes,
      Recorder recorder,
      RandomGenerator random) {
    this.name = name;
    this.registers = registers;
    this.nodes = nodes;
    this.recorder = recorder;
    this.random = random;
  }

  @Override
  public void step() throws InterruptedException {
    Node node = nodes.get(random.nextInt(nodes.size()));
    recorder.add(random.nextInt(3) == 0 ? write(node) : read(node));
  }

  private Operation write(Node node) throws InterruptedException {
    Register register = registers.next();
    long timeMs = registers.nextTimeMs();
    long startNs = recorder.nowNs();
    WriteCall.Written written = node.write().write(register.request(timeMs), DEADLINE);
    return new Operation(
        name,
        new Action.WriteRegister(register.key(), timeMs),
        written.outcome(),
        startNs,
        recorder.nowNs(),
        node.read().node(),
        written.note());
  }

  private Operation read(Node node) throws InterruptedException {
    Register register = registers.current();
    long startNs = recorder.nowNs();
    long foundMs = 0;
    Outcome outcome = Outcome.OK;
    String note = "";
    try {
      foundMs =
          register.newestMs(
              node.read().read(register.query(), Consistency.LINEARIZABLE, DEADLINE).series());
    } catch (IOException e) {
      outcome = Outcome.FAIL;
      note = e.toString();
    }
    return new Operation(
        name,
        new Action.ReadRegister(register.key(), foundMs),
        outcome,
        startNs,
        recorder.nowNs(),
        node.read().node(),
        note);
  }

  @Override
  public void close() {
    nodes.forEach(node -> node.read().close());
  }
}
