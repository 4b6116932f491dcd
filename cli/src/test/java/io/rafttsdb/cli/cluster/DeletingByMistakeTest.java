package io.rafttsdb.cli.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.cli.Program;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.testing.Integration;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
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
      String settings = ClusterOptions.SETTINGS + "?retention_time=";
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

      assertThat(post(nodes, follower, settings + "6m")).startsWith("400").contains("186d", "6min");
      assertThat(post(nodes, follower, settings + "6M")).startsWith("400").contains("186d");
      assertThat(post(nodes, follower, ClusterOptions.SETTINGS + "?retention_size=100"))
          .startsWith("400");
      assertThat(post(nodes, follower, settings + "1.5m")).startsWith("400");
      Program.Run refused = Program.run("settings", "retention_time=6m", url);
      assertThat(refused.exitCode()).isEqualTo(ExitCode.NOT_DONE);
      assertThat(refused.out()).contains("would drop samples", "up to", "186d", "--yes");
      for (String slip :
          List.of("stop=1", "End=1", "edn=1", "start_time=1", "dryRun=true", "end=" + nowMs)) {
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

      assertThat(post(nodes, follower, settings + "60m&confirm=true")).startsWith("200");
      assertThat(Program.run("settings", "retention_time=6m", "--yes", url).out())
          .containsPattern("retention_time +6m");
      assertThat(post(nodes, follower, DELETE + "end=9999999999999&dry_run=false&comment=x"))
          .startsWith("204");
    }
  }

  private static String post(NodesInProcess nodes, int node, String target) throws Exception {
    HttpResponse<String> answer = nodes.post(node, target, new byte[0]);
    return answer.statusCode() + " " + answer.body();
  }
}
