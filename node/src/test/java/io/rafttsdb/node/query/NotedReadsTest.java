package io.rafttsdb.node.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.usage.LastRead;
import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which requests count as reads, and of which metrics. Remote read is in its own test. */
final class NotedReadsTest {

  private static ReadServer server;

  @BeforeAll
  static void start() throws IOException {
    server = new ReadServer();
    server.store(Labels.of("__name__", "a", "job", "x"), 1, 2, 3);
    server.store(Labels.of("__name__", "ab", "job", "y"), 1);
    server.store(Labels.of("__name__", "b", "job", "x", "k8s.pod", "\"\n"), 1);
    server.store(Labels.of("__name__", "target_info", "job", "z"), 1);
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          a                                       ; a
          topk(scalar(b), delta(abs(a)[5m:]))     ; a b
          absent(missing)                         ; missing
          a{job="none"}                           ; a
          {__name__=~"a|missing"}                 ; a missing
          {__name__=~"a.*", job="none"}           ; a ab
          {job="x"}                               ; a b
          {job="x"} offset 1y                     ; a b
          {__name__=~".+", job="y"}               ; ab
          {__name__!="a", job="x"}                ; b
          {"k8s.pod"="\\"\\n"}                    ; b
          info(a)                                 ; a target_info
          info(a, {job="x"})                      ; a target_info
          info(a, {__name__="b"})                 ; a b
          a + on () {job="x"}                     ; a b
          """)
  void aQueryReadsAllThatItMaySelect(String query, String metrics) throws Exception {
    var _ = server.get("query", "query=" + query);
    assertThat(server.takeReads()).containsOnlyKeys(metrics.split(" "));
  }

  @Test
  void anAnswerFromTheCacheIsARead() throws Exception {
    long endS = ReadServer.NOW_MS / 1000;
    for (int i = 0; i < 2; i++) {
      var _ =
          server.get("query_range", "query=a", "start=" + (endS - 100), "end=" + endS, "step=10");
      assertThat(server.takeReads()).containsOnlyKeys("a");
    }
    assertThat(server.cacheHits()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/api/v1/query_trace?query=a",
        "/api/v1/query_exemplars?query=a",
        "/federate?match%5B%5D=a",
        "/api/v1/series?match%5B%5D=a",
        "/api/v1/labels?match%5B%5D=a",
        "/api/v1/label/job/values?match%5B%5D=a"
      })
  void otherRequestsThatNameAMetricAreReads(String path) throws Exception {
    get(path);
    assertThat(server.takeReads())
        .containsOnlyKeys("a")
        .allSatisfy((_, read) -> assertThat(read.by()).isEqualTo(LastRead.Reader.QUERY));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "query?query=a&lookup=true",
        "series?match%5B%5D=a&lookup=true",
        "label/job/values?match%5B%5D=%7Bjob%3D%22x%22%7D",
        "label/__name__/values?match%5B%5D=a",
        "labels",
        "metadata?metric=a",
        "format_query?query=a",
        "status/tsdb"
      })
  void takingStockIsNoRead(String path) throws Exception {
    get("/api/v1/" + path);
    assertThat(server.takeReads()).isEmpty();
  }

  private static void get(String path) throws Exception {
    URI uri = URI.create("http://localhost:" + server.port() + path);
    assertThat(server.sendForBytes(HttpRequest.newBuilder(uri)).statusCode()).isEqualTo(200);
  }

  @Test
  void aRuleReads() throws Exception {
    Duration minute = Duration.ofMinutes(1);
    var _ =
        server
            .rules()
            .evaluate(
                RuleOwner.OPERATOR,
                minute,
                () -> 0,
                view -> view.instant("a > 9", 0, minute, UnaryOperator.identity(), view.budget()));
    assertThat(server.takeReads())
        .containsOnlyKeys("a")
        .allSatisfy((_, read) -> assertThat(read.by()).isEqualTo(LastRead.Reader.RULE));
  }
}
