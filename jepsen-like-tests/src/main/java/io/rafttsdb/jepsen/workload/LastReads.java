package io.rafttsdb.jepsen.workload;

import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.Action.View;
import io.rafttsdb.jepsen.history.History.Operation;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import io.rafttsdb.jepsen.history.Recorder;
import io.rafttsdb.jepsen.history.TaggedSeries.Kind;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/** Reads everything from each node's local state, once the node has caught up. */
public final class LastReads {

  private static final Duration DEADLINE = Duration.ofMinutes(2);

  private final List<NodeClient> nodes;
  private final Recorder recorder;
  private final Set<Integer> deletable;
  private final List<Kind> kinds;

  LastReads(List<NodeClient> nodes, Recorder recorder, Set<Integer> deletable, List<Kind> kinds) {
    this.nodes = nodes;
    this.recorder = recorder;
    this.deletable = deletable;
    this.kinds = kinds;
  }

  /** Reads one node after the other. Nothing may be written meanwhile. */
  public void read() throws IOException, InterruptedException {
    for (NodeClient node : nodes) {
      List<Long> committed = indexes(node, View.LINEARIZABLE);
      Awaitility.await(node.name() + " has applied " + committed)
          .atMost(DEADLINE)
          .until(() -> hasApplied(node, committed));
      readAll(node, deletable, kinds, recorder.nowNs(), Long.MAX_VALUE);
    }
  }

  /** Reads what a backup holds from a node that it was restored to. */
  public void readBackup(NodeProcess restored, BackupClient.Backup backup)
      throws IOException, InterruptedException {
    try (NodeClient node = new NodeClient("backup", restored, nodes.getFirst().http())) {
      // A backup has no exemplars.
      List<Kind> saved = kinds.stream().filter(kind -> kind != Kind.EXEMPLAR).toList();
      readAll(node, backup.deletable(), saved, backup.startNs(), backup.endNs());
    }
  }

  /**
   * Records the reads as taking effect between {@code startNs} and the earlier of {@code endMaxNs}
   * and now.
   */
  private void readAll(
      NodeClient node, Set<Integer> keys, List<Kind> tagged, long startNs, long endMaxNs)
      throws IOException, InterruptedException {
    for (int writer = 0; writer < Workloads.WRITERS; writer++) {
      Action read = new BatchSeries(writer).read(node, 0, Metric.END_MS, View.SETTLED, DEADLINE);
      add(read, node.name(), startNs, endMaxNs);
    }
    for (Kind kind : tagged) {
      add(TaggedReader.read(node, kind, 0, View.SETTLED, DEADLINE), node.name(), startNs, endMaxNs);
    }
    add(HaSenderClient.read(node, DEADLINE), node.name(), startNs, endMaxNs);
    add(DeleteClient.read(node, keys, View.SETTLED, DEADLINE), node.name(), startNs, endMaxNs);
  }

  private void add(Action read, String node, long startNs, long endMaxNs) {
    long endNs = Math.min(endMaxNs, recorder.nowNs());
    recorder.add(new Operation("last reader", read, Outcome.OK, startNs, endNs, node, ""));
  }

  private static boolean hasApplied(NodeClient node, List<Long> committed)
      throws IOException, InterruptedException {
    List<Long> applied = indexes(node, View.OWN);
    return IntStream.range(0, committed.size()).allMatch(i -> applied.get(i) >= committed.get(i));
  }

  /** The log index of each shard that a read sees. */
  private static List<Long> indexes(NodeClient node, View view)
      throws IOException, InterruptedException {
    return node.read(RegisterClient.METRIC.query(0), view, DEADLINE).indexes();
  }
}
