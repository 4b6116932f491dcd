package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.testing.Nightly;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Exemplars that a real Prometheus, version 3.5 or later, and a cluster got by the same requests,
 * and the metadata that one has scraped and sent to the other.
 */
@Nightly
class PrometheusExemplarsTest {

  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int FAMILIES_MIN = 100;

  /** Without limits of time, with one, with both; what is chosen, what is not, what is wrong. */
  private static final List<List<String>> QUERIES =
      List.of(
          List.of("query={__name__=~\".+\"}"),
          List.of("query=requests_total"),
          List.of("query=requests_total{job=\"b\"}"),
          List.of("query=requests_total{job!=\"b\"} or other_total"),
          List.of("query=sum(rate(requests_total{job=\"a\"}[5m])) / sum(other_total)"),
          List.of("query=topk(scalar(other_total), requests_total{job=\"a\"})"),
          List.of("query=max_over_time(sum(requests_total)[5m:1m])"),
          List.of("query=nothing_total"),
          List.of("query=1"),
          List.of("query="),
          List.of("query=requests_total{"),
          List.of("start=x", "query=up"),
          List.of("end=x", "query=up"));

  @RegisterExtension final Workshop workshop = new Workshop();

  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @Test
  void theSameRequestsGiveTheSameExemplars() throws Exception {
    Path program = Prometheus.programOrSkip();
    URI theirs = workshop.use(Prometheus.startAsReceiver(workshop, program)).http();
    Cluster cluster = workshop.cluster(3, "shards = 2").start();
    NodeProcess writer = cluster.node(1);
    NodeProcess reader = cluster.node(2);
    long now = System.currentTimeMillis() / 1000 * 1000;
    for (List<WriteBody> both : requests(now)) {
      assertThat(both.getLast().send(client, writer.http()).statusCode())
          .isEqualTo(both.getFirst().send(client, theirs).statusCode());
    }
    List<String> answers = compare(theirs, reader.http(), now);
    assertThat(answers.getFirst()).contains("\"trace_id\":\"new\"", "job\":\"b", "other_total");

    reader.kill();
    reader.start();
    reader.awaitReady();
    assertThat(compare(theirs, reader.http(), now)).isEqualTo(answers);
  }

