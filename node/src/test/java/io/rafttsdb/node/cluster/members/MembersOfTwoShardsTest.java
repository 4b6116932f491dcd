package io.rafttsdb.node.cluster.members;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.messages.PeerRoutes;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster of two shards that has never scaled out changes its members by its placement table. */
@Slow
final class MembersOfTwoShardsTest {

  @TempDir Path directory;

  @Test
  void aNewNodeIsReadyOnlyOnceItVotesInEveryShard() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 2, "shards = 2")) {
      nodes.start(0, nodes.dataOf(0), nodes.founder(0));
      nodes.awaitReady(0);
      nodes.start(1, nodes.dataOf(1), "join = true");
      String addition =
          "?name=n1&http=" + nodes.httpOf(1) + "&raft=" + nodes.raftOf(1) + "&wait=1ms";
      assertThat(nodes.post(0, PeerRoutes.MEMBERS.path() + addition, new byte[0]).statusCode())
          .isEqualTo(202);

      await()
          .atMost(LIMIT)
          .pollInterval(Duration.ofMillis(10))
          .until(() -> nodes.get(1, "/-/ready").statusCode() == 200);

      ShardMap added = nodes.shards(1);
      assertThat(added.replica(1))
          .hasValueSatisfying(replica ->
              assertThat(replica.membership().present().voters()).contains(added.self()));
      assertThat(added.hasScaledOut()).isFalse();
    }
  }

  @Test
  void aSingleNodeThatLacksAShardRefusesQueriesWithoutASearch() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "shards = 2")) {
      nodes.start(0);
      nodes.awaitReady(0);
      nodes.stop(0);
      Files.move(DataDirectory.shard(nodes.dataOf(0), 1), directory.resolve("aside"));
      nodes.start(0);

      await()
          .atMost(LIMIT)
          .untilAsserted(
              () -> assertThat(nodes.get(0, "/-/ready").body()).contains("put the directory back"));
      assertThat(nodes.get(0, "/api/v1/query?query=up").body())
          .contains("no voting replica of shard 1")
          .doesNotContain("could answer");
    }
  }

  @Test
  void theLeaderFinishesARemovalThatIsNotRepeated() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, "shards = 2")) {
      nodes.startAll();
      for (int node = 0; node < 3; node++) {
        nodes.awaitReady(node);
      }
      String id = nodes.shards(2).self().id();

      // This is all that a request leaves behind if it ends before the node is drained.
      nodes.changeTable(table -> table.withDraining(List.of(id)));

      await().atMost(LIMIT).until(() -> !nodes.shards(0).members().contains(id));
      assertThat(nodes.shards(0).placement().isHolder(id, 1)).isFalse();
    }
  }
}
