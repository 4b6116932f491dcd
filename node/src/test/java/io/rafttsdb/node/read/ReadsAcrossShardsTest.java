package io.rafttsdb.node.read;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.admission.PooledBudget;
import io.rafttsdb.node.api.ReadToken;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.ingest.RawHistogram;
import io.rafttsdb.node.ingest.RawRequest;
import io.rafttsdb.node.query.RuleOwner;
import io.rafttsdb.node.security.TestAuthority;
import io.rafttsdb.node.security.User.Role;
import io.rafttsdb.promql.value.QueryResult;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.testing.Slow;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Three nodes with TLS go from one shard to two and four. One of them reads every shard from the
 * others. The cases share the cluster, so their order matters.
 */
@Slow
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ReadsAcrossShardsTest {

  private static final int LOCAL = 0;
  private static final int REMOTE = 2;
  private static final int SERIES = 24;
  private static final int MINUTES = 50;
  private static final long END_MS = System.currentTimeMillis() / 1_000 * 1_000;
  private static final long START_MS = END_MS - MINUTES * 60_000L;
  private static final String STORED = encode("{id!=''}");
  private static final String RANGE =
      "/api/v1/query_range?step=47&start="
          + START_MS / 1_000
          + "&end="
          + END_MS / 1_000
          + "&query=";
  private static final String INSTANT = "/api/v1/query?time=" + END_MS / 1_000 + "&query=";
  private static final Demand LINEARIZABLE = new Demand(Consistency.LINEARIZABLE, null, "", null);

  /** Needs several MiB where the shard is, and next to nothing on the node that is asked. */
  private static final String LARGE = "count(count_over_time(m{id='é0'}[50m:10ms]))";

  private static final String STALE_COUNT = INSTANT + encode("count(m)") + "&consistency=stale";

  /** A stale answer has it for a moment when a shard is new, or changes its leader. */
  private static final String AGE_WARNING = ",\"warnings\":\\[(\"this answer may be [^\"]*\",?)+]";

  /** Their answers depend on neither the shards nor later writes. */
  private static final List<String> READS =
      List.of(
          INSTANT + STORED + encode("[1h]"),
          INSTANT + encode("m[7m] offset 21m"),
          STALE_COUNT,
          STALE_COUNT + "&max_staleness=1s",
          RANGE + encode("rate(m[5m]) / m"),
          RANGE + encode("sum by (tenant) (m)"),
          RANGE + encode("resets(h[5m])"),
          "/api/v1/series?match[]=m&match[]=h",
          "/api/v1/series?match[]=" + STORED,
          "/api/v1/series?match[]=m&match[]=h&limit=5",
          "/api/v1/label/id/values?limit=3",
          "/api/v1/labels",
          "/api/v1/label/id/values",
          "/api/v1/search/label_values?label=id",
          "/api/v1/search/metric_names?include_metadata=true&match[]=" + STORED,
          "/api/v1/metadata",
          "/api/v1/query_exemplars?query=m",
          "/federate?match[]=m");

  @TempDir private static Path directory;
  private static NodesInProcess nodes;
  private static HttpClient http;
  private static String admin;
  private static String tenant;
  private static List<String> unsplit;
  private static String parentToken;

  @BeforeAll
  static void start() throws Exception {
    TestAuthority authority = TestAuthority.in(directory.resolve("certificates"));
    authority.certify("n1");
    authority.certify("n2");
    String more =
        "storage.min-block-duration = 5m\nstorage.block-encoding = dense\nquery.lookback-delta = 20m\n"
            + TestAuthority.configuration(authority.certify("n0")).replace("n0.", "NODE.");
    admin = authority.add("admin", Role.ADMIN);
    tenant = authority.add("tenant", UserLabel.parse("tenant=t1"), Role.READ);
    http = HttpClient.newBuilder().sslContext(authority.client()).build();
    nodes = new NodesInProcess(directory, 3, more, authority.client(), admin);
    nodes.start(LOCAL);
    startOthers();
    store();
    unsplit = answers(LOCAL, admin);
    parentToken = header(ok(LOCAL, INSTANT + "m"), ReadToken.HEADER);
  }

  private static void startOthers() throws Exception {
    nodes.start(1);
    nodes.startWith(REMOTE, "query.remote-shards-only = true");
    for (int node : List.of(0, 1, 2)) {
      await().atMost(LIMIT).untilAsserted(() -> ok(node, "/-/ready"));
    }
  }

  @AfterAll
  static void stop() {
    http.close();
    nodes.close();
  }

  private static ShardReplica leader() {
    return nodes
        .replica(
            await().atMost(LIMIT).pollDelay(Duration.ZERO).until(nodes::leader, node -> node >= 0))
        .orElseThrow();
  }

  /** Floats and histograms in the Head and in dense blocks, some of both deleted. */
  private static void store() throws Exception {
    SplittableRandom random = new SplittableRandom(3);
    for (int minute = 1; minute <= MINUTES; minute++) {
      long timeMs = START_MS + minute * 60_000L;
      SampleBatch.Builder batch = new SampleBatch.Builder();
      for (int i = 0; i < SERIES; i++) {
        Labels labels = Labels.of("__name__", "m", "id", "é" + i, "tenant", "t" + i % 3);
        batch.series(labels).sample(timeMs, Double.doubleToRawLongBits(random.nextInt(1_000)));
        if (minute == MINUTES) {
          batch.exemplar(new Exemplar(Labels.of("trace", "x" + i), timeMs, 0));
        }
        if (i < 4) {
          batch.series(labels.with("__name__", "h")).histogram(timeMs, RawHistogram.any(random));
        }
      }
      batch.metadata(new MetricMetadata("m", MetricMetadata.MetricType.GAUGE, "", ""));
      var _ = leader().append(batch.build(), System.nanoTime() + LIMIT.toNanos()).get();
    }
    await()
        .atMost(LIMIT)
        .until(() ->
            leader().storage().manifest().parts().stream()
                .anyMatch(part -> part.encoding() == BlockEncoding.DENSE));
    List<Matcher> some = List.of(new Matcher(Matcher.Type.EQUAL, "tenant", "t1"));
    for (long agoMs : List.of(120_000L, 1_500_000L, 2_700_000L)) {
      var _ = leader().proposals().delete(some, END_MS - agoMs, END_MS - agoMs + 60_000).get();
    }
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, UTF_8);
  }

  private static String header(HttpResponse<?> response, String name) {
    return response.headers().firstValue(name).orElseThrow();
  }

  private static HttpResponse<String> ok(int node, String path, String... headers)
      throws Exception {
    HttpResponse<String> response = nodes.get(node, path, headers);
    assertThat(response.statusCode())
        .as("%s on n%d: %s", path, node, response.body())
        .isEqualTo(200);
    return response;
  }

  private static List<String> answers(int node, String user) throws Exception {
    List<String> answers = new ArrayList<>();
    for (String path : READS) {
      String body = ok(node, path, "Authorization", "Bearer " + user).body();
      answers.add(path.startsWith(STALE_COUNT) ? body.replaceFirst(AGE_WARNING, "") : body);
    }
    answers.add(remoteRead(node, user, 0, "m"));
    return answers;
  }

  private static String remoteRead(int node, String user, int type, String... metrics)
      throws Exception {
    RawRequest request = new RawRequest().varint(2, type);
    for (String metric : metrics) {
      RawRequest matcher =
          new RawRequest().field(2, "__name__".getBytes(UTF_8)).field(3, metric.getBytes(UTF_8));
      request.field(
          1,
          new RawRequest()
              .varint(1, START_MS + 150_000)
              .varint(2, END_MS - 1)
              .field(3, matcher.bytes())
              .bytes());
    }
    HttpResponse<String> response =
        http.send(
            HttpRequest.newBuilder(nodes.uri(node, "/api/v1/read"))
                .header("Authorization", "Bearer " + user)
                .POST(HttpRequest.BodyPublishers.ofByteArray(request.body()))
                .build(),
            HttpResponse.BodyHandlers.ofString(StandardCharsets.ISO_8859_1));
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    assertThat(response.body()).isNotEmpty();
    return response.body();
  }

  private static double metric(int node, String name) throws Exception {
    return ok(node, "/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith(name))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }

  private static void assertSameAnswers(List<String> actual, List<String> expected) {
    for (int i = 0; i < expected.size(); i++) {
      assertThat(actual.get(i))
          .as(i < READS.size() ? READS.get(i) : "remote read")
          .isEqualTo(expected.get(i));
    }
  }

  /** Of the only node that runs. {@link #REMOTE} gets the warning from itself over HTTP. */
  private static void assertStaleWithWarning(int node) throws Exception {
    String stale = READS.getFirst() + "&consistency=stale";
    String warning =
        ",\"warnings\":\\[\"this answer may be \\w+ old, or older: n"
            + node
            + " has had no [^\"]*\"]";
    await()
        .atMost(LIMIT)
        .untilAsserted(() -> assertThat(ok(node, stale).body()).containsPattern(warning));
    assertThat(ok(node, stale).body().replaceFirst(warning, "")).isEqualTo(unsplit.getFirst());
  }

  private static void assertRemoteEqualsLocal() throws Exception {
    assertSameAnswers(answers(LOCAL, admin), unsplit);
    assertSameAnswers(answers(REMOTE, admin), unsplit);
    for (int node : List.of(LOCAL, REMOTE)) {
      await("no copy is behind")
          .atMost(LIMIT)
          .untilAsserted(() -> assertThat(ok(node, STALE_COUNT).body()).doesNotContain("warnings"));
    }
    List<String> restricted = answers(REMOTE, tenant);
    assertSameAnswers(restricted, answers(LOCAL, tenant));
    assertThat(restricted.toString()).contains("\"t1\"").doesNotContain("\"t2\"");
    await("these change while blocks are rewritten")
        .atMost(LIMIT)
        .untilAsserted(() -> {
          for (String path : List.of("/api/v1/status/tsdb", "/api/v1/status/tsdb/blocks")) {
            assertThat(ok(REMOTE, path).body()).isEqualTo(ok(LOCAL, path).body());
          }
          for (String user : List.of(admin, tenant)) {
            String counts = "/api/v1/status/cardinality?metric=m";
            assertThat(ok(REMOTE, counts, "Authorization", "Bearer " + user).body())
                .isEqualTo(ok(LOCAL, counts, "Authorization", "Bearer " + user).body());
            assertThat(remoteRead(REMOTE, user, 1, "m", "none", "h"))
                .isEqualTo(remoteRead(LOCAL, user, 1, "m", "none", "h"));
          }
        });
    for (int node : List.of(0, 1, 2)) {
      await().atMost(LIMIT).until(() -> metric(node, "raft_tsdb_read_memory_bytes ") == 0);
    }
  }

  private static int countSeries(ShardSet read) {
    Selection all =
        new Selection(List.of(new Matcher(Matcher.Type.EQUAL, "__name__", "m")), 0, END_MS);
    AtomicInteger count = new AtomicInteger();
    read.ask(
        new SelectSeries(List.of(all), SERIES, true),
        null,
        RequestBudget.UNLIMITED,
        answer -> {
          try (answer) {
            count.addAndGet(answer.result().series().getFirst().size());
          }
        });
    return count.get();
  }

  @Test
  @Order(1)
  void aRemoteShardAnswersAsALocalOne() throws Exception {
    assertThat(unsplit.toString()).contains("\"histograms\"", "\"trace\"", "\"gauge\"");
    assertRemoteEqualsLocal();
    assertThat(metric(LOCAL, "raft_tsdb_remote_shard_received_bytes_total")).isZero();
    assertThat(metric(REMOTE, "raft_tsdb_remote_shard_received_bytes_total")).isPositive();
  }

  /** What large queries may take of each node's memory. */
  private static AutoCloseable fillMemory() throws Exception {
    List<PooledBudget> queries = new ArrayList<>();
    for (int node : List.of(0, 1, 2)) {
      queries.add(nodes.ruleQueries(node).budget("", Long.MAX_VALUE));
    }
    return () -> queries.forEach(PooledBudget::close);
  }

  @Test
  @Order(1)
  void largeQueriesOnTheHoldersDoNotFailARule() throws Exception {
    try (AutoCloseable _ = fillMemory()) {
      QueryResult result =
          nodes
              .ruleQueries(REMOTE)
              .evaluate(
                  RuleOwner.OPERATOR,
                  LIMIT,
                  () -> 0,
                  view ->
                      view.instant(
                          LARGE, END_MS, Duration.ofMinutes(5), source -> source, view.budget()));
      assertThat(((Value.Vector) result.value()).elements()).hasSize(1);
    }
  }

  @Test
  @Order(1)
  void aQueryWaitsForMemoryOnTheHolders() throws Exception {
    String failed = "raft_tsdb_remote_shard_reads_total{result=\"failed\"}";
    double before = metric(REMOTE, failed);
    FutureTask<String> query = new FutureTask<>(() -> ok(REMOTE, INSTANT + encode(LARGE)).body());
    try (AutoCloseable _ = fillMemory()) {
      Thread.startVirtualThread(query);
      await().atMost(LIMIT).until(() -> metric(REMOTE, failed) >= before + 3);
    }
    assertThat(query.get()).contains("\"1\"]");
  }

  @Test
  @Order(2)
  void aSealedShardAnswersOnlyIfTheTableConfirmsThatItHasNoChildren() throws Exception {
    ShardSet pastItsBarrier = nodes.openRead(LOCAL, LINEARIZABLE, Duration.ofSeconds(5));
    nodes.holdSplit(List.of(1, 2));
    assertSameAnswers(answers(LOCAL, admin), unsplit);
    assertSameAnswers(answers(REMOTE, admin), unsplit);

    nodes.stop(1);
    nodes.stop(REMOTE);
    try {
      assertThatThrownBy(() -> countSeries(pastItsBarrier))
          .hasMessageContaining("shard 0 is being split");
      assertStaleWithWarning(LOCAL);
    } finally {
      startOthers();
    }
  }

  /** The first split releases shard 0, and the second deletes both parents. */
  @ParameterizedTest
  @ValueSource(ints = {2, 4})
  @Order(3)
  void noReadFailsOrMissesAWriteDuringASplit(int shards) throws Exception {
    ShardSet pastItsBarrier = nodes.openRead(LOCAL, LINEARIZABLE, LIMIT.multipliedBy(5));
    ShardSet lookup = nodes.openRead(LOCAL, LINEARIZABLE, LIMIT.multipliedBy(5));
    try (ShardSeriesMerge stream =
        ShardSeriesMerge.open(lookup, ServedShard.SELECT, null, RequestBudget.UNLIMITED)) {
      splitUnderLoad(shards);

      AtomicInteger samples = new AtomicInteger();
      stream.forEach((_, series) -> {
        for (SampleCursor cursor = series.samples(); cursor.next(); ) {
          samples.addAndGet(series.labels().metricName().equals("m") ? 1 : 0);
        }
      });
      assertThat(samples)
          .as("selected before the parent went")
          .hasValue(SERIES * MINUTES - SERIES / 3 * 6);
    }
    assertThat(countSeries(pastItsBarrier)).isEqualTo(SERIES);
    assertThat(pastItsBarrier.numbers()).hasSize(shards);
    List<String> ids = new ArrayList<>();
    lookup.ask(
        new FindLabels("id", ServedShard.ALL),
        null,
        RequestBudget.UNLIMITED,
        answer -> ids.addAll(answer.result()));
    assertThat(Set.copyOf(ids)).hasSize(SERIES);
    assertRemoteEqualsLocal();
  }

  private static void splitUnderLoad(int shards) throws Exception {
    AtomicBoolean isOver = new AtomicBoolean();
    List<FutureTask<Integer>> clients = new ArrayList<>();
    for (int node : List.of(LOCAL, REMOTE)) {
      clients.add(
          repeat(
              isOver,
              _ -> {
                assertSameAnswers(answers(node, admin), unsplit);
                remoteRead(node, admin, 1, "m");
              }));
      clients.add(
          repeat(isOver, round -> writeAndRead(node, "w" + shards + node + round, round % 2 == 0)));
    }
    try {
      nodes.scaleOut(shards);
    } finally {
      isOver.set(true);
    }
    for (FutureTask<Integer> client : clients) {
      assertThat(client.get()).isPositive();
    }
  }

  private static void writeAndRead(int node, String name, boolean byToken) throws Exception {
    byte[] line = (name + " 1 " + END_MS + "\n").getBytes(UTF_8);
    HttpResponse<String> written =
        await()
            .atMost(LIMIT)
            .until(
                () -> nodes.post(1, "/api/v1/import/prometheus", line),
                each -> each.statusCode() == 204);
    String cached = RANGE.replace("step=47", "step=60") + encode("{__name__=~'w.+'}");
    HttpResponse<String> read =
        byToken
            ? ok(
                node,
                cached + "&consistency=stale",
                ReadToken.HEADER,
                header(written, ReadToken.HEADER))
            : ok(node, cached);
    assertThat(read.body()).contains('"' + name + '"');
  }

  @FunctionalInterface
  private interface Round {
    void run(int number) throws Exception;
  }

  private static FutureTask<Integer> repeat(AtomicBoolean isOver, Round round) {
    FutureTask<Integer> task =
        new FutureTask<>(() -> {
          int rounds = 0;
          while (!isOver.get()) {
            round.run(rounds++);
          }
          return rounds;
        });
    Thread.startVirtualThread(task);
    return task;
  }

  @Test
  @Order(4)
  void tokensOfRetiredAndUnknownShardsAreAcceptedAndIndexesHaveGaps() throws Exception {
    String longest =
        ReadToken.ofAll(nodes.shards(LOCAL).clusterId(), Collections.nCopies(256, 1L)).toString();
    assertThat(io.rafttsdb.client.ReadToken.parse(longest)).hasToString(longest);
    for (int node : List.of(LOCAL, REMOTE)) {
      for (String token : List.of(parentToken, longest)) {
        HttpResponse<String> read =
            ok(node, READS.getFirst() + "&consistency=stale", ReadToken.HEADER, token);
        assertThat(read.body()).isEqualTo(unsplit.getFirst());
        assertThat(header(read, "X-Raft-Tsdb-Index")).matches("-1,-1,-1(,\\d+){4}");
      }
      String ahead = new ReadToken(nodes.shards(node).clusterId(), 4, 1_000_000).toString();
      assertThat(nodes.get(node, INSTANT + "m", ReadToken.HEADER, ahead).body())
          .contains("has no entry 1000000");
    }
  }

  @Test
  @Order(5)
  void resultsFromRemoteShardsAreCached() throws Exception {
    String hits = "raft_tsdb_range_cache_queries_total{result=\"hit\"}";
    double before = metric(REMOTE, hits);
    String first = ok(REMOTE, RANGE + "m").body();
    await()
        .atMost(LIMIT)
        .until(() -> ok(REMOTE, RANGE + "m").body().equals(first) && metric(REMOTE, hits) > before);
  }

  @Test
  @Order(6)
  void theNextReplicaAnswersUntilNoneCan() throws Exception {
    nodes.stop(1);
    assertSameAnswers(answers(REMOTE, admin), unsplit);

    nodes.stop(LOCAL);
    assertStaleWithWarning(REMOTE);
    HttpResponse<String> refused = nodes.get(REMOTE, INSTANT + "m&timeout=3s");
    assertThat(refused.statusCode()).isEqualTo(503);
    assertThat(refused.body())
        .contains("no replica of shard 3 could answer", "n1: connecting failed");
  }

  /** The state of rule groups is in shard 0, which no longer has series. */
  @Test
  @Order(7)
  void noRuleGroupRunsOnAnOutdatedShard0() {
    nodes.stop(1);
    nodes.stop(LOCAL);
    assertThatThrownBy(
            () -> nodes.ruleQueries(REMOTE).evaluate(RuleOwner.OPERATOR, LIMIT, () -> 0, _ -> true))
        .hasMessageContaining("no linearizable read was possible");
  }

  @Test
  @Order(8)
  void aShardThatIsLeftNoTimeIsNamed() {
    ShardReplica replica = nodes.shards(REMOTE).replica(3).orElseThrow();
    Freshness linearizable = new Freshness(Consistency.LINEARIZABLE, null, 0);
    assertThatThrownBy(() -> new LocalReplicas().await(replica, linearizable, Duration.ZERO))
        .hasMessageContaining("no linearizable read was possible in time: shard 3: ");
  }
}