  /** Each request twice, once for each server. */
  private static List<List<WriteBody>> requests(long now) {
    List<List<WriteBody>> requests = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      List<WriteBody> all = new ArrayList<>();
      String[] a = {"__name__", "requests_total", "job", "a"};
      String[] b = {"__name__", "requests_total", "job", "b"};
      all.add( // of a series that is not there
          new WriteBody().series(a).exemplar(now, 1, "trace_id", "early"));
      all.add( // by its sample of the same request
          new WriteBody()
              .series(a)
              .sample(now - 9_000, 1)
              .exemplar(now - 9_000, 0.5, "trace_id", "first", "empty", "")
              .series(b)
              .sample(now - 9_000, 1)
              .exemplar(now - 9_500, 1e-7)
              .series("__name__", "other_total", "é", "ü")
              .sample(now - 9_000, 1)
              .exemplar(now - 9_001, Double.POSITIVE_INFINITY, "trace_id", "\"o\\")
              .exemplar(now - 8_001, Double.NaN, "trace_id", "other"));
      all.add( // a repeat, one before it, one of the same time, one of more value
          new WriteBody()
              .series(a)
              .exemplar(now - 9_000, 0.5, "trace_id", "first")
              .exemplar(now - 9_001, 7, "trace_id", "late")
              .exemplar(now - 9_000, 0.25, "trace_id", "less")
              .exemplar(now - 9_000, 1, "trace_id", "more"));
      String full = "x".repeat(120);
      all.add( // 128 characters, 129, and far ahead of the clock
          new WriteBody()
              .series(a)
              .exemplar(now - 8_000, 1, "trace_id", full)
              .exemplar(now - 7_000, 1, "trace_id", full + "x")
              .exemplar(now - 7_000, 1, "trace_id", "ü".repeat(120))
              .exemplar(now + 3_600_000, 1, "trace_id", "ahead"));
      all.add( // without a name
          new WriteBody().series("job", "a").exemplar(now, 1, "trace_id", "nameless"));
      all.add( // a sample that is refused, and an exemplar beside it
          new WriteBody().series(a).sample(now, 1).exemplar(now, 1, "trace_id", "new"));
      for (int k = 0; k < all.size(); k++) {
        if (i == 0) {
          requests.add(new ArrayList<>());
        }
        requests.get(k).add(all.get(k));
      }
    }
    return requests;
  }

  private List<String> compare(URI theirs, URI ours, long now) throws Exception {
    List<String> answers = new ArrayList<>();
    for (List<String> query : QUERIES) {
      for (List<String> times : times(now)) {
        List<String> form = new ArrayList<>(query);
        form.addAll(times);
        for (boolean post : List.of(false, true)) {
          String expected = ask(theirs, form, post);
          assertThat(withoutMessage(ask(ours, form, post)))
              .as("%s", form)
              .isEqualTo(withoutMessage(expected));
          answers.add(expected);
        }
      }
    }
    return answers;
  }

  private static List<List<String>> times(long now) {
    return List.of(
        List.of(),
        List.of("start=" + (now - 9_000) / 1000.0),
        List.of("end=" + (now - 9_000) / 1000.0),
        List.of("start=" + (now - 9_000) / 1000.0, "end=" + (now - 8_000) / 1000.0),
        List.of("start=" + now / 1000.0, "end=" + (now - 8_000) / 1000.0));
  }

  /** The words of errors are each server's own. */
  private static String withoutMessage(String answer) {
    return answer.replaceAll(",\"error\":.*", "");
  }

  private String ask(URI server, List<String> form, boolean post) throws Exception {
    List<String> pairs = new ArrayList<>();
    for (String each : form) {
      String[] pair = each.split("=", 2);
      pairs.add(pair[0] + "=" + URLEncoder.encode(pair[1], StandardCharsets.UTF_8));
    }
    String encoded = String.join("&", pairs);
    HttpRequest.Builder request =
        post
            ? HttpRequest.newBuilder(server.resolve("/api/v1/query_exemplars"))
                .header("Content-Type", "application/x-www-form-urlencoded")
                .POST(BodyPublishers.ofString(encoded))
            : HttpRequest.newBuilder(server.resolve("/api/v1/query_exemplars?" + encoded));
    var response = client.send(request.build(), BodyHandlers.ofString());
    return response.statusCode() + " " + response.body();
  }

  /** What Prometheus says of itself, its own answer to {@code metadata} byte by byte. */
  @Test
  void metadataThatPrometheusSendsIsAnsweredAsItAnswersIt() throws Exception {
    Path program = Prometheus.programOrSkip();
    NodeProcess node = workshop.cluster(1).start().node(1);
    URI theirs =
        workshop.use(Prometheus.startWithHistograms(workshop, program, node.http())).http();
    // Families are added while it runs, so all is compared until it is equal.
    List<String> requests =
        List.of(
            "",
            "?limit_per_metric=1",
            "?metric=go_goroutines",
            "?metric=nothing",
            "?limit=0",
            "?limit=-1");
    Awaitility.await("the metadata of Prometheus")
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> {
          assertThat(metadata(theirs, "").split("\"type\"", -1)).hasSizeGreaterThan(FAMILIES_MIN);
          for (String parameters : requests) {
            assertThat(metadata(node.http(), parameters)).isEqualTo(metadata(theirs, parameters));
          }
        });
  }

  private String metadata(URI server, String parameters) throws Exception {
    URI uri = server.resolve("/api/v1/metadata" + parameters);
    return client.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString()).body();
  }
}
