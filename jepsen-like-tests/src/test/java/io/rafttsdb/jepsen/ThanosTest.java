package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValueFactory;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.ServerProcess;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Thanos as docs/thanos.md sets it up answers like a node: through a sidecar, from a backup in its
 * bucket, and from both. The samples are in the Head and in dense blocks, and partly deleted.
 */
@Nightly
class ThanosTest {

  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final long BEGIN_S = 1_700_000_100;
  private static final int MINUTES = 240;
  private static final List<String> QUERIES =
      List.of(
          "served_total",
          "sum(served_total)",
          "sum(rate(served_total[5m]))",
          "count_over_time(served_total[30m])");

  @RegisterExtension final Workshop workshop = new Workshop();

  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @Test
  void thanosAnswersLikeANodeThroughASidecarAndFromABackup() throws Exception {
    Path thanos = Thanos.PROGRAM.orSkip();
    NodeProcess node =
        workshop
            .cluster(
                1,
                "shards = 2",
                "storage.min-block-duration = 15m",
                "storage.block-encoding = dense",
                "admin-api = true")
            .start()
            .node(1);
    run("settings", "ha_replica_label=replica", "--url=" + node.http());
    store(node);

    Thanos sidecar = Thanos.start(workshop, "sidecar", "--prometheus.url=" + node.http());
    Thanos second = Thanos.start(workshop, "sidecar", "--prometheus.url=" + node.http());
    assertAnswersLike(node, Thanos.query(workshop, sidecar, second));

    String bucket = Thanos.bucketOption(workshop.directory().resolve("bucket"));
    var _ =
        ServerProcess.outputOf(
            List.of(
                "" + thanos,
                "tools",
                "bucket",
                "upload-blocks",
                bucket,
                "--path=" + convertedBackup(node),
                "--label=replica=\"raft-tsdb\""));
    Thanos gateway =
        Thanos.start(
            workshop, "store", bucket, "--data-dir=" + workshop.directory().resolve("gateway"));
    assertAnswersLike(node, Thanos.query(workshop, gateway));
    assertAnswersLike(node, Thanos.query(workshop, gateway, sidecar));
  }

  private void store(NodeProcess node) throws Exception {
    for (int minute = 0; minute < MINUTES; minute++) {
      WriteBody body = new WriteBody();
      for (int n = 0; n < 6; n++) {
        body.sample(
            new TreeMap<>(Map.of("__name__", "served_total", "n", "" + n)),
            (BEGIN_S + 60L * minute) * 1000,
            Double.doubleToRawLongBits(60.0 * minute * n));
      }
      assertThat(body.send(client, node.http()).statusCode()).isEqualTo(204);
    }
    Awaitility.await("dense blocks")
        .atMost(LIMIT)
        .until(() -> node.get("/api/v1/cluster/blocks").body().contains("\"dense\""));
    String delete = "/api/v1/admin/tsdb/delete_series?match%5B%5D=%7Bn=%221%22%7D";
    assertThat(node.post(delete).statusCode()).isEqualTo(204);
  }

  private Path convertedBackup(NodeProcess node) throws IOException {
    Path backups = Files.createDirectory(workshop.directory().resolve("backups"));
    Path converted = workshop.directory().resolve("converted");
    run("backup", "--to=" + backups, "--url=" + node.http());
    try (Stream<Path> made = Files.list(backups)) {
      Path backup =
          made.filter(each -> Files.exists(each.resolve("raft-tsdb.json")))
              .findFirst()
              .orElseThrow();
      run("convert", "" + backup, "--to=" + converted);
    }
    try (Stream<Path> blocks = Files.list(converted)) {
      for (Path block : blocks.filter(Files::isDirectory).toList()) {
        markAsOriginal(block.resolve("meta.json"));
      }
    }
    return converted;
  }

  private static void markAsOriginal(Path file) throws IOException {
    Config meta = ConfigFactory.parseFile(file.toFile());
    Map<String, Object> compaction = Map.of("level", 1, "sources", List.of(meta.getString("ulid")));
    Files.writeString(
        file,
        meta.withValue("compaction", ConfigValueFactory.fromMap(compaction))
            .root()
            .render(ConfigRenderOptions.concise()));
  }

  private static void run(String... arguments) throws IOException {
    var _ = ServerProcess.outputOf(NodeProcess.command(List.of(arguments)));
  }

  private void assertAnswersLike(NodeProcess node, Thanos query) throws Exception {
    for (String text : QUERIES) {
      Map<String, String> question =
          Map.of(
              "query",
              text,
              "start",
              "" + BEGIN_S,
              "end",
              "" + (BEGIN_S + 60 * MINUTES),
              "step",
              "170");
      ApiAnswer expected = ApiAnswer.of(client, node.http(), "/api/v1/query_range", question);
      ApiAnswer actual = ApiAnswer.of(client, query.http(), "/api/v1/query_range", question);
      assertThat(expected.hasResult()).isTrue();
      assertThat(actual.hasRemarks()).as("%s", actual).isFalse();
      assertThat(resultOf(actual)).as(text).isEqualTo(resultOf(expected));
    }
  }

  private static String resultOf(ApiAnswer answer) {
    return answer.body().get("data") instanceof Map<?, ?> data
        ? "" + data.get("result")
        : answer.error();
  }
}
