package io.rafttsdb.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ClusterAdminTest {

  private static final Duration LONG = Duration.ofSeconds(30);

  private StubNode node;
  private RaftTsdbClient client;

  @BeforeEach
  void start() throws Exception {
    node = new StubNode();
    client = new RaftTsdbClient(ClientOptions.of(List.of(node.address())));
  }

  @AfterEach
  void stop() {
    client.close();
    node.close();
  }

  private List<String> asked() {
    return node.asked().stream()
        .map(each -> each.uri() + " " + each.body().toStringUtf8())
        .toList();
  }

  @Test
  void aChangeIsPolledUntilItCompletes() throws Exception {
    node.then(202, "n4 receives the log: 10 of 90").then(503, "no leader").then(200, "n4 votes\n");
    assertThat(client.admin().addNode("n4", "10.0.0.4:9090", "10.0.0.4:9091", LONG))
        .isEqualTo(new Change(true, "n4 votes"));
    String request =
        "/api/v1/cluster/members name=n4&http=10.0.0.4%3A9090&raft=10.0.0.4%3A9091&wait=5000ms";
    assertThat(asked()).containsExactly(request, request, request);
  }

  @Test
  void aSlowChangeReportsItsProgress() throws Exception {
    for (int i = 0; i < 100; i++) { // more often than is asked in that time
      node.then(202, "10 of 90");
    }
    assertThat(client.admin().replaceNode("n4", "h:1", "h:2", Duration.ofSeconds(2)).isDone())
        .isFalse();
    assertThat(asked().getFirst())
        .matches("/api/v1/cluster/members/n4/replace http=h%3A1&raft=h%3A2&wait=(1000|\\d{1,3})ms");
  }

  @Test
  void aRefusalSaysWhatToDo() throws Exception {
    node.then(409, "n1 is the last voter").then(200, "").then(200, "");
    assertThatThrownBy(() -> client.admin().removeNode("n1", LONG))
        .isInstanceOf(RequestRefused.class)
        .hasMessage("HTTP status 409: n1 is the last voter");
    client.admin().removeNodeByForce("n1", LONG);
    client.admin().moveLeader("n2", 1, LONG);
    assertThat(asked())
        .containsExactly(
            "/api/v1/cluster/members/n1?wait=5000ms ",
            "/api/v1/cluster/members/n1?force=true&wait=5000ms ",
            "/api/v1/cluster/leader to=n2&shard=1&wait=5000ms");
  }

  @Test
  void settingsAreReadAndChanged() throws Exception {
    String answer = "{\"appliedIndex\":3,\"settings\":{\"retention_time\":\"30d\"}}";
    node.then(200, answer).then(200, answer).then(204, "");
    assertThat(client.admin().settings(LONG)).isEqualTo(Map.of("retention_time", "30d"));
    assertThat(client.admin().changeSettings(Map.of("retention_time", "30d"), LONG))
        .isEqualTo(Map.of("retention_time", "30d"));
    client.admin().delete(Lookup.of("up"), LONG);
    assertThat(asked())
        .containsExactly(
            "/api/v1/cluster/settings ",
            "/api/v1/cluster/settings retention_time=30d",
            "/api/v1/admin/tsdb/delete_series match%5B%5D=up");
  }
}
