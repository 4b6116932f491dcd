package io.rafttsdb.node.cluster.replica;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.messages.PeerRoutes;
import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ReplicaReport.State;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.raft.ShardReplica;
import java.nio.file.Path;
import java.time.Duration;

/** Looks at the replicas of a cluster in this process. */
record KeptReplicas(NodesInProcess nodes) {
  static final int SERIES = 12;

  void write(int node) throws Exception {
    write(node, Duration.ZERO);
  }

  void write(int node, Duration ago) throws Exception {
    for (int i = 0; i < SERIES; i++) {
      assertThat(nodes.write(node, "m" + i, System.currentTimeMillis() - ago.toMillis(), i, LIMIT))
          .isInstanceOf(WriteOutcome.Acknowledged.class);
    }
  }

  Path directory(int node, int shard) {
    return DataDirectory.shard(nodes.dataOf(node), shard);
  }

  NodeReport report(int node) throws Exception {
    var answer = nodes.get(node, PeerRoutes.REPORT.path());
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
    return JsonRecords.read(answer.body(), NodeReport.class);
  }

  void awaitState(int node, int shard, State state) {
    await()
        .atMost(LIMIT)
        .untilAsserted(() ->
            assertThat(report(node).replica(shard).map(ReplicaReport::state)).contains(state));
  }

  /** Waits until the node's replica is ready and votes, and returns how many samples it has. */
  long awaitVoter(int node, int shard) throws Exception {
    await()
        .atMost(LIMIT)
        .untilAsserted(() -> {
          NodeReport report = report(node);
          assertThat(
                  report
                      .replica(shard)
                      .map(ReplicaReport::group)
                      .filter(group ->
                          group.isReady()
                              && group.isSettled()
                              && group.voters().contains(report.memberId())))
              .as("%s", report)
              .isPresent();
        });
    ShardReplica replica = nodes.shards(node).replica(shard).orElseThrow();
    long _ = replica.awaitReadable(LIMIT);
    return replica.storage().stats().sampleCount();
  }

  double metricSum(int node, String name) throws Exception {
    return nodes
        .get(node, "/metrics")
        .body()
        .lines()
        .filter(line -> line.matches("raft_tsdb_" + name + "[ {].*"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }
}
