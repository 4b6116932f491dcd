package io.rafttsdb.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.testing.Slow;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a node says whose other members are gone: of two, neither makes a majority. */
@Slow
final class LeaderlessNodeTest {

  private static final byte[] NOTHING = new byte[] {0}; // a snappy block of no bytes

  private static final String QUERY = "/api/v1/query?query=last_over_time(room%5B1h%5D)";

  @TempDir Path directory;

  @Test
  void clientsAreTurnedToOtherNodesAndProbesFailLater() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 2, "")) {
      nodes.startAll();
      nodes.write(0, "room", System.currentTimeMillis(), 21.5, NodesInProcess.LIMIT);
      int leader = nodes.leader();
      int follower = 1 - leader;
      await().until(() -> nodes.get(follower, "/-/ready").statusCode() == 200);

      nodes.stop(follower);
      assertThatItSendsClientsElsewhere(nodes, leader);
      nodes.start(follower);
      await().atMost(NodesInProcess.LIMIT).until(() -> nodes.leader() >= 0);

      int second = nodes.leader();
      await().until(() -> nodes.get(1 - second, "/-/ready").statusCode() == 200);
      nodes.stop(second);
      assertThatItSendsClientsElsewhere(nodes, 1 - second);
      assertThatItOffersWhatItHas(nodes, 1 - second);

      nodes.start(second);
      await("linearizable reads again")
          .atMost(NodesInProcess.LIMIT)
          .until(() -> nodes.get(1 - second, QUERY).statusCode() == 200);
      assertThat(nodes.get(1 - second, QUERY + "&consistency=stale").body())
          .doesNotContain("warnings");
    }
  }

  private static void assertThatItOffersWhatItHas(NodesInProcess nodes, int node) throws Exception {
    assertThat(nodes.get(node, QUERY + "&timeout=1s").body())
        .as("while an election may still end")
        .containsAnyOf("this node knows no leader;", "this node has had no leader for");
    List<String> reads =
        List.of(QUERY, "/api/v1/labels?", "/api/v1/metadata?", "/api/v1/rules?", "/api/v1/alerts?");
    for (String read : reads) {
      assertThat(nodes.get(node, read + "&consistency=stale").body())
          .containsPattern("\"warnings\":\\[\"this answer may be \\w+ old, or older: n" + node);
    }
    HttpResponse<String> stale = nodes.get(node, QUERY + "&consistency=stale");
    assertThat(stale.body()).contains("\"21.5\"");
    assertThat(stale.headers().firstValue("connection"))
        .as("so that the next request may reach a node with a leader")
        .hasValue("close");

    // Only a refusal that does not wait says for how long there has been no leader.
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(() -> nodes.get(node, QUERY + "&timeout=1s").body().contains("has had no leader"));
    for (String read : reads) {
      HttpResponse<String> refused = nodes.get(node, read);
      assertThat(refused.statusCode()).isEqualTo(503);
      assertThat(refused.body())
          .contains("\"errorType\":\"unavailable\"", "has had no leader for", "consistency=stale");
    }
  }

  /** Soon by its refusals, and by its probe once no election can be the reason any more. */
  private static void assertThatItSendsClientsElsewhere(NodesInProcess nodes, int node)
      throws Exception {
    ShardReplica replica = nodes.replica(node).orElseThrow();
    await("known to have no leader")
        .atMost(NodesInProcess.LIMIT)
        .until(() -> replica.leader() == null);
    HttpResponse<String> refused = nodes.post(node, "/api/v1/write", NOTHING);
    assertThat(refused.statusCode()).isEqualTo(503);
    assertThat(refused.headers().firstValue("connection")).hasValue("close");

    AtomicLong nanos = new AtomicLong();
    ShardTable table = new ShardTable(nanos::get);
    table.running(List.of(replica));
    assertThat(table.isElsewhereBetter()).isTrue();
    nanos.addAndGet(Duration.ofMillis(9999).toNanos());
    assertThat(table.notReadyReason()).isEmpty();
    nanos.addAndGet(Duration.ofMillis(1).toNanos());
    assertThat(table.notReadyReason()).contains("no leader for 10 s");
  }
}
