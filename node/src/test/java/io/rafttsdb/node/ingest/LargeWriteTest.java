package io.rafttsdb.node.ingest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.ingest.WriteReply.Written;
import io.rafttsdb.testing.Slow;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Requests of as many samples as the manual advises, which exceed one message. */
@Slow
final class LargeWriteTest {
  private static final int SAMPLES = 10_000;
  private static final int SERIES = 500;
  private static final String LONG = "x".repeat(1800);
  private static final String[] VERSION_2 = {
    "Content-Type", WriteEndpoint.PROTOBUF + ";proto=io.prometheus.write.v2.Request"
  };

  /** This sample is from the future. */
  private static final int REFUSED = 9_876;

  private final long startMs = System.currentTimeMillis() - 600_000;

  @Test
  void aFollowerStoresThemUnlessTheyAreMalformedOrFarTooLarge(@TempDir Path directory)
      throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 2, "")) {
      nodes.startAll();
      int follower = 1 - nodes.leader();
      assertStoredInBothVersions(nodes, follower, "m", LONG);

      RawRequest broken = new RawRequest().field(RawRequest.SAMPLE, new byte[] {9});
      byte[] one = version1("bad", LONG).field(RawRequest.SERIES, broken.bytes()).body();
      RawRequest2 two = version2("bad", LONG, "a");
      two.series(two.labels("__name__", "bad").raw(broken.bytes()));
      assertThat(post(nodes, follower, one).body()).contains("truncated");
      assertThat(post(nodes, follower, two.body(), VERSION_2).body()).contains("truncated");

      byte[] expanding = version2("bad", LONG.repeat(20), "a").body();
      byte[] declared = new RawRequest().varint(LargeWrite.DECODED_BYTES_MAX + 1L).bytes();
      assertThat(post(nodes, follower, expanding, VERSION_2).statusCode()).isEqualTo(413);
      assertThat(post(nodes, follower, declared).statusCode()).isEqualTo(413);
      assertThat(stored(nodes, "bad")).contains("\"result\":[]");
    }
  }

  @Test
  void theyAreRelabeledAndSplitAlsoIfOnlyRelabelingMakesThemLong(@TempDir Path directory)
      throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 2, "shards = 3\nadmin-api = true")) {
      nodes.startAll();
      String rules = URLEncoder.encode("[{source_labels: [long], target_label: copy}]", UTF_8);
      await()
          .atMost(NodesInProcess.LIMIT)
          .until(() ->
              nodes
                          .post(
                              0,
                              "/api/v1/cluster/settings?receive_relabel_configs=" + rules,
                              new byte[0])
                          .statusCode()
                      == 200
                  && nodes.get(0, "/api/v1/labels").statusCode() == 200);
      assertStoredInBothVersions(nodes, 0, "m", LONG);
      assertStoredInBothVersions(nodes, 0, "growing", LONG.substring(800));
      assertThat(stored(nodes, "growing2{copy!=''}")).contains("\"9999\"]");
    }
  }

  private void assertStoredInBothVersions(NodesInProcess nodes, int node, String name, String value)
      throws Exception {
    byte[] body = version1(name + 1, value).body();
    HttpResponse<String> one =
        post(nodes, node, body, RefusedPositions.HEADER, RefusedPositions.WANTED);
    assertThat(one.body()).containsIgnoringWhitespaces("\"positions\":[" + REFUSED + "]");
    assertThat(stored(nodes, name + 1)).contains("\"9999\"]");

    HttpResponse<String> two = post(nodes, node, version2(name + 2, value, "a").body(), VERSION_2);
    assertThat(two.body()).containsOnlyOnce("series=").contains(Refusals.END);
    assertThat(two.headers().firstValue(Written.SAMPLES)).contains("9999");
    assertThat(two.headers().firstValue(Written.EXEMPLARS)).contains("10");

    HttpResponse<String> twin = post(nodes, node, version2(name + 2, value, "b").body(), VERSION_2);
    assertThat(twin.headers().firstValue(Written.SAMPLES)).contains("9999");
    assertThat(twin.headers().firstValue(Refusals.DUPLICATES_HEADER)).contains("9999");
    assertThat(stored(nodes, name + 2)).contains("\"9999\"]");
  }

  private long timeMs(int sample) {
    return startMs + (sample == REFUSED ? 3_600_000 : sample / SERIES * 15_000L);
  }

  private RawRequest version1(String name, String value) {
    RawRequest request = new RawRequest();
    for (int i = 0; i < SAMPLES; i++) {
      RawRequest series =
          new RawRequest()
              .raw(RawRequest.labels("__name__", name, "i", "" + i % SERIES, "long", value));
      request.field(
          RawRequest.SERIES,
          series.field(RawRequest.SAMPLE, RawRequest.sample(timeMs(i), i)).bytes());
    }
    return request;
  }

  private RawRequest2 version2(String name, String value, String sender) {
    RawRequest2 request = new RawRequest2();
    for (int i = 0; i < SAMPLES; i++) {
      RawRequest series =
          request
              .labels("__name__", name, "__replica__", sender, "i", "" + i % SERIES, "long", value)
              .field(RawRequest2.SAMPLE, RawRequest.sample(timeMs(i), i));
      if (i % 1001 == 0) {
        series.field(RawRequest2.EXEMPLAR, request.exemplar(timeMs(i), i, "trace", "t"));
      }
      request.series(series);
    }
    return request;
  }

  private static HttpResponse<String> post(
      NodesInProcess nodes, int node, byte[] body, String... headers) {
    return await()
        .atMost(NodesInProcess.LIMIT)
        .until(
            () -> nodes.post(node, WriteEndpoint.PATH, body, headers),
            reply -> reply.statusCode() != 503);
  }

  private static String stored(NodesInProcess nodes, String selector) throws Exception {
    String query = URLEncoder.encode("sum(count_over_time(" + selector + "[1h]))", UTF_8);
    return nodes.get(0, "/api/v1/query?query=" + query).body();
  }
}
