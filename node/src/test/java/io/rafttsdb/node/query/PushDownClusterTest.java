package io.rafttsdb.node.query;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.security.TestAuthority;
import io.rafttsdb.node.security.User.Role;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.ShardRouting;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.testing.Slow;
import io.rafttsdb.wire.Snappy;
import io.rafttsdb.wire.WriteMessage;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Push-down on two nodes with three shards, which each node reads from the other. */
@Slow
class PushDownClusterTest {
  private static final String RECEIVED = "raft_tsdb_remote_shard_received_bytes_total";
  private static final String PUSHED = "raft_tsdb_pushdown_queries_total{result=\"pushed\"}";
  private static final String DECLINED = "raft_tsdb_pushdown_queries_total{result=\"declined\"}";
  private static final String CACHE_HITS = "raft_tsdb_range_cache_queries_total{result=\"hit\"}";
  private static final String PARTIAL_HITS =
      "raft_tsdb_range_cache_queries_total{result=\"partial\"}";
  private static final long END_S = System.currentTimeMillis() / 1000 - 30;
  private static final int FEW = 100;

  @TempDir static Path directory;
  private static NodesInProcess nodes;
  private static String secretOfJob3;

  @BeforeAll
  static void start() throws Exception {
    TestAuthority authority = TestAuthority.in(directory.resolve("certificates"));
    authority.certify("n1");
    String more =
        "shards = 3\nadmin-api = true\nquery.remote-shards-only = true\n"
            + TestAuthority.configuration(authority.certify("n0")).replace("n0.", "NODE.");
    String admin = authority.add("admin", Role.ADMIN);
    secretOfJob3 = authority.add("team", UserLabel.parse("job=job-3"), Role.ADMIN);
    nodes = new NodesInProcess(directory, 2, more, authority.client(), admin);
    nodes.startAll();
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(() -> nodes.shards(0).clusterVersion() == ClusterVersions.KNOWN);
    storeCounters(nodes, "few", FEW);
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  @Test
  void pushDownCutsTheBytesOfASumOfRatesAHundredfold() throws Exception {
    storeCounters(nodes, "m", 10_000);
    // With a regular expression for the name, the same query is not aggregated there.
    long plain = receivedBytes("sum by (job) (rate({__name__=~\"m\"}[5m]))");
    long pushed = receivedBytes("sum by (job) (rate(m[5m]))");
    System.out.printf(
        "bytes from the shards: %d for the rates, %d for their sums%n", plain, pushed);
    assertThat(pushed).isPositive().isLessThan(plain / 100);
  }

  private static long receivedBytes(String query) throws Exception {
    long before = metric(nodes, 0, RECEIVED);
    assertThat(get(nodes, 0, hour(query, END_S))).contains("job-0", "job-9");
    return metric(nodes, 0, RECEIVED) - before;
  }

  @Test
  void aLongWindowSendsItsResultsAndNotItsSamples() throws Exception {
    long start = metric(nodes, 0, RECEIVED);
    assertThat(get(nodes, 0, instant("few[1h]"))).contains("host-99");
    long middle = metric(nodes, 0, RECEIVED);
    // The second is declined, since its sum might overflow.
    for (String query :
        List.of(
            "topk(1, count_over_time(few[1h]))",
            "240 * group(sum(1e300 * count_over_time(few[1h])))")) {
      long before = metric(nodes, 0, RECEIVED);
      assertThat(get(nodes, 0, instant(query))).contains("\"240\"]");
      assertThat(metric(nodes, 0, RECEIVED) - before).isLessThan((middle - start) / 5);
    }
  }

  @Test
  void aRestrictedUserGetsOnlyTheirColumns() throws Exception {
    String path = instant("count_values('n', count_over_time(few[1h]))");
    assertThat(nodes.get(0, path, "Authorization", "Bearer " + secretOfJob3).body())
        .contains("\"10\"]");
  }

  @Test
  void plainSelectionsTravelWithTheAggregates() throws Exception {
    long before = metric(nodes, 0, PUSHED);
    assertThat(get(nodes, 0, instant("count(few <= on (job) group_left max by (job) (few))")))
        .contains("\"100\"]");
    assertThat(metric(nodes, 0, PUSHED)).isGreaterThan(before);
  }

  @Test
  void aRestrictedUserAggregatesOnlyTheirSeries() throws Exception {
    assertThat(
            nodes.get(0, instant("count(few)"), "Authorization", "Bearer " + secretOfJob3).body())
        .contains("\"10\"]");
  }

  @Test
  void metricsWithEqualLabelsInDifferentShardsCollideAsOnOneNode() throws Exception {
    Map<Integer, String> byShard = new HashMap<>();
    for (int i = 0; byShard.size() < 2; i++) {
      byShard.put(
          ShardRouting.shardOf(Labels.of("__name__", "twin" + i, "job", "a"), 3), "twin" + i);
    }
    for (String name : byShard.values()) {
      store(name, END_S - 60, 1);
      store(name, END_S, 2);
    }
    HttpResponse<String> answer = nodes.get(0, instant("sum(rate({job=\"a\"}[5m]))"));
    assertThat(answer.statusCode()).isEqualTo(422);
    assertThat(answer.body()).contains("vector cannot contain metrics with the same labelset");
  }

  @Test
  void aContinuedCachedResultHasTheBitsOfAnotherNodesFreshOne() throws Exception {
    String query = "avg by (job) (rate(few[5m]))";
    var _ = get(nodes, 0, hour(query, END_S - 600));
    long before = metric(nodes, 0, PARTIAL_HITS);
    assertThat(get(nodes, 0, hour(query, END_S)))
        .contains("job-9")
        .isEqualTo(get(nodes, 1, hour(query, END_S)));
    assertThat(metric(nodes, 0, PARTIAL_HITS)).isEqualTo(before + 1);
  }

  @Test
  void subqueriesTakeTheEvaluationIntervalInShardsAndInTheCache() throws Exception {
    String panel = hour("max(count_over_time(few[2m:]))", END_S);
    String columns = instant("count_over_time(few[1h:]) + 0 * rate(few[5m])");
    assertThat(get(nodes, 0, panel)).contains("\"2\"]").doesNotContain("\"8\"]");

    setEvaluationInterval(nodes, "15s");

    assertThat(get(nodes, 0, panel)).contains("\"8\"]").doesNotContain("\"2\"]");
    assertThat(get(nodes, 0, columns)).contains("\"240\"]", "(1:38)");
    assertThat(get(nodes, 0, "/api/v1/format_query?query=few%5B1h:%5D")).contains("few[1h:]");
  }

  private static void setEvaluationInterval(NodesInProcess cluster, String interval)
      throws Exception {
    String path = "/api/v1/cluster/settings?evaluation_interval=" + interval;
    assertThat(cluster.post(0, path, new byte[0]).statusCode()).isEqualTo(200);
  }

  @Test
  void aDeclinedQueryIsNeitherJoinedNorCached() throws Exception {
    store("huge", END_S - 1800, 7);
    store("huge", END_S, 1e308);
    var _ = get(nodes, 0, hour("sum(huge)", END_S - 600));
    long hits = metric(nodes, 0, CACHE_HITS) + metric(nodes, 0, PARTIAL_HITS);
    long declined = metric(nodes, 0, DECLINED);
    for (int i = 0; i < 2; i++) {
      assertThat(get(nodes, 0, hour("sum(huge)", END_S))).contains("\"7\"]", END_S + ",\"1");
    }
    assertThat(metric(nodes, 0, DECLINED)).isEqualTo(declined + 2);
    assertThat(metric(nodes, 0, CACHE_HITS) + metric(nodes, 0, PARTIAL_HITS)).isEqualTo(hits);
  }

  /**
   * On a cluster of its own, without the test switch; its rules would disturb the others' metrics.
   */
  @Test
  void queriesAndRulesPushDownOnceTheNumberOfCopiesIsSet(@TempDir Path own) throws Exception {
    try (NodesInProcess three = new NodesInProcess(own, 3, "admin-api = true")) {
      three.startAll();
      storeCounters(three, "few", FEW);
      String highest = hour("max by (job) (rate(few[5m]))", END_S);
      String unsplit = get(three, 0, highest);
      assertThat(metric(three, 0, PUSHED)).isZero();

      three.startScaleOut("shards=2&replicas=3");
      three.awaitScaleOut();
      for (int node : List.of(0, 1, 2)) {
        await()
            .atMost(NodesInProcess.LIMIT)
            .until(() -> three.shards(node).placement().replicas() == 3);
        assertThat(get(three, node, highest)).isEqualTo(unsplit);
        assertThat(metric(three, node, PUSHED)).isOne();
      }
      assertRulesSeeUncommittedResults(three);
    }
  }

  private static void assertRulesSeeUncommittedResults(NodesInProcess three) throws Exception {
    String group =
        """
        name: g
        interval: 1s
        rules:
        - { record: first, expr: "count(last_over_time(few[1h])) + time()" }
        - { record: second, expr: "round(max(first) - time()) + count(last_over_time(few[1h]))" }
        - { record: third, expr: "second + group(sum(last_over_time(few[1h]) * 1e300))" }
        - { record: steps, expr: "max(count_over_time(last_over_time(few[1h])[1m:]))" }
        """;
    setEvaluationInterval(three, "5s");
    assertThat(three.post(0, "/config/v1/rules/ns", group.getBytes(UTF_8)).statusCode())
        .isEqualTo(202);
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(
            () -> assertThat(get(three, 0, "/api/v1/query?query=third")).contains("\"201\"]"));
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(
            () -> assertThat(get(three, 0, "/api/v1/query?query=steps")).contains("\"12\"]"));
    assertThat(metric(three, 0, DECLINED) + metric(three, 1, DECLINED) + metric(three, 2, DECLINED))
        .isPositive();
  }

  /** Counters of ten jobs, scraped every 15 s for 65 minutes. */
  private static void storeCounters(NodesInProcess cluster, String name, int count) {
    SplittableRandom random = new SplittableRandom(1);
    for (int first = 0; first < count; first += FEW) {
      WriteMessage message = new WriteMessage();
      for (int i = first; i < first + FEW; i++) {
        message.beginSeries();
        Labels.of("__name__", name, "instance", "host-" + i, "job", "job-" + i % 10)
            .forEach(message::label);
        double value = 0;
        for (long timeS = END_S - 3900; timeS <= END_S; timeS += 15) {
          value += random.nextInt(100);
          message.sample(timeS * 1000, Double.doubleToRawLongBits(value));
        }
        message.endSeries();
      }
      send(cluster, message);
    }
  }

  private static void store(String name, long timeS, double value) {
    WriteMessage message = new WriteMessage();
    message.beginSeries();
    Labels.of("__name__", name, "job", "a").forEach(message::label);
    message.sample(timeS * 1000, Double.doubleToRawLongBits(value));
    message.endSeries();
    send(nodes, message);
  }

  private static void send(NodesInProcess cluster, WriteMessage message) {
    byte[] plain = message.build();
    byte[] body = new Snappy().compress(plain, plain.length);
    String[] headers = {"Content-Type", "application/x-protobuf", "Content-Encoding", "snappy"};
    await()
        .pollDelay(Duration.ZERO)
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() ->
            assertThat(cluster.post(0, "/api/v1/write", body, headers).statusCode())
                .isEqualTo(204));
  }

  private static String instant(String query) {
    return "/api/v1/query?time=" + END_S + "&query=" + URLEncoder.encode(query, UTF_8);
  }

  private static String hour(String query, long endS) {
    return "/api/v1/query_range?step=60&start=%d&end=%d&query=%s"
        .formatted(endS - 3600, endS, URLEncoder.encode(query, UTF_8));
  }

  private static String get(NodesInProcess cluster, int node, String path) throws Exception {
    HttpResponse<String> answer = cluster.get(node, path);
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
    return answer.body();
  }

  private static long metric(NodesInProcess cluster, int node, String series) throws Exception {
    String line =
        get(cluster, node, "/metrics")
            .lines()
            .filter(each -> each.startsWith(series + " "))
            .findFirst()
            .orElseThrow();
    return (long) Double.parseDouble(line.substring(series.length()));
  }
}
