package io.rafttsdb.node;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.testing.Slow;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
final class MoveLeaderTest {

  @TempDir Path directory;

  @Test
  void aRequestThatDoesNotWaitStillMovesTheLeader() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, "")) {
      nodes.startAll();
      await()
          .atMost(LIMIT)
          .untilAsserted(() -> assertThat(move(nodes, nodes.leader(), "0s")).contains("leads now"));
    }
  }

  @Test
  void aLeaderThatIsDeposedWhileItWaitsDoesNotClaimToLead() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, "")) {
      nodes.startAll();
      int leader = nodes.leader();
      nodes.stop((leader + 1) % 3);
      nodes.stop((leader + 2) % 3);
      assertThat(move(nodes, leader, "15s")).contains("no leader");
    }
  }

  @Test
  void aNodeThatStepsDownNoLongerNamesItselfAsTheLeader() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, "")) {
      nodes.startAll();
      int leader = nodes.leader();
      ShardReplica replica = nodes.replica(leader).orElseThrow();
      nodes.stop((leader + 1) % 3);
      nodes.stop((leader + 2) % 3);
      // Stepping down takes only milliseconds.
      await().atMost(LIMIT).pollInterval(Duration.ofMillis(1)).until(() -> !replica.isLeader());
      assertThat(replica.leader()).isNull();
    }
  }

  private static String move(NodesInProcess nodes, int asked, String wait) throws Exception {
    return nodes.post(asked, "/api/v1/cluster/leader?wait=" + wait, new byte[0]).body();
  }
}
