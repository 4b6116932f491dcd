package io.rafttsdb.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.RuleNamespaces;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.api.Transaction.Change;
import io.rafttsdb.testing.Integration;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rules that another release stored and this one would refuse. */
@Integration
final class InvalidStoredRulesTest {

  private static final String RULES = "/config/v1/rules";
  private static final String GROUP =
      "{name: g, interval: 1s, rules: [{record: a, expr: vector(1)}]}";
  private static final String INVALID_EXPRESSION =
      "groups: [{name: g, interval: 1s, rules: [{record: b, expr: no_such_function(x)}]}]";
  private static final String UNKNOWN_FIELD = "groups: [{name: g, colour: red}]";

  @TempDir Path directory;

  @Test
  void failAloneAndCanBeReplacedOrDeleted() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "")) {
      nodes.startAll();
      await().atMost(NodesInProcess.LIMIT).until(() -> post(nodes, "/first") == 202);
      List<Change> stored =
          List.of(
              new Change("rules/expr1", INVALID_EXPRESSION),
              new Change("rules/expr2", INVALID_EXPRESSION),
              new Change("rules/field1", UNKNOWN_FIELD),
              new Change("rules/field2", UNKNOWN_FIELD));
      var _ =
          nodes
              .replica(0)
              .orElseThrow()
              .proposals()
              .commit(new Transaction(List.of(), stored, null))
              .get();

      assertThat(post(nodes, "/other")).isEqualTo(202);
      awaitListed(nodes, "other", "\"health\":\"ok\"");
      awaitListed(nodes, "expr1", "\"health\":\"err\"", "unknown function");
      awaitListed(nodes, "field1", "\"health\":\"err\"", "the unknown field colour");
      assertThat(nodes.get(0, "/metrics").body())
          .containsPattern("\nprometheus_rule_evaluation_failures_total [1-9]");
      assertThat(RuleNamespaces.parse(nodes.get(0, RULES).body())).hasSize(6);
      assertThat(post(nodes, "/field1")).as("would drop the other groups").isEqualTo(400);
      assertThat(nodes.delete(0, RULES + "/field1/raft_tsdb_unreadable_namespace").statusCode())
          .as("would drop all groups")
          .isEqualTo(400);

      for (String kind : List.of("/expr", "/field")) {
        assertThat(nodes.delete(0, RULES + kind + 1).statusCode()).isEqualTo(202);
        assertThat(replace(nodes, kind + 2)).isEqualTo(202);
      }
      assertThat(RuleNamespaces.parse(nodes.get(0, RULES).body()))
          .containsOnlyKeys("first", "other", "expr2", "field2");
      awaitListed(nodes, "field2", "\"health\":\"ok\"");
    }
  }

  @Test
  void aGroupThatWouldMakeItsNamespaceUnreadableIsRefused() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "")) {
      nodes.startAll();
      await().atMost(NodesInProcess.LIMIT).until(() -> postLarge(nodes, "g0") == 202);
      assertThat(postLarge(nodes, "g1")).isEqualTo(400);
      assertThat(RuleNamespaces.parse(nodes.get(0, RULES).body()).get("team"))
          .extracting(RuleGroup::name)
          .containsExactly("g0");
    }
  }

  /** A valid group of more than half the size that a namespace may have. */
  private static int postLarge(NodesInProcess nodes, String name) throws Exception {
    String rule = "- {alert: A, expr: up == 0, annotations: {text: " + "x".repeat(1000) + "}}\n";
    String group = "name: " + name + "\ninterval: 1h\nrules:\n" + rule.repeat(600);
    return nodes
        .post(0, RULES + "/team", group.getBytes(UTF_8), "Content-Type", "application/yaml")
        .statusCode();
  }

  private static void awaitListed(NodesInProcess nodes, String namespace, String... texts) {
    String path = "/api/v1/rules?file%5B%5D=" + namespace;
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(() -> {
          var listed = nodes.get(0, path);
          assertThat(listed.statusCode()).isEqualTo(200);
          return List.of(texts).stream().allMatch(listed.body()::contains);
        });
  }

  private static int post(NodesInProcess nodes, String namespace) throws Exception {
    return nodes
        .post(0, RULES + namespace, GROUP.getBytes(UTF_8), "Content-Type", "application/yaml")
        .statusCode();
  }

  private static int replace(NodesInProcess nodes, String namespace) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(nodes.uri(0, RULES + namespace))
            .header("Content-Type", "application/yaml")
            .PUT(BodyPublishers.ofString("groups: [" + GROUP + "]"))
            .build();
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(request, BodyHandlers.discarding()).statusCode();
    }
  }
}
