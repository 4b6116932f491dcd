package io.rafttsdb.node.cluster.bootstrap;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.cluster.messages.PeerRoutes;
import io.rafttsdb.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node creates a cluster alone, which grows, and then the node's disk goes back in time. */
@Slow
final class GrownFounderTest {

  @TempDir Path directory;

  @Test
  void neitherAnOldImageNorAnEmptyDiskBecomesASecondCluster() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, "")) {
      nodes.start(0, nodes.dataOf(0), NodesInProcess.ALONE);
      nodes.awaitReady(0);
      nodes.stop(0);
      Path image = nodes.imageOf(0);
      Path sameImage = nodes.imageOf(0);
      nodes.start(0, nodes.dataOf(0), NodesInProcess.ALONE);
      nodes.awaitReady(0);
      // As if the machine had been copied while it ran.
      Files.copy(
          nodes.dataOf(0).resolve("starts"),
          image.resolve("starts"),
          StandardCopyOption.REPLACE_EXISTING);
      for (int node : List.of(1, 2)) {
        nodes.start(node, nodes.dataOf(node), "join = true");
        change(
            nodes,
            0,
            "?name=n%d&http=%s&raft=%s".formatted(node, nodes.httpOf(node), nodes.raftOf(node)));
      }
      await()
          .atMost(LIMIT)
          .until(() ->
              Files.readAllLines(nodes.dataOf(1).resolve("starts")).stream()
                  .anyMatch(line -> line.matches("told = n0-.* [1-9]")));
      nodes.stop(0);

      nodes.start(0, image, nodes.founder(0));
      awaitRefusal(nodes, "an older copy of this node's disk");
      nodes.stop(0);

      nodes.start(0, directory.resolve("empty"), nodes.founder(0));
      awaitRefusal(nodes, "its data was lost");
      change(nodes, 1, "/n0/replace");
      nodes.awaitReady(0);
      nodes.stop(0);

      nodes.start(0, sameImage, nodes.founder(0));
      awaitRefusal(nodes, "looking for its successor");
    }
  }

  private static void change(NodesInProcess nodes, int asked, String request) {
    await()
        .atMost(LIMIT)
        .until(() ->
            nodes.post(asked, PeerRoutes.MEMBERS.path() + request, new byte[0]).statusCode()
                == 200);
  }

  private static void awaitRefusal(NodesInProcess nodes, String reason) {
    await()
        .atMost(LIMIT)
        .failFast("the node runs Raft", () -> nodes.replica(0).isPresent())
        .untilAsserted(() -> assertThat(nodes.get(0, "/-/ready").body()).contains(reason));
  }
}
