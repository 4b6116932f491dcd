package io.rafttsdb.node.query;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.api.Permits;
import io.rafttsdb.node.config.NodeConfig.QueryPolicy;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Every read is held to one budget from its text to its answer, and to the node's limits. */
final class ReadLimitsTest {

  private static final long MEMORY_BYTES = 8 << 20;
  private static final int SERIES = 2_000;
  private static final String TOO_LARGE = "one request is currently limited to 7 MiB";
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private static ReadServer filled(QueryPolicy policy) throws IOException {
    ReadServer server = new ReadServer(MEMORY_BYTES, policy);
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (int i = 0; i < SERIES; i++) {
      batch.series(Labels.of("__name__", "m", "i", "" + i)).sample(ReadServer.NOW_MS - 120_000, 0);
    }
    server.store(batch.build());
    return server;
  }

  private static HttpResponse<byte[]> federate(ReadServer server, String... parameters)
      throws Exception {
    String url = "http://localhost:" + server.port() + "/federate?";
    return server.sendForBytes(
        HttpRequest.newBuilder(URI.create(url + ReadServer.encoded(parameters))));
  }

  private static String[] times(int count, String parameter) {
    return Collections.nCopies(count, parameter).toArray(String[]::new);
  }

  @Test
  void equalSelectorsAreSelectedOnce() throws Exception {
    try (ReadServer server = filled(QueryPolicy.DEFAULT)) {
      String sum = String.join("+", times(50, "count(m)"));
      assertThat(server.post("query", "query=" + sum).body()).contains("\"" + 50 * SERIES + "\"");
      assertThat(server.post("series", times(400, "match[]=m")).body())
          .isEqualTo(server.post("series", "match[]=m").body());
      assertThat(federate(server, times(400, "match[]=m")).body())
          .isEqualTo(federate(server, "match[]=m").body());
    }
  }

  @Test
  void manyDifferentSelectorsAreRefusedOnlyWhereTheirSeriesAreHeldTogether() throws Exception {
    String[] selectors =
        IntStream.range(0, 100).mapToObj(i -> "match[]=m{i!='" + i + "'}").toArray(String[]::new);
    try (ReadServer server = filled(QueryPolicy.DEFAULT)) {
      assertThat(server.post("series", selectors).body()).contains(TOO_LARGE);
      assertThat(federate(server, selectors).statusCode()).isEqualTo(422);
      assertThat(server.post("labels", selectors).body()).contains("[\"__name__\",\"i\"]");
    }
  }

  @Test
  void parsingIsChargedOnEveryRoute() throws Exception {
    String selector =
        IntStream.range(0, 300)
            .mapToObj(i -> "i=~'[a-z]{1000}" + i + "'")
            .collect(Collectors.joining(",", "m{", "}"));
    String[] parameters = {
      "query=" + selector,
      "match[]=" + selector,
      "match_target=" + selector,
      "start=0",
      "end=1",
      "step=1",
      "label=i"
    };
    try (ReadServer server = new ReadServer(MEMORY_BYTES)) {
      for (String route :
          List.of(
              "query",
              "query_range",
              "format_query",
              "parse_query",
              "query_exemplars",
              "series",
              "labels",
              "label/i/values",
              "search/metric_names",
              "search/label_names",
              "search/label_values",
              "targets/metadata")) {
        HttpResponse<String> refused = server.get(route, parameters);
        assertThat(refused.body()).as(route).contains(TOO_LARGE);
        assertThat(refused.statusCode()).as(route).isEqualTo(422);
      }
      assertThat(federate(server, parameters).statusCode()).isEqualTo(422);
    }
  }

  @Test
  void anErrorDoesNotEchoAHugeParameter() throws Exception {
    try (ReadServer server = new ReadServer()) {
      assertThat(server.post("query", "query=1", "time=" + "x".repeat(1 << 20)).body())
          .hasSizeLessThan(10_000)
          .contains("invalid parameter", "to a valid timestamp");
    }
  }

  @Test
  void theLookbackIsTheNodes() throws Exception {
    try (ReadServer server = filled(new QueryPolicy(MINUTE, 1_000_000, 1, MINUTE))) {
      assertThat(server.get("query", "query=count(m)").body()).contains("\"result\":[]");
      assertThat(federate(server, "match[]=m").body()).isEmpty();
      assertThat(server.get("query", "query=count(m)", "lookback_delta=3m").body())
          .contains("\"" + SERIES + "\"");
    }
  }

  @Test
  void theLimitOnSamplesIsTheNodesAndIsNamed() throws Exception {
    try (ReadServer server = filled(new QueryPolicy(MINUTE, 100, 1, Duration.ofMinutes(5)))) {
      HttpResponse<String> refused = server.get("query", "query=m");
      assertThat(refused.statusCode()).isEqualTo(422);
      assertThat(refused.body()).contains("too many samples", "--query.max-samples is 100");
    }
  }

  @Test
  void theTimeoutIsTheNodesAndEndsLookupsToo() throws Exception {
    String slow = "match[]=m{i=~'(.*[0-9]){100}x'}";
    try (ReadServer server = filled(new QueryPolicy(Duration.ofMillis(1), 1 << 20, 1, MINUTE))) {
      for (HttpResponse<String> response :
          List.of(
              server.get("query", "query=sum_over_time(vector(1)[1d:1s])", "timeout=1h"),
              server.get("series", slow),
              server.get("labels", slow))) {
        assertThat(response.statusCode()).isEqualTo(503);
        assertThat(response.body()).contains("\"timeout\"", "--query.timeout is 1ms");
      }
    }
  }

  @Test
  void theLimitOnConcurrentQueriesIsTheNodesAndIsNamed() throws Exception {
    Reads reads =
        ReadServer.reads(
            (_, _) -> {
              throw new AssertionError("nothing is read");
            },
            MEMORY_BYTES,
            new QueryPolicy(MINUTE, 1, 1, MINUTE));
    Permits permits = reads.permits(Reads.Kind.QUERY);
    try (Permits.Permit _ = permits.acquire("", Duration.ZERO)) {
      assertThatThrownBy(() -> permits.acquire("", Duration.ZERO))
          .hasMessageContaining("--query.max-concurrency");
    }
  }
}
