package io.rafttsdb.node.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.testing.Integration;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Requests as mimirtool, Alloy and Grafana send them, with the answers that they go by. */
@Integration
final class RuleEndpointsTest {

  private static final String GROUP =
      "name: cpu\ninterval: 1m\nrules:\n- record: a\n  expr: vector(1)\n";

  private static final String ACCEPTED =
      "{\"status\":\"success\",\"data\":null,\"errorType\":\"\",\"error\":\"\"}";

  @TempDir Path directory;

  private static HttpResponse<String> post(NodesInProcess nodes, String path, String body)
      throws Exception {
    return nodes.post(
        0, path, body.getBytes(UTF_8), "Content-Type", "application/yaml", "X-Scope-OrgID", "a");
  }

  @Test
  void toolsOfMimirFindWhatTheyExpect() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "")) {
      nodes.startAll();
      // Grafana decides by these two whether rules can be edited.
      assertThat(nodes.get(0, "/api/v1/status/buildinfo").body())
          .contains("\"features\":{\"ruler_config_api\":\"true\"}");
      HttpResponse<String> probe = nodes.get(0, "/config/v1/rules/test/test");
      assertThat(probe.statusCode()).isEqualTo(404);
      assertThat(probe.body()).startsWith("group does not exist");

      String mimirtool = "/prometheus/config/v1/rules";
      assertThat(nodes.get(0, mimirtool).body()).isEqualTo("{}\n");
      await("a cluster that knows rules")
          .atMost(NodesInProcess.LIMIT)
          .until(() -> post(nodes, mimirtool + "/node", GROUP).statusCode() == 202);
      assertThat(post(nodes, mimirtool + "/node", GROUP).body()).isEqualTo(ACCEPTED);
      String alloy = mimirtool + "/agent%2Fteam%2Frules%2F1b9d";
      assertThat(post(nodes, alloy, GROUP).statusCode()).isEqualTo(202);
      HttpResponse<String> all = nodes.get(0, mimirtool);
      assertThat(all.headers().firstValue("Content-Type").orElse("")).contains("yaml");
      assertThat(all.body())
          .contains("agent/team/rules/1b9d:\n- name: cpu\n", "node:\n- name: cpu\n");
      assertThat(nodes.get(0, mimirtool + "/node/cpu").body()).isEqualTo(GROUP);

      // Grafana does not encode the slashes of a namespace.
      assertThat(nodes.get(0, "/config/v1/rules/agent/team/rules/1b9d/cpu").body())
          .isEqualTo(GROUP);
      assertThat(post(nodes, "/config/v1/rules/node?subtype=mimir", GROUP).statusCode())
          .isEqualTo(202);
      HttpResponse<String> wrong = post(nodes, "/config/v1/rules/node", "name: x\nrules: 5\n");
      assertThat(wrong.statusCode()).isEqualTo(400);
      assertThat(wrong.body()).startsWith("2:8: group \"x\": expected");

      assertThat(nodes.delete(0, "/config/v1/rules/node/cpu").statusCode()).isEqualTo(202);
      assertThat(nodes.delete(0, "/config/v1/rules/node/cpu").statusCode()).isEqualTo(404);
      assertThat(nodes.delete(0, alloy).statusCode()).isEqualTo(202);
      assertThat(nodes.get(0, "/rules").body()).isEqualTo("{}\n");
    }
  }
}
