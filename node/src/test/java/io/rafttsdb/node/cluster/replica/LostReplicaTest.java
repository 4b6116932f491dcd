package io.rafttsdb.node.cluster.replica;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.shard.ReplicaReport.State;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
class LostReplicaTest {
  @TempDir Path root;

  @Test
  void aVoterNeverStartsWithoutItsDirectory() throws Exception {
    try (NodesInProcess nodes =
        new NodesInProcess(root, 3, "shards = 2, self-healing.enabled = false")) {
      KeptReplicas kept = new KeptReplicas(nodes);
      nodes.startAll();
      kept.write(0);
      aFounderDoesNotRecreateAShard(nodes, kept);
      aSplitLeavesAllNodesReady(nodes, kept);
      twoVotersWithoutAChildElectNobody(nodes, kept);
    }
  }

  private void aFounderDoesNotRecreateAShard(NodesInProcess nodes, KeptReplicas kept)
      throws Exception {
    kept.awaitVoter(2, 1);
    nodes.stop(2);
    Files.move(kept.directory(2, 1), root.resolve("aside"));
    nodes.start(2);
    assertThat(kept.awaitVoter(2, 1)).isPositive().isEqualTo(kept.awaitVoter(0, 1));
    assertThat(ReplicaOrigin.read(kept.directory(2, 1))).contains(ReplicaOrigin.COPY);
    for (int node = 0; node < 3; node++) {
      nodes.awaitReady(node);
    }
  }

  private void aSplitLeavesAllNodesReady(NodesInProcess nodes, KeptReplicas kept) throws Exception {
    for (int node = 0; node < 3; node++) {
      assertThat(kept.awaitVoter(node, 0) + kept.awaitVoter(node, 1))
          .isEqualTo(KeptReplicas.SERIES);
    }
    nodes.startScaleOut("shards=4");
    await()
        .atMost(LIMIT.multipliedBy(2))
        .until(() -> {
          for (int node = 0; node < 3; node++) {
            assertThat(nodes.get(node, "/-/ready").body()).contains("is Ready");
          }
          assertThat(kept.metricSum(0, "head_series")).isLessThanOrEqualTo(KeptReplicas.SERIES);
          return nodes.shards(0).shardCount() == 4
              && kept.metricSum(0, "replicas_deleted_total") == 1;
        });
    nodes.awaitScaleOut();
    assertThat(kept.metricSum(0, "head_series")).isEqualTo(KeptReplicas.SERIES);
  }

  private void twoVotersWithoutAChildElectNobody(NodesInProcess nodes, KeptReplicas kept)
      throws Exception {
    kept.write(0);
    int child =
        nodes.shards(0).localReplicas().stream()
            .max(Comparator.comparingLong(each -> each.storage().stats().seriesCount()))
            .orElseThrow()
            .shard();
    long samples = kept.awaitVoter(0, child);
    for (int node : List.of(1, 2)) {
      nodes.stop(node);
    }
    for (int node : List.of(1, 2)) {
      Files.move(kept.directory(node, child), root.resolve("child-of-" + node));
      nodes.start(node);
    }
    for (int node : List.of(1, 2)) {
      kept.awaitVoter(node, 0);
      kept.awaitState(node, child, State.LOST);
      assertThat(kept.metricSum(node, "replicas_lost")).isEqualTo(1);
      assertThat(DataDirectory.shardNumbers(nodes.dataOf(node)))
          .hasSize(4)
          .doesNotContain(1, child);
    }
    ShardReplica survivor = nodes.shards(0).replica(child).orElseThrow();
    await().atMost(LIMIT).during(Duration.ofSeconds(3)).until(() -> survivor.leader() == null);

    // With a majority back, the group removes the third voter, which then copies the shard.
    nodes.stop(1);
    Files.move(root.resolve("child-of-1"), kept.directory(1, child));
    nodes.start(1);
    assertThat(kept.awaitVoter(2, child)).isPositive().isEqualTo(samples);
    assertThat(ReplicaOrigin.read(kept.directory(2, child))).contains(ReplicaOrigin.COPY);
  }
}
