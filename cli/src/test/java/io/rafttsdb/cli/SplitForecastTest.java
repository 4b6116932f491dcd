package io.rafttsdb.cli;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.rafttsdb.cli.Program.Run;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.admission.HeadGauge.HeadRoom;
import io.rafttsdb.node.cluster.split.ScaleOutEndpoint;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.testing.Slow;
import java.io.File;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The forecast beside a real split, of a Head that is just below the level that closes it. */
@Slow
final class SplitForecastTest {

  private static final int REQUESTS = 25;
  private static final int REQUEST_SERIES = 1000;

  @Test
  void aSplitThatClosesTheHeadNeedsForceAndEndsAsPredicted(@TempDir Path directory)
      throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "")) {
      nodes.startAll();
      fill(nodes);
      long before = headBytes(nodes);
      nodes.stop(0);
      long limitBytes = (long) ((before + 1000) / HeadRoom.CLOSED_FRACTION);
      nodes.startWith(0, "storage.head-bytes-max = " + limitBytes);

      HttpResponse<String> preview =
          await()
              .atMost(LIMIT)
              .until(() -> ask(nodes, "dry_run=true&force=true"), each -> each.statusCode() == 200);
      JsonNode forecast =
          JsonRecords.read(preview.body(), JsonNode.class).requiredAt("/forecast/0");
      assertThat(forecast.required("headBytes").asLong()).isEqualTo(before);
      assertThat(ask(nodes, "force=false").statusCode()).isEqualTo(409);
      assertThat(ask(nodes, "force=yes").statusCode()).isEqualTo(400);
      assertThat(run(nodes, ExitCode.NOT_DONE, "--yes").out()).contains("Head of n0", "--force");
      assertThat(nodes.shards(0).hasScaledOut()).isFalse();

      assertThat(run(nodes, ExitCode.OK, "--yes --force").out())
          .contains("HEAD AFTER", "SPARE DISK", "n0 will be too full for new series");

      long growth = forecast.required("headBytesAfter").asLong() - before;
      assertThat(headBytes(nodes) - before).isBetween(growth * 9 / 10, growth);
      assertThat(nodes.get(0, ClusterClient.STATUS).body()).contains("\"head\" : \"closed\"");
      long childrenBytes = 0;
      for (int child = 1; child <= 3; child++) {
        childrenBytes += sizeOf(nodes.dataOf(0).resolve("shard-" + child).toFile());
      }
      long diskBytes = forecast.required("diskBytes").asLong();
      assertThat(childrenBytes).isBetween(diskBytes / 3, diskBytes);
    }
  }

  /** A pod's series go to all children, and each of them stores its labels and timestamps. */
  @ParameterizedTest
  @CsvSource({"prometheus, 200, 1, 500", "dense, 200, 1, 500", "dense, 3, 3000, 1"})
  void blocksGrowNoMoreThanPredicted(
      String encoding, int pods, int scrapes, int nameLength, @TempDir Path directory)
      throws Exception {
    try (NodesInProcess nodes =
        new NodesInProcess(
            directory, 1, "admin-api = true, storage.block-encoding = " + encoding)) {
      nodes.startAll();
      await().atMost(LIMIT).until(() -> ask(nodes, "dry_run=true").statusCode() == 200);
      Path file =
          Files.writeString(directory.resolve("pods.prom"), samples(pods, scrapes, nameLength));
      Run imported = Program.run("import", "" + file, "--url", "" + nodes.uri(0, ""));
      assertThat(imported.exitCode()).as("%s", imported).isZero();
      JsonNode forecast =
          JsonRecords.read(ask(nodes, "dry_run=true").body(), JsonNode.class).required("retention");

      var _ = run(nodes, ExitCode.OK, "--yes");

      await()
          .atMost(LIMIT)
          .until(() -> children(nodes).allMatch(each -> each.inheritedBlocks().isEmpty()));
      assertThat(children(nodes).mapToLong(each -> each.share(BlockFacts::sizeBytes)).sum())
          .isBetween(
              forecast.required("blockBytes").asLong() * 3 / 2,
              forecast.required("blockBytesAfter").asLong());
    }
  }

  @Test
  void labelIndexesGrowAsPredictedAndFitAHeapWithALowHeadLimit(@TempDir Path directory)
      throws Exception {
    try (NodesInProcess nodes =
        new NodesInProcess(directory, 1, "storage.head-bytes-max = 32MiB")) {
      nodes.startAll();
      StringBuilder lines = new StringBuilder();
      for (int i = 0; i < 24_000; i++) {
        lines.append(
            "m%1$d{a=\"%2$d\",b=\"%2$d\",c=\"%2$d\",d=\"%2$d\",e=\"%2$d\",f=\"%2$d\"} 1\n"
                .formatted(i % 8, i / 8));
      }
      byte[] body = lines.toString().getBytes(UTF_8);
      await()
          .atMost(LIMIT)
          .until(() -> nodes.post(0, "/api/v1/import/prometheus", body).statusCode() == 204);
      await().atMost(LIMIT).until(() -> ask(nodes, "dry_run=true").statusCode() == 200);

      HttpResponse<String> many =
          nodes.post(0, ScaleOutEndpoint.PATH + "?shards=12&dry_run=true", new byte[0]);
      assertThat(many.statusCode()).isEqualTo(200);

      long predicted = uncountedBytes(nodes, 0, 3);
      var _ = run(nodes, ExitCode.OK, "--yes");
      assertThat(IntStream.of(1, 2, 3).mapToLong(child -> uncountedBytes(nodes, child, 1)).sum())
          .isPositive()
          .isBetween(predicted * 9 / 10, predicted * 11 / 10);
    }
  }

  private static long uncountedBytes(NodesInProcess nodes, int shard, int children) {
    ShardReader storage = nodes.shards(0).replica(shard).orElseThrow().storage();
    return storage.labelCounts().spread().uncountedBytes(storage.stats().seriesCount(), children);
  }

  private static Stream<Manifest> children(NodesInProcess nodes) {
    return Stream.of(1, 2, 3)
        .map(shard -> nodes.shards(0).replica(shard).orElseThrow().storage().manifest());
  }

  private static String samples(int pods, int scrapes, int nameLength) {
    long startMs =
        Instant.now().truncatedTo(ChronoUnit.DAYS).minus(Duration.ofDays(2)).toEpochMilli();
    SplittableRandom jitter = new SplittableRandom(1);
    StringBuilder lines = new StringBuilder();
    for (int i = 0; i < scrapes * pods; i++) {
      long timeMs = startMs + i / pods * 2000L + jitter.nextInt(2000);
      for (int metric = 0; metric < 20; metric++) {
        lines.append(
            "m%d{pod=\"%d%s\"} 1 %d\n".formatted(metric, i % pods, "x".repeat(nameLength), timeMs));
      }
    }
    return lines.toString();
  }

  private static void fill(NodesInProcess nodes) {
    long nowMs = System.currentTimeMillis();
    String padding = "x".repeat(300);
    for (int request = 0; request < REQUESTS; request++) {
      StringBuilder lines = new StringBuilder();
      for (int i = 0; i < REQUEST_SERIES; i++) {
        lines.append("m{id=\"" + request + padding + i + "\"} 1 " + nowMs + "\n");
      }
      byte[] body = lines.toString().getBytes(UTF_8);
      await()
          .atMost(LIMIT)
          .until(() -> nodes.post(0, "/api/v1/import/prometheus", body).statusCode() == 204);
    }
  }

  private static HttpResponse<String> ask(NodesInProcess nodes, String parameters)
      throws Exception {
    return nodes.post(0, ScaleOutEndpoint.PATH + "?shards=3&" + parameters, new byte[0]);
  }

  private static Run run(NodesInProcess nodes, int exitCode, String flags) {
    String line = "scale-out --shards 3 " + flags + " --url " + nodes.uri(0, "");
    Run run = Program.run(line.split(" ", -1));
    assertThat(run.exitCode()).as("%s", run).isEqualTo(exitCode);
    return run;
  }

  private static long headBytes(NodesInProcess nodes) {
    return nodes.shards(0).localReplicas().stream().mapToLong(HeadGauge::countedBytes).sum();
  }

  private static long sizeOf(File file) {
    File[] inside = file.listFiles();
    return inside == null
        ? file.length()
        : Arrays.stream(inside).mapToLong(SplitForecastTest::sizeOf).sum();
  }
}
