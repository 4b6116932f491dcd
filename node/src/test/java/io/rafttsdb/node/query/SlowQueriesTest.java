package io.rafttsdb.node.query;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.LoggedLines;
import io.rafttsdb.node.http.Caller;
import io.rafttsdb.node.query.QueryEndpoint.Query;
import io.rafttsdb.node.query.QueryEndpoint.SlowQueries;
import io.rafttsdb.node.query.QueryEndpoint.SlowQueries.Asked;
import io.rafttsdb.node.usage.QueryReport;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.storage.model.Labels;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class SlowQueriesTest {

  private static final Duration SECOND = Duration.ofSeconds(1);

  @RegisterExtension
  final LoggedLines lines = new LoggedLines("io.rafttsdb.node.query.SlowQueries");

  /** For code that prints a query and does not evaluate it. */
  static Query query(String text, long startMs, long endMs, long stepMs) {
    QueryLimits limits = QueryLimits.DEFAULT;
    return new Query(text, new PromQl(limits).parse("1"), startMs, endMs, stepMs, limits, null);
  }

  private static final QueryReport.Asked NOBODY =
      new QueryReport.Asked("", new Caller("", "", "", ""), "", "", "");

  @Test
  void aSlowQueryIsLoggedInOneLine() {
    SlowQueries slow = new SlowQueries(SECOND);
    Asked asked = new Asked("up{a=\"\n\"}", 1_500, 61_500, 15_000);
    slow.ended(asked, "10.0.0.7", NOBODY, SECOND, 5, "success");
    assertThat(lines.all()).isEmpty();

    slow.ended(asked, "10.0.0.7", NOBODY, SECOND.plusMillis(250), 5, "timeout");
    assertThat(lines.all())
        .containsExactly(
            "{\"query\":\"up{a=\\\"\\n\\\"}\",\"start\":1.500,\"end\":61.500,\"step\":15,"
                + "\"duration\":1.250,\"samples\":5,\"client\":\"10.0.0.7\",\"status\":\"timeout\"}");
    assertThat(slow.count()).isOne();
  }

  @Test
  void aLongQueryIsShortened() {
    new SlowQueries(SECOND)
        .ended(new Asked("x".repeat(1 << 20), 0, 0, 0), "", NOBODY, SECOND.plusNanos(1), 0, "ok");
    assertThat(lines.all().getFirst())
        .hasSizeLessThan(SlowQueries.QUERY_LENGTH_MAX + 200)
        .contains("xxx... (1048576 characters)\"");
  }

  @Test
  void withoutAThresholdNothingIsLogged() {
    SlowQueries none = new SlowQueries(Duration.ZERO);
    none.ended(new Asked("up", 0, 0, 0), "", NOBODY, Duration.ofDays(1), 0, "success");
    assertThat(lines.all()).isEmpty();
  }

  @Test
  void aQueryEndsWhenItsClientGoes() throws Exception {
    CountDownLatch begun = new CountDownLatch(1);
    CountDownLatch ended = new CountDownLatch(1);
    Reads.Gate neverReadable =
        (demand, timeout) -> {
          begun.countDown();
          try {
            new Semaphore(0).acquire();
          } finally {
            ended.countDown();
          }
          throw new AssertionError("no permit was ever given");
        };
    try (ReadServer server = new ReadServer(neverReadable)) {
      URI uri = server.request("query?query=up").build().uri();
      try (Socket client = new Socket(uri.getHost(), uri.getPort())) {
        String request = "GET " + uri.getPath() + "?query=up HTTP/1.1\r\nHost: a\r\n\r\n";
        client.getOutputStream().write(request.getBytes(UTF_8));
        assertThat(begun.await(20, TimeUnit.SECONDS)).isTrue();
        assertThat(ended.getCount()).isOne();
      }
      assertThat(ended.await(20, TimeUnit.SECONDS)).isTrue();
    }
    await()
        .untilAsserted(() ->
            assertThat(lines.all())
                .singleElement()
                .asString()
                .startsWith("{\"query\":\"up\",")
                .endsWith(",\"status\":\"canceled\"}"));
  }

  /** The server of these tests finds every query slow. */
  @Test
  void aQueryOverHttpIsLoggedWithItsClientAndItsEnd() throws Exception {
    try (ReadServer server = new ReadServer()) {
      server.store(Labels.of("__name__", "up"), 1, 1, 1);
      var _ =
          server.get(
              "query_range",
              "query=sum_over_time(up[30s])",
              "start=1699999985",
              "end=1700000000",
              "step=15");
      var _ = server.get("query", "query=up + on() group_left() {__name__=~\".+\"}", "timeout=0");
      assertThat(lines.all())
          .satisfiesExactly(
              line ->
                  assertThat(line)
                      .startsWith(
                          "{\"query\":\"sum_over_time(up[30s])\",\"start\":1699999985,"
                              + "\"end\":1700000000,\"step\":15,\"duration\":")
                      .endsWith(",\"samples\":4,\"client\":\"127.0.0.1\",\"status\":\"success\"}"),
              line -> assertThat(line).endsWith(",\"status\":\"timeout\"}"));
    }
  }
}
