package io.rafttsdb.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.net.URLEncoder;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The node that receives a write relabels it, so it must not do that by rules it has outlived. */
class OutdatedRelabelingTest {

  private static final String SETTINGS = "/api/v1/cluster/settings";
  private static final String DROP = "- {source_labels: [__name__], regex: noisy, action: drop}";

  @Test
  void aNodeThatHasNotCaughtUpDropsNothingByARuleThatIsGone(@TempDir Path directory)
      throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, "")) {
      nodes.startAll();
      setRules(nodes, DROP);
      await().atMost(NodesInProcess.LIMIT).until(() -> hasRule(nodes, 2));
      nodes.stop(2);
      setRules(nodes, "");
      nodes.stop(0);
      nodes.stop(1);
      nodes.start(2);
      await()
          .atMost(NodesInProcess.LIMIT)
          .until(() -> nodes.replica(2).map(each -> each.storage().settings()).isPresent());

      var answer =
          nodes.post(
              2,
              "/api/v1/import/prometheus",
              "noisy 1\n".getBytes(UTF_8),
              "Content-Type",
              "text/plain");
      assertThat(answer.statusCode()).as(answer.body()).isEqualTo(503);
    }
  }

  private static void setRules(NodesInProcess nodes, String rules) {
    String path = SETTINGS + "?receive_relabel_configs=" + URLEncoder.encode(rules + " ", UTF_8);
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(() -> nodes.post(0, path, new byte[0]).statusCode() == 200);
  }

  private static boolean hasRule(NodesInProcess nodes, int node) throws Exception {
    return nodes.get(node, SETTINGS).body().contains("noisy");
  }
}
