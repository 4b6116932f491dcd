package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.QueryResult;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.PrometheusProcess;
import io.rafttsdb.testing.ServerProcess;
import io.rafttsdb.testing.Slow;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * History with pods that come and go moves by the steps of docs/moving.md, and then gives
 * Prometheus's answers.
 */
@Slow
final class MovingTest {

  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final List<String> QUERIES =
      List.of(
          "sum by (pod) (served_total)",
          "count(served_total)",
          "sum(rate(served_total[5m]))",
          "sum(increase(served_total[30m]))",
          "sum(count_over_time(served_total[7m]))",
          "sum(served_total{cluster='logs'})");

  @RegisterExtension final Workshop workshop = new Workshop();

  private final Instant start = Instant.now().minusSeconds(3600).truncatedTo(ChronoUnit.SECONDS);

  @Test
  void fromPrometheus() throws Exception {
    Prometheus prometheus = prometheus();
    URI node =
        imported(
            Prometheus.dataOf(workshop).resolve("snapshots/" + prometheus.snapshot()),
            "--external-label",
            "cluster=shop");
    assertSameAnswers(prometheus.http(), node);
    assertThat(answer(node, "count(served_total{cluster='shop'})"))
        .isEqualTo(answer(prometheus.http(), "count(served_total{cluster=''})"));
  }

  @Test
  @Nightly
  void fromVictoriaMetrics() throws Exception {
    URI source = URI.create("http://127.0.0.1:" + workshop.ports().next());
    workshop
        .process(
            "victoria-metrics",
            List.of(
                VmagentTest.programOrSkip("victoria-metrics").toString(),
                "-httpListenAddr=" + source.getAuthority(),
                "-storageDataPath=" + workshop.directory().resolve("vm")))
        .start();
    Prometheus prometheus = prometheus();
    writeHistory(source);
    Path export = workshop.directory().resolve("export.jsonl");
    try (HttpClient http = HttpClient.newHttpClient()) {
      HttpRequest all =
          HttpRequest.newBuilder(
                  source.resolve(
                      "/api/v1/export?max_rows_per_line=100000&match[]=%7B__name__!=''%7D"))
              .build();
      await()
          .atMost(LIMIT)
          .untilAsserted(() -> {
            http.send(
                HttpRequest.newBuilder(source.resolve("/internal/force_flush")).build(),
                BodyHandlers.discarding());
            assertThat(Files.writeString(export, http.send(all, BodyHandlers.ofString()).body()))
                .content()
                .hasLineCount(11)
                .contains("null");
          });
    }
    assertSameAnswers(prometheus.http(), imported(export));
  }

  private Prometheus prometheus() throws Exception {
    Prometheus prometheus =
        workshop.use(
            Prometheus.startAsReceiver(
                workshop, PrometheusProcess.PROGRAM.orSkip(), "--web.enable-admin-api"));
    writeHistory(prometheus.http());
    return prometheus;
  }

  /** A pod is replaced every five minutes, beside a steady one with a label cluster of its own. */
  private void writeHistory(URI to) throws Exception {
    List<TimeSeries> series =
        new ArrayList<>(
            List.of(
                series(
                    Map.of("__name__", "served_total", "pod", "db", "cluster", "logs"), 0, 100)));
    for (int pod = 0; pod < 10; pod++) {
      series.add(series(Map.of("__name__", "served_total", "pod", "web-" + pod), 10 * pod, 10));
    }
    try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(List.of(to)))) {
      assertThat(client.write(RemoteWriteRequest.of(series), LIMIT))
          .isInstanceOf(WriteOutcome.Acknowledged.class);
    }
  }

  private TimeSeries series(Map<String, String> labels, int first, int scrapes) {
    return new TimeSeries(
        labels,
        IntStream.rangeClosed(0, scrapes)
            .mapToObj(i ->
                Sample.ofBits(
                    start.toEpochMilli() + 123 + 30_000L * (first + i),
                    i == scrapes ? Sample.STALE_BITS : Double.doubleToLongBits(1000 + 30.0 * i)))
            .toList());
  }

  private URI imported(Path source, String... options) throws Exception {
    NodeProcess node = workshop.cluster(1, "admin-api = true").start().awaitLeader();
    List<String> command =
        new ArrayList<>(List.of("import", source.toString(), "--url=" + node.http()));
    command.addAll(List.of(options));
    ServerProcess importing = workshop.process("import", NodeProcess.command(command));
    importing.start();
    assertThat(importing.awaitExit()).isZero();
    return node.http();
  }

  private void assertSameAnswers(URI prometheus, URI node) throws Exception {
    for (String query : QUERIES) {
      Map<String, Double> expected = answer(prometheus, query);
      Map<String, Double> found = answer(node, query);
      assertThat(found).as(query).hasSizeGreaterThan(40).containsOnlyKeys(expected.keySet());
      expected.forEach((point, value) ->
          assertThat(found.get(point)).as("%s at %s", query, point).isCloseTo(value, within(1e-9)));
    }
  }

  private Map<String, Double> answer(URI server, String query) throws Exception {
    Map<String, Double> points = new TreeMap<>();
    try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(List.of(server)))) {
      QueryResult result =
          client.queryRange(
              query,
              start,
              start.plusSeconds(3500),
              Duration.ofMinutes(1),
              new ReadOptions(Consistency.LINEARIZABLE, LIMIT));
      for (TimeSeries series : ((QueryResult.Matrix) result.value()).series()) {
        series
            .samples()
            .forEach(
                sample -> points.put(series.labels() + " " + sample.timestampMs(), sample.value()));
      }
    }
    return points;
  }
}
