package io.rafttsdb.node.cluster.members;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.cluster.messages.PeerRoutes;
import io.rafttsdb.testing.Slow;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Unless it is forced, a removal leaves a majority of running voters. */
@Slow
final class RemovalMajorityTest {

  @TempDir Path directory;

  @Test
  void aVoterThatHasJustStoppedDoesNotCount() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, "")) {
      int leader = startAndStopOne(nodes, 3);

      assertThat(remove(nodes, leader, (leader + 2) % 3)).isEqualTo(409);
      assertTakesWrites(nodes, leader);
    }
  }

  @Test
  void twoRemovalsAtOnceDoNotCountOnEachOthersVoter() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 4, "")) {
      int leader = startAndStopOne(nodes, 4);
      FutureTask<Integer> other = new FutureTask<>(() -> remove(nodes, leader, (leader + 2) % 4));
      Thread.startVirtualThread(other);

      assertThat(List.of(remove(nodes, leader, (leader + 3) % 4), other.get()))
          .containsExactlyInAnyOrder(200, 409);
      assertTakesWrites(nodes, leader);
    }
  }

  /** Returns the leader, and stops the node after it. */
  private static int startAndStopOne(NodesInProcess nodes, int size) throws Exception {
    nodes.startAll();
    for (int i = 0; i < size; i++) {
      int node = i;
      await().atMost(LIMIT).until(() -> nodes.get(node, "/-/ready").statusCode() == 200);
    }
    int leader = await().atMost(LIMIT).until(nodes::leader, node -> node >= 0);
    nodes.stop((leader + 1) % size);
    return leader;
  }

  private static int remove(NodesInProcess nodes, int asked, int leaving) throws Exception {
    return nodes.delete(asked, PeerRoutes.MEMBERS.path() + "/n" + leaving).statusCode();
  }

  private static void assertTakesWrites(NodesInProcess nodes, int node) throws Exception {
    assertThat(nodes.write(node, "m", System.currentTimeMillis(), 1, LIMIT))
        .isInstanceOf(WriteOutcome.Acknowledged.class);
  }
}
