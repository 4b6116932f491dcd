package io.rafttsdb.cli;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A machine is replaced in a cluster that has also lost a block. */
@Slow
final class ReplaceNodeCommandTest {

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyForceGivesUpABlockAndTheNewNodeGetsAllOthers(boolean isScaledOut) throws Exception {
    try (ImportCluster cluster = new ImportCluster(directory, 3, "")) {
      NodesInProcess nodes = cluster.nodes;
      int shard = isScaledOut ? 1 : 0;
      if (isScaledOut) {
        nodes.startScaleOut("shards=1&replicas=3");
        nodes.awaitScaleOut();
      }
      cluster.ran("import", cluster.text("lost", 0, 10));
      ShardReplica first = nodes.shards(0).replica(shard).orElseThrow();
      Ulid block = first.storage().manifest().parts().getFirst().ulid();
      cluster.ran("import", cluster.text("kept", 64, 10));
      for (int node = 0; node < 2; node++) { // leaves snapshots that list the block
        awaitMayStop(cluster, 1 - node);
        awaitMayStop(cluster, node);
        nodes.stop(node);
        nodes.start(node);
      }
      awaitMayStop(cluster, 2);
      nodes.stop(2);
      assertThat(cluster.failed("status", "--may-stop", "n1")).contains("n1 must keep running");
      for (int node = 0; node < 2; node++) {
        Path index = nodes.dataOf(node).resolve("shard-" + shard + "/blocks/" + block + "/index");
        Files.write(index, new byte[64], StandardOpenOption.WRITE);
        nodes.shards(node).replica(shard).orElseThrow().files().searchBlock(block);
      }

      assertThat(cluster.failed("remove-node", "n2")).contains("n2 may have block " + block);
      nodes.start(2, directory.resolve("new disk"), "join = true");
      assertThat(cluster.failed("replace-node", "n2")).contains("n2 may have block " + block);
      assertThat(cluster.ran("replace-node", "n2", "--force"))
          .contains("n2 is a voter", "gives up block " + block);

      assertThat(nodes.shards(2).replica(shard).orElseThrow().files().missingBlocks())
          .containsExactly(block);
      awaitMayStop(cluster, 1);
      assertThat(cluster.ran("drop-block", block.toString(), "--accept-loss")).contains("Dropped");
      assertThat(cluster.values("kept")).hasSize(10);
    }
  }

  private static void awaitMayStop(ImportCluster cluster, int node) {
    await()
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> cluster.ran("status", "--may-stop", "n" + node));
  }
}
