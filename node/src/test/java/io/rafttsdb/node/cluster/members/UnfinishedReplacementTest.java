package io.rafttsdb.node.cluster.members;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.cluster.messages.PeerRoutes;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.RaftGroupAdmin;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.testing.Slow;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replacements that are cancelled or refused. */
@Slow
final class UnfinishedReplacementTest {

  private static final String JOIN = "join = true";

  @TempDir Path directory;

  @Test
  void aCancellationKeepsTheOldVoterEvenIfAShardLags() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, "shards = 2")) {
      nodes.startAll();
      await().atMost(LIMIT).until(() -> nodes.get(2, "/-/ready").statusCode() == 200);
      Member lost = nodes.shards(2).self();
      nodes.stop(2);
      // Shard 1 can't take a stopped node back, so its members keep differing from shard 0's.
      await()
          .atMost(LIMIT)
          .ignoreExceptions()
          .untilAsserted(() -> {
            RaftGroupAdmin shard = leaderOf(nodes, 1).membership();
            shard.change(
                shard.present(),
                List.of(nodes.shards(0).self(), nodes.shards(1).self()),
                List.of(),
                () -> true);
          });
      String replace = PeerRoutes.MEMBERS.path() + "/n2/replace?wait=1ms";
      await().atMost(LIMIT).until(() -> nodes.post(0, replace, new byte[0]).statusCode() == 202);

      HttpResponse<String> answer =
          await()
              .atMost(LIMIT)
              .until(
                  () -> nodes.delete(0, PeerRoutes.MEMBERS.path() + "/n2/replace"),
                  each -> each.statusCode() != 202);

      assertThat(answer.body()).contains("n2 is no longer being replaced");
      assertThat(nodes.shards(0).members().isVoter(lost)).isTrue();
    }
  }

  @Test
  void theAdviceOfARefusalWorks() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "");
        NodesInProcess spare =
            new NodesInProcess(Files.createDirectory(directory.resolve("spare")), 2, "")) {
      nodes.startAll();
      spare.start(0, spare.dataOf(0), JOIN);
      String replace = PeerRoutes.MEMBERS.path() + "/n0/replace?" + addresses(spare, 0);
      assertThat(nodes.post(0, replace, new byte[0]).body())
          .contains("n0 is still running", "another name and an empty data directory")
          .doesNotContain("cancel");

      // As if the old voter had come back while the new node was catching up.
      await().atMost(LIMIT).until(() -> spare.replica(0).isPresent());
      ShardReplica home = nodes.shards(0).home();
      home.membership()
          .change(
              home.membership().present(),
              List.of(home.self()),
              List.of(spare.shards(0).self()),
              () -> true);
      assertThat(nodes.post(0, replace, new byte[0]).body())
          .contains("cancel the replacement with replace-node n0 --cancel");
      for (int time = 0; time < 2; time++) {
        HttpResponse<String> removal =
            nodes.delete(0, PeerRoutes.MEMBERS.path() + "/n0?force=true");
        assertThat(removal.statusCode()).isEqualTo(409);
        assertThat(removal.body()).contains("replace-node n0 --cancel");
        assertThat(home.membership().present().named("n0")).hasSize(2);
      }
      for (int time = 0; time < 2; time++) {
        assertThat(nodes.delete(0, PeerRoutes.MEMBERS.path() + "/n0/replace").statusCode())
            .isEqualTo(200);
      }
      assertThat(home.membership().present().all()).containsExactly(home.self());

      spare.stop(0);
      spare.start(1, spare.dataOf(1), JOIN);
      String add = PeerRoutes.MEMBERS.path() + "?name=n1&" + addresses(spare, 1);
      await().atMost(LIMIT).until(() -> nodes.post(0, add, new byte[0]).statusCode() == 200);
    }
  }

  private static String addresses(NodesInProcess nodes, int node) {
    return "http=" + nodes.httpOf(node) + "&raft=" + nodes.raftOf(node);
  }

  private static ShardReplica leaderOf(NodesInProcess nodes, int shard) {
    return Stream.of(0, 1)
        .flatMap(node -> nodes.shards(node).replica(shard).stream())
        .filter(ShardReplica::isReadyLeader)
        .findFirst()
        .orElseThrow();
  }
}
