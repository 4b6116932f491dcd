package io.rafttsdb.node.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SearchEndpointsTest {

  private static final String END = "{\"status\":\"success\",\"has_more\":false}\n";

  private final ReadServer server;

  SearchEndpointsTest() throws IOException {
    server = new ReadServer();
  }

  @BeforeEach
  void fill() {
    server.store(Labels.of("__name__", "http_requests_total", "job", "api"), 1);
    server.store(Labels.of("__name__", "http_errors_total", "job", "db"), 1);
    server.store(Labels.of("__name__", "up", "job", "api", "zone", "a"), 1);
  }

  @AfterEach
  void close() {
    server.close();
  }

  private String lines(String path, String... parameters) throws Exception {
    HttpResponse<String> answer = server.get("search/" + path, parameters);
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
    assertThat(answer.headers().firstValue("Content-Type")).hasValue("application/x-ndjson");
    return answer.body();
  }

  @Test
  void namesAndValuesAreFoundByFragments() throws Exception {
    assertThat(lines("metric_names", "search[]=htotal"))
        .isEqualTo(
            "{\"results\":[{\"name\":\"http_errors_total\"},{\"name\":\"http_requests_total\"}]}\n"
                + END);
    assertThat(lines("metric_names", "search[]=up", "include_score=true", "sort_by=score"))
        .isEqualTo("{\"results\":[{\"name\":\"up\",\"score\":1}]}\n" + END);
    assertThat(lines("label_names", "match[]=up"))
        .isEqualTo(
            "{\"results\":[{\"name\":\"__name__\"},{\"name\":\"job\"},{\"name\":\"zone\"}]}\n"
                + END);
    assertThat(lines("label_values", "label=job", "sort_dir=dsc"))
        .isEqualTo("{\"results\":[{\"value\":\"db\"},{\"value\":\"api\"}]}\n" + END);
    assertThat(lines("label_values", "label=job", "search[]=x"))
        .isEqualTo("{\"results\":[]}\n" + END);
    assertThat(lines("metric_names", "end=1000", "start=0")).isEqualTo("{\"results\":[]}\n" + END);
  }

  @Test
  void answersComeInBatchesAndSayWhetherThereIsMore() throws Exception {
    assertThat(lines("metric_names", "batch_size=1", "limit=2"))
        .isEqualTo(
            """
            {"results":[{"name":"http_errors_total"}]}
            {"results":[{"name":"http_requests_total"}]}
            {"status":"success","has_more":true}
            """);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "limit=10001",
        "limit=0",
        "fuzz_alg=soundex",
        "fuzz_threshold=101",
        "sort_by=score",
        "sort_dir=down",
        "case_sensitive=perhaps",
        "match[]=1",
        "start=x",
      })
  void invalidParametersAreRefusedByName(String parameter) throws Exception {
    HttpResponse<String> answer = server.get("search/metric_names", parameter);
    assertThat(answer.statusCode()).isEqualTo(400);
    assertThat(answer.body())
        .contains("\"bad_data\"", parameter.substring(0, parameter.indexOf('=')));
    assertThat(server.get("search/label_values", "search[]=a").body()).contains("label");
  }
}
