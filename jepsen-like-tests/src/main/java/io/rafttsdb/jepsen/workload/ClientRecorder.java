package io.rafttsdb.jepsen.workload;

import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.History.Operation;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import io.rafttsdb.jepsen.history.Recorder;
import java.io.IOException;

/** Times the operations of one client and records them. */
record ClientRecorder(String client, Recorder recorder) {

  /** Performs a read and returns what it saw. */
  @FunctionalInterface
  interface Read {
    Action read() throws IOException, InterruptedException;
  }

  long nowNs() {
    return recorder.nowNs();
  }

  /** Performs and records a read. An unanswered read has no effect, so it counts as failed. */
  void read(String node, Action unanswered, Read read) throws InterruptedException {
    long startNs = recorder.nowNs();
    Action seen = unanswered;
    Outcome outcome = Outcome.OK;
    String note = "";
    try {
      seen = read.read();
    } catch (IOException e) {
      outcome = Outcome.FAIL;
      note = e.toString();
    }
    recorder.add(new Operation(client, seen, outcome, startNs, recorder.nowNs(), node, note));
  }

  /** Records a write that began at {@code startNs} and has just ended. */
  void write(String node, Action action, long startNs, WriteCall.Written written) {
    recorder.add(
        new Operation(
            client, action, written.outcome(), startNs, recorder.nowNs(), node, written.note()));
  }
}
