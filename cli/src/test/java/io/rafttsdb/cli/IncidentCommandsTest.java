package io.rafttsdb.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.http.TenantCheck;
import io.rafttsdb.node.settings.DistinctSources;
import io.rafttsdb.node.settings.RelabelingEndpoint;
import io.rafttsdb.node.settings.RelabelingReport;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.node.usage.MetricReport;
import io.rafttsdb.node.usage.SenderReport;
import io.rafttsdb.testing.Slow;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes with two shards. Faults reach every node, and the commands ask one. */
@Slow
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class IncidentCommandsTest {

  private static final String ESCAPE = "\u001b[2J";

  private static final String TEXT = "/api/v1/import/prometheus";

  @TempDir static Path directory;
  private static ImportCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster = new ImportCluster(directory, 3, "shards = 2, query.remote-shards-only = true");
    cluster.write("steady", 20);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static void send(String agent, String path, String text) throws Exception {
    for (int node = 0; node < 3; node++) {
      int to = node;
      await()
          .atMost(NodesInProcess.LIMIT)
          .until(() ->
              cluster.nodes.post(to, path, text.getBytes(UTF_8), "User-Agent", agent).statusCode()
                  != 503);
    }
  }

  @Test
  @Order(1)
  void refusalsAreCountedOnceWithTheirReasons() throws Exception {
    long nowMs = System.currentTimeMillis();
    cluster.ran(
        "settings",
        "receive_relabel_configs=- {source_labels: [__name__], regex: noise_v, action: drop}");
    send(
        "fast",
        "/api/v1/import/prometheus",
        "m{a=\"" + ESCAPE + "\"} 1 " + (nowMs + 3_600_000) + "\n");
    send(
        "mixed",
        "/write?precision=ms",
        "m v=1 "
            + (nowMs - Duration.ofDays(30).toMillis())
            + "\nbroken\nnoise v=1\nc v=1 "
            + nowMs
            + "\nc v=2 "
            + nowMs);
    send("lost", "/api/v1/otlp/v1/metrics", "?");
    assertThat(cluster.ran("senders"))
        .contains(
            "(fast): too new, 3 samples",
            " is after the limit of 20",
            "ahead",
            "(mixed): too old, 3 samples",
            " is before the limit of 20",
            "(mixed): invalid, 3 samples",
            "(mixed): conflicting, 3 samples",
            "(lost): malformed, 3 requests")
        .doesNotContain(ESCAPE);
    assertThat(cluster.ran("senders", "--search=mixed", "--json"))
        .contains("\"samples\":3,\"dropped\":3");
    assertThat(cluster.nodes.get(0, "/metrics").body())
        .contains("raft_tsdb_write_requests_total{status=\"415\"} 1");
    assertThat(cluster.run("overview").out())
        .contains("were refused in the last minutes", "nobody is notified");
  }

  @Test
  @Order(1)
  void resourcesThatShareSeriesAreReportedWithTheCommandThatMendsIt() throws Exception {
    cluster.ran("settings", "distinct_sources=false", "promote_resource_attributes=");
    String change = "distinct_sources=true";
    String[] advice = {"differ in \"queue.name\"", "raft-tsdb settings " + change};
    String[] anonymous = {"job \"broker\" have no instance", "service.instance.id"};

    await()
        .atMost(NodesInProcess.LIMIT)
        .until(
            () -> !DistinctSources.in(requireNonNull(cluster.nodes.shards(1).settings())).isOn());
    assertThat(exportQueues(0)).contains("queue.name", change).contains(anonymous[1]);
    assertThat(cluster.ran("senders")).contains(advice).contains(anonymous);
    assertThat(cluster.run("overview").out().replaceAll("\\s+", " "))
        .contains(advice)
        .contains(anonymous);
    assertThat(cluster.nodes.get(1, "/metrics").body())
        .contains("raft_tsdb_received_writes_warned_total{reason=\"shared_series\"} 1");
    long nowMs = System.currentTimeMillis();
    for (int i = 0; i < 3; i++) {
      var _ = exportQueues(nowMs + i);
    }
    assertThat(cluster.ran("senders")).containsPattern("shared series, \\d+ sample");

    cluster.ran("settings", change);
    long laterMs = System.currentTimeMillis() + DistinctSources.NOTICE.toMillis();
    await().atMost(NodesInProcess.LIMIT).until(() -> !exportQueues(laterMs).contains("queue.name"));
    // The switch may have ended the earlier series with a stale marker, which the format lacks.
    assertThat(cluster.ran("export", "--accept-loss", "sent_total"))
        .contains("queue_name=\"mail\"", "queue_name=\"orders\"");
  }

  @Test
  @Order(1)
  void stringsOfLineProtocolAreShownButAreNoProblemOfTheCluster() throws Exception {
    byte[] line = "system uptime_f\u00f6rmat=\"1:05\"".getBytes(UTF_8);
    assertThat(cluster.nodes.post(0, "/write", line).statusCode()).isEqualTo(204);
    assertThat(cluster.ran("senders")).contains("string fields", "\"uptime_f\u00f6rmat\" of");
    assertThat(cluster.run("overview").out()).doesNotContain("uptime_f");
  }

  private static String exportQueues(long timeMs) throws Exception {
    String queue =
        """
        {"resource": {"attributes": [{"key": "service.name", "value": {"stringValue": "broker"}},
                                     {"key": "queue.name", "value": {"stringValue": "%s"}}]},
         "scopeMetrics": [{"metrics": [{"name": "sent", "sum":
           {"aggregationTemporality": 2, "isMonotonic": true, "dataPoints": [{"asInt": 1, "timeUnixNano": %d}]}}]}]}
        """;
    byte[] body =
        ("{\"resourceMetrics\": ["
                + queue.formatted("mail", timeMs * 1_000_000)
                + ","
                + queue.formatted("orders", timeMs * 1_000_000)
                + "]}")
            .getBytes(UTF_8);
    return await()
        .atMost(NodesInProcess.LIMIT)
        .until(
            () ->
                cluster.nodes.post(
                    1, "/api/v1/otlp/v1/metrics", body, "Content-Type", "application/json"),
            answer -> answer.statusCode() == 200)
        .body();
  }

  @Test
  @Order(1)
  void aQueryOfAnotherNodeIsCanceledWithItsParts() throws Exception {
    long now = System.currentTimeMillis() / 1000;
    String query =
        ClusterClient.escaped(
            "sum(stddev_over_time(last_over_time(steady[9d])[2d:1s])) # " + ESCAPE);
    FutureTask<HttpResponse<String>> running =
        new FutureTask<>(() ->
            cluster.nodes.get(
                1,
                "/api/v1/query_range?step=1&start="
                    + (now + 200_000)
                    + "&end="
                    + (now + 210_000)
                    + "&query="
                    + query,
                "X-Dashboard-Uid",
                "board-17"));
    Thread.ofVirtual().start(running);
    String listed =
        await()
            .atMost(NodesInProcess.LIMIT)
            .pollDelay(Duration.ofSeconds(1))
            .until(() -> cluster.ran("queries"), out -> out.contains("n1/"));
    assertThat(listed).contains("board-17").doesNotContain(ESCAPE);
    String id = listed.substring(listed.indexOf("n1/")).split(" ", 2)[0];
    cluster.ran("queries", "--cancel", id);
    assertThat(running.get().body()).contains("canceled by an administrator");
    assertThat(cluster.failed("queries", "--cancel", id)).contains("may have ended");
    await()
        .atMost(Duration.ofSeconds(20))
        .until(() ->
            Thread.getAllStackTraces().values().stream()
                .flatMap(Stream::of)
                .noneMatch(frame -> frame.getClassName().contains("promql.eval")));
    assertThat(cluster.nodes.get(0, "/api/v1/query_trace?query=sum(steady)").body())
        .contains("\"shard\":0", "\"shard\":1");
  }

  private static String dropOf(String metric) {
    return "{source_labels: [__name__], regex: " + metric + ", action: drop}";
  }

  @Test
  @Order(1)
  void oneRelabelingRuleIsAddedAndRemovedBesideTheOthers() throws Exception {
    String own = "# Ours.\n- {regex: a, action: labeldrop}\n- {regex: a, action: labeldrop}\n";
    cluster.ran("settings", "receive_relabel_configs=" + own);
    String rule = dropOf("unwanted");

    assertThat(cluster.ran("relabel", "add", "- " + rule)).contains("Added rule 3 of 3: " + rule);
    assertThat(cluster.ran("relabel", "add", rule)).contains("Nothing changed", "rule 3 of 3");
    assertThat(cluster.ran("relabel", "list")).hasLineCount(3).contains("3  " + rule);
    cluster.write("unwanted", 1);
    assertThat(cluster.values("unwanted")).isEmpty();
    assertThat(cluster.failed("relabel", "add", "{action: dorp}")).contains("unknown action dorp");
    assertThat(cluster.failed("relabel", "remove", dropOf("other"))).contains("no such rule");
    assertThat(cluster.failed("relabel", "remove", "4")).contains("has no rule 4");
    assertThat(cluster.failed("relabel", "remove", "{regex: a, action: labeldrop}"))
        .contains("[1, 2] are equal");
    String moved = RelabelingEndpoint.PATH + "?number=2&rule=" + ClusterClient.escaped(rule);
    assertThat(cluster.nodes.delete(1, moved).body()).contains("no longer rule 2");

    assertThat(cluster.ran("relabel", "remove", rule)).contains("Removed rule 3 of 3: " + rule);
    assertThat(cluster.ran("settings")).contains(own).doesNotContain("unwanted");
    cluster.ran("relabel", "remove", "2");
    cluster.ran("relabel", "remove", "1");
    assertThat(cluster.ran("relabel", "list")).contains("no relabeling rules");

    cluster.ran("settings", "receive_relabel_configs= \n");
    assertThat(cluster.ran("relabel", "add", rule)).contains("Added rule 1 of 1");
    cluster.ran("relabel", "remove", rule);
  }

  @Test
  @Order(1)
  void rulesThatAreAddedAtOnceOnAllNodesAreAllKept() throws Exception {
    cluster.ran("settings", "receive_relabel_configs=");
    List<String> rules = IntStream.range(0, 9).mapToObj(i -> dropOf("m" + i)).toList();
    List<Callable<String>> additions = new ArrayList<>();
    for (String rule : rules) {
      int node = additions.size() % 3;
      String path = RelabelingEndpoint.PATH + "?rule=" + ClusterClient.escaped(rule);
      additions.add(() -> cluster.nodes.post(node, path, new byte[0]).body());
    }
    try (ExecutorService operators = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<String> answer : operators.invokeAll(additions)) {
        assertThat(JsonRecords.read(answer.get(), RelabelingReport.Edit.class).changed()).isTrue();
      }
    }

    assertThat(cluster.ran("relabel", "list")).hasLineCount(rules.size()).contains(rules);
  }

  @Test
  @Order(2)
  void anExplodingMetricIsNamedAndDeleted() throws Exception {
    cluster.run("overview");
    cluster.ran("settings", "max_global_series_per_user=1000");
    cluster.write("clicks", 850);
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() ->
            assertThat(cluster.run("overview").out())
                .contains("Over 80 %", "clicks (850)", "max_global_series_per_user has changed"));
    assertThat(cluster.ran("senders", "--search=Java")).containsPattern("text .* 8[5-9]\\d ");
    cluster.ran("settings", "max_global_series_per_metric=1000");
    cluster.write("steady", 20);
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(
            () -> cluster.run("overview").out().contains("80 % of max_global_series_per_metric"));
    cluster.ran("import", cluster.text("clicks", 0, 3));
    assertThat(cluster.failed("delete", "clicks"))
        .contains("851 series of 1 metric", "--yes")
        .containsAnyOf(
            ImportCluster.time(0).toString().substring(0, 16),
            ImportCluster.time(0).minusSeconds(60).toString().substring(0, 16));
    cluster.ran("delete", "clicks", "--dry-run", "--yes");
    assertThat(cluster.values("clicks")).hasSize(853);
    assertThat(
            cluster.ran(
                "delete", "clicks", "--yes", "--free-disk", "--start", "" + ImportCluster.time(1)))
        .contains("Memory is free now", "If a node still runs 0.4.0");
    assertThat(cluster.values("clicks")).containsExactly("0");
    // Head GC removes the deleted series over the next entries, so they may be listed or gone.
    assertThat(cluster.run("overview").out())
        .containsPattern("most series in the Head: (clicks, without recent samples|steady) \\(")
        .doesNotContain("clicks (");
    assertThat(cluster.ran("delete", "absent", "--free-disk")).contains("rewritten");
    cluster.write("steady", 20);
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(() -> !cluster.run("overview").out().contains("Over 80 %"));

    long lateMs = System.currentTimeMillis() - Duration.ofDays(1).toMillis();
    StringBuilder backlog = new StringBuilder();
    for (int i = 0; i < 100; i++) {
      backlog.append("ended{i=\"" + i + "\"} 1 " + lateMs + "\n");
    }
    send("backlog", TEXT, backlog.toString());
    assertThat(cluster.run("overview").out()).contains("ended, without recent samples (100)");
  }

  private static void writeAs(String tenant, String text) {
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(() ->
            cluster
                    .nodes
                    .post(0, TEXT, text.getBytes(UTF_8), TenantCheck.HEADER, tenant)
                    .statusCode()
                == 204);
  }

  @Test
  @Order(3)
  void aDeleteNamesItsTenantsAndATenantIsRemovedWithItsRules() throws Exception {
    assertThat(cluster.failed("tenants", "gone", "--remove", "--yes")).contains("has no tenants");
    cluster.ran("settings", "--yes", "tenant_label=team", "max_series_overrides=gone=50");
    writeAs("gone", "# HELP logins of-gone\nlogins{a=\"1\"} 1\nlogins{a=\"2\"} 1\n");
    writeAs("shop", "logins 1\n");
    cluster.ran("import", cluster.text("logins{team=\"gone\"}", 0, 3));
    assertThat(cluster.ran("delete", "logins", "--dry-run", "--start", "" + ImportCluster.time(0)))
        .containsPattern("gone +3\\s+shop +1")
        .contains(
            "reaches 2 tenants", "delete 'logins{team=\"gone\"}' --start " + ImportCluster.time(0));
    assertThat(cluster.ran("delete", "logins{team='shop'}", "--dry-run")).doesNotContain("warning");

    assertThat(cluster.failed("tenants", "gone", "--remove")).contains("of 1 metric", "--yes");
    assertThat(cluster.values("logins")).hasSize(6);
    assertThat(cluster.ran("tenants", "gone", "--remove", "--yes"))
        .contains("Removed tenant gone", "still names it");
    assertThat(cluster.ran("tenants", "gone", "--remove", "--yes"))
        .contains("of 0 metrics", "check its name");
    assertThat(cluster.ran("export", "logins")).contains("shop").doesNotContain("gone");
    assertThat(cluster.nodes.get(1, "/api/v1/metadata").body()).doesNotContain("of-gone");
  }

  private static MetricReport metricsOf(String tenant) throws Exception {
    return JsonRecords.read(
        cluster.ran("metrics", "--json", "--tenant", tenant), MetricReport.class);
  }

  @Test
  @Order(4)
  void unreadMetricsAreKnownAcrossNodesAndRestartsForEachTenant() throws Exception {
    writeAs("red", "named 1\nmatched{job=\"j\"} 1\nidle{a=\"1\"} 1\nidle{a=\"2\"} 1\n");
    writeAs("blue", "named 1\nmatched{job=\"j\"} 1\n");
    String query = "/api/v1/query?query=" + ClusterClient.escaped("named or {job='j'}");
    assertThat(cluster.nodes.get(2, query, TenantCheck.HEADER, "red").statusCode()).isEqualTo(200);

    cluster.nodes.stop(2);
    assertThat(cluster.failed("metrics", "--unread")).isEmpty();
    assertThat(cluster.run("metrics", "--unread").err()).contains("without the record of n2");
    assertThat(cluster.ran("metrics", "--tenant", "red")).containsPattern("idle +2 +unknown");
    long restartMs = System.currentTimeMillis();
    cluster.nodes.start(2);
    cluster.nodes.awaitReady(2);

    MetricReport red =
        await()
            .atMost(NodesInProcess.LIMIT)
            .until(() -> metricsOf("red"), report -> report.silentNodes().isEmpty());
    assertThat(red.knownSinceMs()).isLessThan(restartMs);
    assertThat(red.metrics())
        .extracting(each -> each.name() + " " + each.series() + " " + each.unread())
        .containsExactly("idle 2 true", "matched 1 false", "named 1 false");
    assertThat(cluster.ran("delete", "--dry-run", "idle")).contains("2 series");
    assertThat(cluster.ran("metrics", "--unread", "--start", "30d ago")).contains("after --start");
    assertThat(metricsOf("blue").metrics()).hasSize(2).allMatch(MetricReport.Metric::unread);
    assertThat(cluster.ran("metrics", "--unread"))
        .containsPattern("idle +2 +unread")
        .contains("All reads are known since", "less than a week")
        .doesNotContain("named", "matched");
    assertThat(cluster.ran("metrics", "--unread", "--start", "" + restartMs))
        .containsPattern("named +2 .* ago +query");
  }

  @Test
  @Order(4)
  void moreSendersThanOneReplyListsAddUp() throws Exception {
    int count = 520;
    for (int i = 0; i < count; i++) {
      for (int node = 0; node < 3; node++) {
        cluster.nodes.post(node, "/api/v1/otlp/v1/metrics", new byte[1], "User-Agent", "many-" + i);
      }
    }
    SenderReport report =
        JsonRecords.read(cluster.ran("senders", "--search=many-", "--json"), SenderReport.class);
    assertThat(report.senders().size() + report.omitted()).isEqualTo(count);
    assertThat(report.senders()).allMatch(each -> each.refusals().getFirst().count() == 3);
  }

  @Test
  @Order(5)
  void allOfItWorksWithoutAMajority() throws Exception {
    assertThat(cluster.ran("report", "--to=" + directory.resolve("all.zip")))
        .doesNotContain("Missing");
    cluster.nodes.stop(1);
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() ->
            assertThat(cluster.failed("overview"))
                .contains("n1 does not answer. The other nodes are a majority"));
    cluster.nodes.stop(2);
    assertThat(cluster.failed("overview"))
        .contains("Too few nodes answer for a majority", "docs/recovery.md")
        .doesNotContain("are a majority", "earlier release");
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(() -> cluster.nodes.get(0, "/-/ready").statusCode() != 200);
    assertThat(cluster.failed("overview"))
        .contains("n1 does not answer", "n0 is not ready", "Disk of n0");
    assertThat(cluster.ran("senders")).contains("did not answer: n1, n2");
    Path report = directory.resolve("one.zip");
    assertThat(cluster.ran("report", "--to=" + report))
        .contains("n2 does not answer")
        .doesNotContain("n0/");
    try (ZipFile zip = new ZipFile(report.toFile())) {
      assertThat(zip.size()).isGreaterThanOrEqualTo(10);
      assertThat(zip.getInputStream(zip.getEntry("n0/vitals.json")))
          .asString(UTF_8)
          .contains("retention_time");
    }
  }
}
