package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.RawSamples;
import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.Action.View;
import io.rafttsdb.jepsen.history.History.Operation;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import io.rafttsdb.jepsen.history.Recorder;
import io.rafttsdb.jepsen.workload.DeleteClient.DeletedSeries;
import io.rafttsdb.jepsen.workload.RegisterClient.Register;
import io.rafttsdb.jepsen.workload.ReplicaClient.ReplicaSeries;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/** Reads everything from each node's local state, once the node has caught up. */
public final class LastReads {

  private static final Duration DEADLINE = Duration.ofMinutes(2);
  private static final long END_MS = Long.MAX_VALUE / 2;

  private final Recorder recorder;
  private final Set<Integer> deletable;

  LastReads(Recorder recorder, Set<Integer> deletable) {
    this.recorder = recorder;
    this.deletable = deletable;
  }

  /** Reads one node after the other. Nothing may be written meanwhile. */
  public void read(List<NodeProcess> nodes) throws IOException, InterruptedException {
    for (NodeProcess node : nodes) {
      try (NodeReader reader = new NodeReader(node.name(), node.http())) {
        List<Long> committed =
            reader.read(new Register(0).query(), Consistency.LINEARIZABLE, DEADLINE).indexes();
        Awaitility.await(node.name() + " has applied " + committed)
            .atMost(DEADLINE)
            .until(() -> hasApplied(reader, committed));
        readAll(reader, deletable, recorder.nowNs(), Long.MAX_VALUE);
      }
    }
  }

  /** Reads what a backup holds from a node that it was restored to. */
  public void readBackup(NodeProcess restored, BackupClient.Backup backup)
      throws IOException, InterruptedException {
    try (NodeReader reader = new NodeReader("backup", restored.http())) {
      readAll(reader, backup.deletable(), backup.startNs(), backup.endNs());
    }
  }

  /**
   * Records the reads as taking effect between {@code startNs} and the earlier of {@code endMaxNs}
   * and now.
   */
  private void readAll(NodeReader reader, Set<Integer> keys, long startNs, long endMaxNs)
      throws IOException, InterruptedException {
    for (int writer = 0; writer < Workloads.WRITERS; writer++) {
      BatchSeries series = new BatchSeries(writer);
      RawSamples found = reader.read(series.query(0, END_MS), Consistency.STALE, DEADLINE);
      Action read =
          new Action.ReadBatches(writer, 0, END_MS, View.SETTLED, series.seen(found.series()));
      add(read, reader.node(), startNs, endMaxNs);
    }
    add(ReplicaSeries.read(reader, DEADLINE), reader.node(), startNs, endMaxNs);
    add(DeletedSeries.read(reader, keys, View.SETTLED, DEADLINE), reader.node(), startNs, endMaxNs);
  }

  private void add(Action read, String node, long startNs, long endMaxNs) {
    long endNs = Math.min(endMaxNs, recorder.nowNs());
    recorder.add(new Operation("last reader", read, Outcome.OK, startNs, endNs, node, ""));
  }

  private static boolean hasApplied(NodeReader reader, List<Long> committed)
      throws IOException, InterruptedException {
    List<Long> applied =
        reader.read(new Register(0).query(), Consistency.STALE, DEADLINE).indexes();
    return IntStream.range(0, committed.size()).allMatch(i -> applied.get(i) >= committed.get(i));
  }
}
