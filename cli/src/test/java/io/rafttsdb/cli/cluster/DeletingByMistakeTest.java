package io.rafttsdb.cli.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.cli.Program;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.RequestRefused;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.testing.Integration;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Integration
final class DeletingByMistakeTest {

  private static final String DELETE = "/api/v1/admin/tsdb/delete_series?match%5B%5D=kept&";

  @Test
  void slipsDeleteNothing(@TempDir Path directory) throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 2, "admin-api = true")) {
      nodes.startAll();
      int follower = 1 - nodes.leader();
      String url = "--url=" + nodes.uri(follower, "");
      String settings = ClusterClient.SETTINGS + "?retention_time=";
      assertThat(post(nodes, follower, settings + "6m")).as("without history").startsWith("200");
      assertThat(Program.run("settings", "retention_time=15d", url).exitCode()).isZero();
      long nowMs = System.currentTimeMillis();
      Path file =
          Files.write(
              directory.resolve("days.prom"),
              Stream.of(5, 3, 1)
                  .map(days -> "kept 1 " + (nowMs - Duration.ofDays(days).toMillis()))
                  .toList());
      Program.Run imported = Program.run("import", "" + file, url);
      assertThat(imported.exitCode()).as("%s", imported).isZero();

      assertThat(post(nodes, follower, settings + "6m"))
          .startsWith("409")
          .contains("not months", "would delete the samples from", "confirm=true");
      assertThat(post(nodes, follower, settings + "6M")).startsWith("400").contains("186d");
      assertThat(post(nodes, follower, ClusterClient.SETTINGS + "?retention_size=100"))
          .startsWith("400");
      for (String change :
          List.of(
              "retention_time=4d",
              "retention_time=4d&confirm=false",
              "retention_size=1B",
              "retention_filter=kept%7B%7D:4d")) {
        assertThat(post(nodes, follower, ClusterClient.SETTINGS + "?rules_catch_up=7m&" + change))
            .startsWith("409")
            .contains("would delete the samples");
      }
      Program.Run refused = Program.run("settings", "retention_time=6h", url);
      assertThat(refused.exitCode()).isEqualTo(ExitCode.NOT_DONE);
      assertThat(refused.err()).contains("retention_time=6h would delete the samples", "--yes");
      assertThat(Program.run("settings", url).out())
          .containsPattern("retention_time +15d")
          .containsPattern("rules_catch_up +1h");
      for (String harmless :
          List.of("retention_time=6d", "retention_size=1GB", "retention_filter=other{}:1d")) {
        assertThat(Program.run("settings", harmless, url).exitCode()).as(harmless).isZero();
      }
      for (String slip :
          List.of(
              "stop=1",
              "End=1",
              "edn=1",
              "start_time=1",
              "dryRun=true",
              "end=" + nowMs,
              "end=",
              "start=",
              "start=%20&end=1")) {
        assertThat(post(nodes, follower, DELETE + slip))
            .startsWith("400")
            .contains("nothing was deleted");
      }
      for (String type : List.of("application/json", "application/x-www-form-urlencoded")) {
        assertThat(
                nodes
                    .post(
                        follower,
                        DELETE,
                        "{\"dry_run\":true}".getBytes(UTF_8),
                        "Content-Type",
                        type)
                    .body())
            .contains("nothing was deleted");
      }
      for (String dry : List.of("dry_run=true", "dry_run", "dry_run=false&dry_run=yes")) {
        assertThat(post(nodes, follower, DELETE + dry)).startsWith("200").contains("\"kept\"");
      }
      assertThat(nodes.get(follower, "/api/v1/query?query=count_over_time(kept%5B9d%5D)").body())
          .contains("\"3\"");

      try (RaftTsdbClient client =
          new RaftTsdbClient(ClientOptions.of(List.of(nodes.uri(follower, ""))))) {
        Map<String, String> change = Map.of("retention_size", "1B");
        assertThatThrownBy(() -> client.admin().changeSettings(change, NodesInProcess.LIMIT))
            .isInstanceOf(RequestRefused.class)
            .hasMessageContaining("would delete the samples");
        assertThat(client.admin().changeSettingsConfirmed(change, NodesInProcess.LIMIT))
            .containsAllEntriesOf(change);
      }
      assertThat(Program.run("settings", "retention_time=6m", "--yes", url).out())
          .containsPattern("retention_time +6m");
      assertThat(post(nodes, follower, DELETE + "end=9999999999999&dry_run=false&comment=x"))
          .startsWith("204");
    }
  }

  @Test
  void recentWritesAndFiltersWithoutEffectNeedAConfirmationToo(@TempDir Path directory)
      throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "admin-api = false")) {
      nodes.startAll();
      String url = "--url=" + nodes.uri(0, "");
      long nowMs = System.currentTimeMillis();
      for (Duration age : List.of(Duration.ZERO, Duration.ofDays(3))) {
        byte[] line = ("late{team=\"a\"} 1 " + (nowMs - age.toMillis()) + "\n").getBytes(UTF_8);
        await()
            .atMost(NodesInProcess.LIMIT)
            .until(() -> nodes.post(0, "/api/v1/import/prometheus", line).statusCode() == 204);
      }

      assertThat(post(nodes, 0, ClusterClient.SETTINGS + "?retention_time=2d")).startsWith("409");
      assertThat(post(nodes, 0, ClusterClient.SETTINGS + "?retention_time=4d")).startsWith("200");
      assertThat(post(nodes, 0, ClusterClient.SETTINGS + "?tenant_label=team"))
          .startsWith("409")
          .contains("would give tenants 1 series");

      Program.Run refused = Program.run("settings", "retention_filter=late{}:5d", url);
      assertThat(refused.exitCode()).isEqualTo(ExitCode.NOT_DONE);
      assertThat(refused.err()).contains("late{}:5d has no effect", "--yes");
      Program.Run confirmed = Program.run("settings", "retention_filter=late{}:5d", "--yes", url);
      assertThat(confirmed.exitCode()).isZero();
      assertThat(confirmed.err()).contains("warning: retention_filter late{}:5d has no effect");
    }
  }

  private static String post(NodesInProcess nodes, int node, String target) throws Exception {
    HttpResponse<String> answer = nodes.post(node, target, new byte[0]);
    return answer.statusCode() + " " + answer.body();
  }
}
