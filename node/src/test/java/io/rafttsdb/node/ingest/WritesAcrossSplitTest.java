package io.rafttsdb.node.ingest;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.shard.LeaderHints;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.testing.Slow;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes whose only shard is sealed at first. The tests after the delete need its split. */
@Slow
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class WritesAcrossSplitTest {

  private static final int NODES = 3;
  private static final int SERIES = 40;
  private static final byte[] NO_BODY = {};
  private static final String ADMIN = "/api/v1/admin/tsdb/";
  private static final long BEGIN_MS = System.currentTimeMillis();

  private static NodesInProcess nodes;

  @BeforeAll
  static void startAndSeal(@TempDir Path directory) throws Exception {
    nodes = new NodesInProcess(directory, NODES, "admin-api = true");
    nodes.startAll();
    for (String metric : List.of("kept", "deleted_before", "deleted_during", "deleted_after")) {
      store(0, series(metric, BEGIN_MS));
    }
    store(0, ofSender("a", BEGIN_MS));
    assertThat(
            write(0, ofSender("b", BEGIN_MS + 1)).headers().firstValue(Refusals.DUPLICATES_HEADER))
        .hasValue("" + SERIES);
    assertStatus(delete(1, "deleted_before"), 204);
    nodes.holdSplit(List.of(1, 2, 3, 4));
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  @Test
  @Order(1)
  void aSealedShardAsksSendersToRetry() throws Exception {
    for (int node = 0; node < NODES; node++) {
      assertPaused(write(node, series("kept", BEGIN_MS + 1)));
      assertPaused(nodes.post(node, "/api/v1/import/prometheus", "m 1\n".getBytes(UTF_8)));
      assertPaused(nodes.post(node, "/api/v2/write", "m value=1\n".getBytes(UTF_8)));
    }
  }

  @Test
  @Order(1)
  void aSealedLeaderAcknowledgesNoDroppedDuplicates() throws Exception {
    assertPaused(write(nodes.leader(), ofSender("b", BEGIN_MS + 2)));
    assertPaused(write(nodes.leader(), withMetadata(ofSender("b", BEGIN_MS + 2), "paired")));
  }

  @Test
  @Order(1)
  void aSealedShardTakesMetadataButNoSettings() throws Exception {
    assertStatus(write(1, withMetadata(new RawRequest(), "while_sealed")), 204);
    assertThat(nodes.get(2, "/api/v1/metadata").body()).contains("while_sealed");
    for (int node = 0; node < NODES; node++) {
      assertPaused(nodes.post(node, "/api/v1/cluster/settings?retention_time=99d", NO_BODY));
    }
  }

  @Test
  @Order(2)
  void aDeleteThatMeetsTheSealReachesTheChildren() throws Exception {
    int leader = nodes.leader();
    List<FutureTask<HttpResponse<String>>> requests =
        List.of(
            new FutureTask<>(() -> delete((leader + 1) % NODES, "deleted_during")),
            new FutureTask<>(() -> nodes.post(leader, ADMIN + "clean_tombstones", NO_BODY)));
    requests.forEach(Thread::startVirtualThread);
    assertCount("deleted_during", SERIES);

    nodes.scaleOut(4);

    for (var request : requests) {
      assertStatus(request.get(), 204);
    }
    eventually(() -> assertStatus(delete(2, "deleted_after"), 204));
    assertCount("{__name__=~'deleted_.*'}", 0);
    assertCount("kept", SERIES);
    assertStatus(delete(0, "kept&shard=0"), 400);
  }

  @Test
  void aWriteThatFollowedAnotherTableIsNeverRefusedForGood() throws Exception {
    // Shard 0 is released, shard 1 has only some of the series, and shard 200 is not known yet.
    for (int shard : List.of(0, 1, 200)) {
      for (int node = 0; node < NODES; node++) {
        HttpResponse<String> reply =
            write(
                node,
                series("misrouted", BEGIN_MS),
                "X-Raft-Tsdb-To",
                "- - -",
                LeaderForwarder.LEFT_HEADER,
                "9000",
                LeaderForwarder.RULES_HEADER,
                LeaderForwarder.checksum("", ""),
                LeaderForwarder.SHARD_HEADER,
                "" + shard);
        assertThat(reply.statusCode()).as(reply.body()).isIn(421, 503);
        assertThat(
                reply
                    .headers()
                    .firstValue(reply.statusCode() == 421 ? LeaderHints.HEADER : "Retry-After"))
            .isPresent();
      }
    }
    assertCount("misrouted", 0);
  }

  @Test
  void childrenKeepTheOwnersAndCountEachSeriesOnce() {
    eventually(() ->
        assertThat(
                write(1, ofSender("b", BEGIN_MS + 3))
                    .headers()
                    .firstValue(Refusals.DUPLICATES_HEADER))
            .hasValue("" + SERIES));
    eventually(() ->
        assertThat(nodes.get(2, "/api/v1/cluster/ha").body())
            .contains("\"ownedSeries\" : " + SERIES + ","));
  }

  @Test
  void onlyNewMetadataGoesToShardZero() throws Exception {
    RawRequest request = withMetadata(series("described", BEGIN_MS), "described");
    eventually(() -> {
      store(1, request);
      assertThat(nodes.get(1, "/api/v1/metadata").body()).contains("described");
    });
    eventually(() ->
        assertThat(write(1, request).headers().firstValue("X-Raft-Tsdb-Token").orElse(""))
            .matches(".*;1:\\d+,2:\\d+,3:\\d+,4:\\d+"));
    assertCount("described", SERIES);
  }

  @Test
  void aSeriesWithInvalidLabelsIsStillRefusedForGood() {
    eventually(() -> assertStatus(write(0, series("twice", BEGIN_MS, "a", "1", "a", "2")), 400));
  }

  /** With four shards on three nodes, some node leads several. */
  @Test
  void partsForOneLeaderTravelTogetherAndKeepTheirRefusals() {
    IntStream.range(0, NODES)
        .forEach(node ->
            eventually(() -> {
              ShardMap shards = nodes.shards(node);
              long otherLeaders =
                  shards.routes().shards().stream()
                      .map(shards::leader)
                      .filter(leader -> !shards.self().equals(leader))
                      .distinct()
                      .count();
              double before = forwarded(node);
              assertStatus(write(node, series("bundled_" + node, BEGIN_MS)), 204);
              assertThat(forwarded(node) - before).isEqualTo((double) otherLeaders);
              assertCount("bundled_" + node, SERIES);

              HttpResponse<String> refused = write(node, series("future", 2 * BEGIN_MS));
              assertStatus(refused, 400);
              assertThat(refused.body())
                  .contains("and " + (SERIES - Refusals.MESSAGES_MAX) + " more");

              before = forwarded(node);
              assertThat(exportHistogramFromTheFuture(node)).contains("DataPoints\":\"1\"");
              assertThat(forwarded(node) - before).isEqualTo((double) otherLeaders);
            }));
  }

  /** Its buckets are spread over all shards. */
  private static String exportHistogramFromTheFuture(int node) throws Exception {
    String json =
        """
        {"resourceMetrics": [{"scopeMetrics": [{"metrics": [{"name": "h", "histogram": {"aggregationTemporality": 2,
          "dataPoints": [{"timeUnixNano": "%d000000", "bucketCounts": %s, "explicitBounds": %s}]}}]}]}]}
        """
            .formatted(
                2 * BEGIN_MS,
                IntStream.rangeClosed(0, SERIES).boxed().toList(),
                IntStream.range(0, SERIES).boxed().toList());
    return nodes
        .post(node, "/v1/metrics", json.getBytes(UTF_8), "Content-Type", "application/json")
        .body();
  }

  private static double forwarded(int node) throws Exception {
    return nodes
        .get(node, "/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith("raft_tsdb_write_forwarded_total"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }

  private static RawRequest ofSender(String sender, long timeMs) {
    return series("paired", timeMs, "__replica__", sender, "cluster", "c");
  }

  private static RawRequest series(String metric, long timeMs, String... labels) {
    RawRequest request = new RawRequest();
    for (int i = 0; i < SERIES; i++) {
      RawRequest one =
          new RawRequest()
              .raw(RawRequest.labels("__name__", metric))
              .raw(RawRequest.labels(labels))
              .raw(RawRequest.labels("i", "" + i))
              .field(RawRequest.SAMPLE, RawRequest.sample(timeMs, 1));
      request.field(RawRequest.SERIES, one.bytes());
    }
    return request;
  }

  private static RawRequest withMetadata(RawRequest request, String family) {
    return request.field(RawRequest.METADATA, RawRequest.metadata(2, family, "Help.", ""));
  }

  private static HttpResponse<String> write(int node, RawRequest request, String... headers)
      throws Exception {
    return nodes.post(node, WriteEndpoint.PATH, request.body(), headers);
  }

  private static void store(int node, RawRequest request) {
    eventually(() -> assertStatus(write(node, request), 204));
  }

  private static HttpResponse<String> delete(int node, String metric) throws Exception {
    return nodes.post(node, ADMIN + "delete_series?match%5B%5D=" + metric, NO_BODY);
  }

  private static void assertCount(String selector, int count) throws Exception {
    String query = URLEncoder.encode("count(" + selector + ") or vector(0)", UTF_8);
    assertThat(nodes.get(0, "/api/v1/query?query=" + query).body()).contains(",\"" + count + "\"]");
  }

  private static void assertPaused(HttpResponse<String> reply) {
    assertStatus(reply, 503);
    assertThat(reply.body()).contains("is being split");
    assertThat(reply.headers().firstValue("Retry-After")).isPresent();
  }

  private static void assertStatus(HttpResponse<String> reply, int status) {
    assertThat(reply.statusCode()).as(reply.body()).isEqualTo(status);
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(LIMIT).untilAsserted(assertion);
  }
}
