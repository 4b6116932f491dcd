package io.rafttsdb.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.http.PeerName;
import io.rafttsdb.testing.Slow;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The node that receives a write relabels it, so it must not do that by rules it has outlived. */
@Slow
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

      var answer = writeNoisy(nodes, 2);
      assertThat(answer.statusCode()).as(answer.body()).isEqualTo(503);
    }
  }

  @Test
  void aNodeThatIsCutOffDoesNotAcknowledgeWhatItsRulesDrop(@TempDir Path directory)
      throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 2, "")) {
      nodes.startAll();
      setRules(nodes, DROP);
      await()
          .atMost(NodesInProcess.LIMIT)
          .until(() -> writeNoisy(nodes, 1).statusCode() == 204 && hasRule(nodes, 1));
      nodes.stop(0);
      await().atMost(NodesInProcess.LIMIT).until(() -> writeNoisy(nodes, 1).statusCode() == 503);
    }
  }

  private static HttpResponse<String> writeNoisy(NodesInProcess nodes, int node) throws Exception {
    byte[] text = "noisy 1\n".getBytes(UTF_8);
    return nodes.post(node, "/api/v1/import/prometheus", text, "Content-Type", "text/plain");
  }

  /** The request is that of a follower that has not yet applied the rule. */
  @Test
  void theLeaderRefusesWhatWasRelabeledByOtherRulesThanItsOwn(@TempDir Path directory)
      throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "")) {
      nodes.startAll();
      setRules(nodes, DROP);
      var answer =
          nodes.post(
              0,
              "/api/v1/write",
              new byte[] {0},
              "X-Raft-Tsdb-Forwarded-Ms-Left",
              "5000",
              "X-Raft-Tsdb-To",
              new PeerName("", "", "").toString(),
              "X-Raft-Tsdb-Relabeled-By",
              "0");
      assertThat(answer.statusCode()).as(answer.body()).isEqualTo(503);
      assertThat(answer.body()).contains("receive_relabel_configs");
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
