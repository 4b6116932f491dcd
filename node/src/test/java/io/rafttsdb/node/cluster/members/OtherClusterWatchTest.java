package io.rafttsdb.node.cluster.members;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.LoggedLines;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.cluster.messages.PeerRoutes;
import io.rafttsdb.testing.Slow;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

@Slow
final class OtherClusterWatchTest {

  @RegisterExtension final LoggedLines log = new LoggedLines(OtherClusterWatch.class.getName());

  @TempDir Path directory;

  private static void tryAlone(NodesInProcess nodes, int node) throws Exception {
    nodes.start(node, nodes.dataOf(node), NodesInProcess.ALONE);
    nodes.awaitReady(node);
    nodes.stop(node);
  }

  private static HttpResponse<String> write(NodesInProcess nodes, int node) throws Exception {
    return nodes.post(node, "/write", "orders value=1".getBytes(UTF_8));
  }

  private static void awaitRefusing(NodesInProcess nodes, int node, String stranger)
      throws Exception {
    await().atMost(LIMIT).until(() -> nodes.get(node, "/-/ready").body().contains(stranger));
    assertThat(write(nodes, node).statusCode()).isEqualTo(503);
    assertThat(nodes.get(node, "/api/v1/query?query=orders").statusCode()).isEqualTo(503);
    assertThat(nodes.get(node, "/api/v1/cluster/status").body()).contains(stranger);
  }

  private static void add(NodesInProcess nodes, int node) {
    String path =
        "%s?name=n%d&http=%s".formatted(PeerRoutes.MEMBERS.path(), node, nodes.httpOf(node))
            + ("&raft=" + nodes.raftOf(node));
    await().atMost(LIMIT).until(() -> nodes.post(0, path, new byte[0]).statusCode() == 200);
  }

  @Test
  void nodesThatRanAloneRefuseUntilTheAdviceIsFollowed() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 2, "")) {
      tryAlone(nodes, 0);
      tryAlone(nodes, 1);
      nodes.start(0);
      nodes.awaitReady(0); // as after a recovery, the others are listed but gone
      assertThat(write(nodes, 0).statusCode()).isEqualTo(204);

      nodes.start(1);
      await()
          .atMost(LIMIT)
          .until(() -> {
            HttpResponse<String> answer = write(nodes, 1);
            assertThat(answer.statusCode()).as("at any time of its start").isEqualTo(503);
            return answer.body().contains("another cluster");
          });
      awaitRefusing(nodes, 1, "n0 at " + nodes.httpOf(0));
      awaitRefusing(nodes, 0, "n1 at " + nodes.httpOf(1));

      nodes.stop(1);
      nodes.awaitReady(0);
      nodes.start(1, directory.resolve("empty"), "join = true");
      add(nodes, 1);
      nodes.awaitReady(1);
      assertThat(nodes.get(1, "/api/v1/label/__name__/values").body()).contains("orders");
    }
  }

  @Test
  void aStrayNodeDoesNotStopALargerCluster() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, "")) {
      tryAlone(nodes, 2);
      nodes.start(0, nodes.dataOf(0), NodesInProcess.ALONE);
      nodes.start(1, nodes.dataOf(1), "join = true");
      add(nodes, 1);
      nodes.stop(0);
      nodes.start(2);
      nodes.start(0);

      awaitRefusing(nodes, 2, "n0 at " + nodes.httpOf(0));
      await().atMost(LIMIT).until(() -> log.all().toString().contains("n2 at " + nodes.httpOf(2)));
      nodes.awaitReady(0);
      assertThat(write(nodes, 0).statusCode()).isEqualTo(204);
    }
  }
}
