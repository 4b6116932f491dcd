package io.rafttsdb.jepsen.workload;

import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.History.Operation;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import io.rafttsdb.jepsen.history.Recorder;
import io.rafttsdb.jepsen.workload.WriteCall.Written;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.random.RandomGenerator;
import org.awaitility.Awaitility;

/**
 * One client of the history: it chooses nodes, and times and records its operations. For one
 * thread.
 */
record Client(
    String name,
    List<NodeClient> nodes,
    Recorder recorder,
    InstantSource clock,
    RandomGenerator random) {

  /** Performs a read and returns what it saw. */
  @FunctionalInterface
  interface Read {
    Action read() throws IOException, InterruptedException;
  }

  @FunctionalInterface
  interface Write {
    Written write() throws InterruptedException;
  }

  <T> T anyOf(List<T> choice) {
    return choice.get(random.nextInt(choice.size()));
  }

  NodeClient anyNode() {
    return anyOf(nodes);
  }

  /** Performs and records a read. An unanswered read has no effect, so it counts as failed. */
  void read(NodeClient node, Action unanswered, Read read) throws InterruptedException {
    long startNs = recorder.nowNs();
    try {
      add(node, read.read(), Outcome.OK, startNs, "");
    } catch (IOException e) {
      add(node, unanswered, Outcome.FAIL, startNs, e.toString());
    }
  }

  /** Repeats a read until it is answered, and records it. */
  void demandRead(NodeClient node, Duration atMost, Read read) {
    long startNs = recorder.nowNs();
    Action seen =
        Awaitility.await(node.name() + " answers the " + name)
            .atMost(atMost)
            .pollDelay(Duration.ZERO)
            .pollInterval(Duration.ofSeconds(1))
            .ignoreExceptionsInstanceOf(IOException.class)
            .until(read::read, _ -> true);
    add(node, seen, Outcome.OK, startNs, "");
  }

  /** Performs and records a write. */
  Written write(WriteCall node, Action action, Write write) throws InterruptedException {
    long startNs = recorder.nowNs();
    Written written = write.write();
    add(node, action, written.outcome(), startNs, written.note());
    return written;
  }

  /** Records what a node, or the model, shows at this moment. */
  void observe(String node, Action action) {
    long nowNs = recorder.nowNs();
    recorder.add(new Operation(name, action, Outcome.OK, nowNs, nowNs, node, ""));
  }

  private void add(WriteCall node, Action action, Outcome outcome, long startNs, String note) {
    recorder.add(
        new Operation(name, action, outcome, startNs, recorder.nowNs(), node.name(), note));
  }
}
