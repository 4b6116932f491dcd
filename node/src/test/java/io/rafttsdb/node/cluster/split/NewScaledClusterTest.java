package io.rafttsdb.node.cluster.split;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.config.ShardCounts;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
final class NewScaledClusterTest {

  @Test
  void aNewClusterSplitsOnceWhateverItsFilesSayLater(@TempDir Path directory) throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 4, "")) {
      String tooMany = "shards = 24, replicas = 3";
      assertThatThrownBy(() -> nodes.startWith(0, tooMany))
          .isInstanceOf(ConfigError.class)
          .hasMessageContaining("choose 20 shards");

      for (int node = 0; node < 4; node++) {
        nodes.startWith(node, "shards = 2, replicas = 3");
      }
      await()
          .atMost(NodesInProcess.LIMIT.multipliedBy(2))
          .until(() -> nodes.get(0, "/-/ready").statusCode() == 200);
      assertThat(nodes.shards(0).shardCount()).as("once it is ready").isEqualTo(2);
      awaitTwoShardsWithThreeCopies(nodes, 0);

      nodes.stop(3);
      nodes.startWith(3, tooMany);
      awaitTwoShardsWithThreeCopies(nodes, 3);

      nodes.stop(3);
      Files.move(nodes.dataOf(3), directory.resolve("lost-disk"));
      nodes.startWith(3, tooMany);
      assertThat(nodes.get(3, "/-/healthy").statusCode()).isEqualTo(200);
    }
  }

  @Test
  void aFirstSplitThatHangsOrIsGivenUpEndsTheWait(@TempDir Path directory) throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "")) {
      nodes.startAll();
      ShardTable table = new ShardTable();
      table.running(nodes.shards(nodes.leader()).localReplicas());
      await()
          .atMost(NodesInProcess.LIMIT)
          .until(() -> table.isReady() && table.clusterVersion() == ClusterVersions.KNOWN);
      // The node knows nothing of this scale, so the split never begins.
      ConfiguredScale scale = new ConfiguredScale(2, 3, () -> Optional.of(new ShardCounts(2, 3)));
      FirstSplit patient = new FirstSplit(table, scale, Duration.ofDays(1));
      assertThat(patient.notReadyReason()).contains("creating its shards");
      assertThat(new FirstSplit(table, scale, Duration.ZERO).notReadyReason()).isEmpty();

      nodes.changeTable(
          present -> present.withGoal(scale.firstGoal(1).orElseThrow().failed("given up")));
      await().atMost(NodesInProcess.LIMIT).until(() -> patient.notReadyReason().isEmpty());
    }
  }

  private static void awaitTwoShardsWithThreeCopies(NodesInProcess nodes, int node) {
    await().atMost(NodesInProcess.LIMIT).until(() -> nodes.shards(node).hasScaledOut());
    nodes.awaitScaleOut();
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() ->
            assertThat(nodes.shards(node).placement().rows())
                .hasSize(2)
                .allSatisfy(row -> assertThat(row.holders()).hasSize(3)));
  }
}
