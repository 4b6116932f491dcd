package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.testing.Nightly;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Requests of every kind, good and bad, to an empty Prometheus and an empty node. */
@Nightly
class PrometheusShapesTest {

  private static final Pattern ERROR_TYPE = Pattern.compile("\"errorType\":\"([a-z_]+)\"");

  /** Characters of a body that is not compressed. */
  private static final int SHORT_MAX = 1_400;

  @RegisterExtension final Workshop workshop = new Workshop();

  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /**
   * Path and parameters, as they stand in a URL; GET and POST are sent of each. What Prometheus
   * answers where no time is left at once ({@code timeout=0}) differs from time to time.
   */
  private static final List<String> REQUESTS =
      List.of(
          "query?query=1&time=1",
          "query?query=1&time=0.5",
          "query?query=-0&time=1.0005",
          "query?query=1&time=1970-01-01T00:00:01Z",
          "query?query=1&time=1970-01-01T00:00:01.5%2B01:00",
          "query?query=1&time=x",
          "query?query=1&time=1&timeout=x",
          "query?query=1&time=1&timeout=1m",
          "query?query=1&time=1&limit=-1",
          "query?query=1&time=1&limit=x",
          "query?query=1&time=1&limit=0",
          "query?query=1&time=1&lookback_delta=x",
          "query?query=1&time=NaN",
          "query?query=1&time=1.0015",
          "query?query=1&time=1.0025",
          "query?query=1&time=-1.5",
          "query?query=1&time=1_000.25",
          "query?query=1&time=1e3",
          "query?query=1&time=.5",
          "query?query=1&time=0x10",
          "query?query=1&time=1e400",
          "query?query=1&time=1970-01-01T00:00Z",
          "query?query=1&time=1970-01-01t00:00:01z",
          "query?query=1&time=1970-01-01T0:00:01,5Z",
          "query?query=1&time=1970-01-01T00:00:01.0009999999999Z",
          "query?query=1&time=2024-02-30T00:00:00Z",
          "query?query=1&time=1970-01-01T24:00:00Z",
          "query?query=1&time=1&limit=99999999999",
          "query?query=1&time=1&lookback_delta=0",
          "query?query=1&time=1&lookback_delta=-1",
          "query?query=1&time=1&unknown=x",
          "query?query=1&query=2&time=1",
          "query?query=%FF&time=1",
          "query?time=1",
          "query?query=&time=1",
          "query?query=1%2B&time=1",
          "query?query=%22s%22&time=1",
          "query?query=up[5m]&time=1",
          "query?query=vector(1e21)&time=1",
          "query?query=vector(1e-7)&time=1",
          "query?query=vector(-Inf)&time=1.25",
          "query?query=vector(NaN)&time=1.25",
          "query?query=nothing(1)&time=1",
          "query?query=rate(up)&time=1",
          "query?query={}&time=1",
          "query?query=up[0s]&time=1",
          "query?query=label_replace(vector(1),%22a%22,%22b%22,%22c%22,%22(%22)&time=1",
          "query_range?query=1&start=0&end=10&step=5",
          "query_range?query=1&start=0&end=10&step=5s",
          "query_range?query=1&start=0&end=10&step=1.5h",
          "query_range?query=1&start=0&end=10&step=30m1h",
          "query_range?query=1&start=0&end=10&step=NaN",
          "query_range?query=1&start=0&end=10&step=Inf",
          "query_range?query=1&start=0&end=10&step=1y",
          "query_range?query=1&start=0&end=10&step=9223372037",
          "query_range?query=1&start=0&end=11000&step=1",
          "query_range?query=1&start=0.0005&end=10&step=2.5",
          "query_range?query=1&start=0&end=10&step=5&lookback_delta=x",
          "query_range?query=vector(1)&start=0&end=10&step=5&limit=0",
          "query_range?query=%2B&start=0&end=10&step=5",
          "query_range?query=1&start=0&end=10&step=0.0001",
          "query_range?query=1&start=0&end=10&step=0",
          "query_range?query=1&start=0&end=10&step=-1",
          "query_range?query=1&start=0&end=10&step=x",
          "query_range?query=1&start=0&end=10",
          "query_range?query=1&start=0&step=1",
          "query_range?query=1&end=10&step=1",
          "query_range?query=1&start=10&end=0&step=1",
          "query_range?query=1&start=0&end=11001&step=1",
          "query_range?query=%22s%22&start=0&end=10&step=1",
          "query_range?query=up[1m]&start=0&end=10&step=1",
          "query_range?query=1&start=x&end=10&step=1",
          "query_range?query=1&start=0&end=10&step=1&timeout=x",
          "query_range?query=1&start=0&end=10&step=1&limit=x",
          "format_query?query=a%2Bb",
          "format_query?query=a%2B",
          "format_query",
          "parse_query?query=a%2Bb",
          "parse_query?query=a%2B",
          "parse_query",
          "series",
          "series?match[]=up",
          "series?match[]={}",
          "series?match[]=up[5m]",
          "series?match[]=up&start=x",
          "series?match[]=up&end=x",
          "series?match[]=up&limit=x",
          "series?match[]=up&start=10&end=1",
          "labels",
          "labels?match[]=up{",
          "labels?start=x",
          "labels?limit=-1",
          "label/job/values",
          "label/job/values?match[]=up{",
          "label/job/values?start=x",
          "label/job/values?limit=x",
          "label//values",
          "query_exemplars?query=up&start=0&end=1",
          "query_exemplars?query=up&start=1&end=0",
          "query_exemplars?query=up%2B",
          "query_exemplars?query=1",
          "query_exemplars",
          "metadata",
          "metadata?limit=x",
          "metadata?limit=-1",
          "metadata?limit_per_metric=x",
          "targets",
          "targets?state=active",
          "targets?state=dropped",
          "targets?state=x",
          "targets/metadata?limit=-1",
          "targets/metadata?match_target=up{",
          "targets/metadata?match_target=up",
          "rules?type=x",
          "rules?type=alert&rule_name[]=a&rule_group[]=b&file[]=c",
          "rules?exclude_alerts=x",
          "rules?exclude_alerts=T",
          "rules?match[]=up{",
          "rules?match[]=up",
          "rules?group_limit=x",
          "rules?group_limit=0",
          "rules?group_limit=5",
          "rules?group_next_token=x",
          "alerts?x=y",
          "status/tsdb",
          "status/tsdb?limit=0",
          "status/tsdb?limit=x",
          "status/tsdb?limit=10001",
          "status/nothing",
          "series?match[]=up&match[]=up{",
          "series?match[]=up&start=1970-01-01T00:00:00Z&end=1970-01-01T00:00:01Z&limit=1",
          "series?match[]={__name__=~%22.*%22}",
          "labels?start=10&end=1",
          "labels?match[]={}",
          "label/a%20b/values",
          "label/U__a_2e_b/values",
          "label/%FF/values",
          "label/job/values/more",
          "admin/tsdb/delete_series",
          "admin/tsdb/delete_series?match[]=up{",
          "admin/tsdb/delete_series?match[]=up&start=x",
          "admin/tsdb/delete_series?match[]=up",
          "admin/tsdb/delete_series?match[]=up&start=10&end=1",
          "admin/tsdb/delete_series?match[]={}",
          "admin/tsdb/clean_tombstones",
          "admin/tsdb/snapshot?skip_head=x",
          "admin/tsdb/nothing",
          "targets/metadata",
          "targets/metadata?limit=x",
          "scrape_pools",
          "alertmanagers",
          "notifications",
          "rules",
          "alerts",
          "status/walreplay",
          "no_such_thing");

  /** What differs, with the reason. */
  private static final Map<String, String> KNOWN =
      Map.ofEntries(
          Map.entry(
              "query?query=1&time=NaN",
              "NaN is no time here; there it is what the overflow of an integer gives"),
          Map.entry(
              "label//values",
              "Prometheus's router sends a client to the path without the empty part"),
          Map.entry(
              "POST label/%FF/values",
              "a path that is not UTF-8 gets 400 before it is routed; there the method gets 405"),
          Map.entry("GET admin/tsdb/snapshot?skip_head=x", "a node lists its snapshots, too"),
          Map.entry(
              "POST admin/tsdb/delete_series?match[]={}",
              "a selector of everything is refused, as where series are read"));

  /** What Prometheus's syntax trees have since 3.5, where it says nothing. */
  private static final Pattern NEWER_KEYS =
      Pattern.compile(
          "\"(?:(?:anchored|smoothed)\":false|(?:offset|range|step)Expr\":null|fillValues\":\\{[^}]*\\}),");

  private record Shape(int status, String errorType, String body) {
    static Shape of(HttpResponse<String> response) {
      String body = response.body();
      Matcher type = ERROR_TYPE.matcher(body);
      String error = type.find() ? type.group(1) : "";
      String told = response.statusCode() == 200 ? NEWER_KEYS.matcher(body).replaceAll("") : "";
      return new Shape(response.statusCode(), error, told);
    }
  }

  @Test
  void bothAnswerTheSameShapes() throws Exception {
    Path program = Prometheus.programOrSkip();
    URI theirs =
        workshop
            .use(Prometheus.startAsReceiver(workshop, program, "--web.enable-admin-api"))
            .http();
    URI ours =
        workshop
            .cluster(1, "admin-api = true", "allowed-origins = [\"http://grafana.example\"]")
            .start()
            .node(1)
            .http();
    List<String> differences = new ArrayList<>();
    for (String request : REQUESTS) {
      for (boolean post : List.of(false, true)) {
        Shape expected = ask(theirs, request, post);
        Shape actual = ask(ours, request, post);
        String name = (post ? "POST " : "GET ") + request;
        boolean known = KNOWN.containsKey(request) || KNOWN.containsKey(name);
        if (expected.equals(actual) == known) {
          differences.add("%s%n  Prometheus %s%n  here       %s".formatted(name, expected, actual));
        }
      }
    }
    compareMethods(theirs, ours, differences);
    compareHeaders(theirs, ours, differences);
    assertThat(differences).isEmpty();
  }

  /** Each method on paths of every kind; here HEAD is taken wherever GET is. */
  private void compareMethods(URI theirs, URI ours, List<String> differences) throws Exception {
    for (String path :
        List.of(
            "/api/v1/query?query=1&time=1",
            "/api/v1/query_range?query=1&start=0&end=1&step=1",
            "/api/v1/labels",
            "/api/v1/label/job/values",
            "/api/v1/status/tsdb",
            "/api/v1/status/flags",
            "/api/v1/metadata",
            "/api/v1/rules",
            "/api/v1/write",
            "/api/v1/read",
            "/api/v1/admin/tsdb/delete_series?match[]=up",
            "/api/v1/nothing",
            "/federate?match[]=up",
            "/-/healthy",
            "/-/ready",
            "/-/nothing",
            "/nothing")) {
      for (String method : List.of("GET", "PUT", "DELETE", "PATCH", "HEAD", "OPTIONS", "POST")) {
        HttpResponse<String> expected = send(theirs, method, path);
        HttpResponse<String> actual = send(ours, method, path);
        boolean isHeadOfGet = method.equals("HEAD") && actual.statusCode() == 200;
        if (expected.statusCode() != actual.statusCode() && !isHeadOfGet) {
          differences.add(
              "%s %s: Prometheus %d, here %d"
                  .formatted(method, path, expected.statusCode(), actual.statusCode()));
        }
        String allowed = actual.headers().firstValue("Allow").orElse("").replace("HEAD, ", "");
        String allowedThere = expected.headers().firstValue("Allow").orElse("");
        if (expected.statusCode() == 405
            && !isHeadOfGet
            && !allowed.equals(allowedThere.replace("HEAD, ", ""))) {
          differences.add(
              "%s %s: Allow of Prometheus %s, here %s"
                  .formatted(method, path, allowedThere, allowed));
        }
      }
    }
  }

  /** For browsers of other origins, and compression. */
  private void compareHeaders(URI theirs, URI ours, List<String> differences) throws Exception {
    for (String path :
        List.of(
            "/api/v1/query?query=1&time=1",
            "/api/v1/query?query=%2B",
            "/api/v1/nothing",
            "/api/v1/read",
            "/federate",
            "/-/healthy",
            "/nothing",
            "/api/v1/query_range?query=vector(1)&start=0&end=5000&step=1")) {
      for (String method : List.of("GET", "OPTIONS")) {
        for (List<String> sent :
            List.of(
                List.of("X-Nothing", "1"),
                List.of("Origin", "http://grafana.example"),
                List.of("Accept-Encoding", "gzip"),
                List.of("Accept-Encoding", "gzip;q=0"),
                List.of("Accept-Encoding", "identity"))) {
          // A node answers a probe by OPTIONS, which is HAProxy's default, as one by GET.
          HttpResponse<String> expected =
              send(theirs, path.equals("/-/healthy") ? "GET" : method, path, sent);
          HttpResponse<String> actual = send(ours, method, path, sent);
          for (String header :
              List.of(
                  "Content-Type",
                  "Content-Encoding",
                  "Vary",
                  "Access-Control-Allow-Origin",
                  "Access-Control-Allow-Methods",
                  "Access-Control-Allow-Headers",
                  "Access-Control-Expose-Headers")) {
            // What fits a packet is sent here as it is.
            boolean isShort =
                header.equals("Content-Encoding") && actual.body().length() < SHORT_MAX;
            if (!expected.headers().firstValue(header).equals(actual.headers().firstValue(header))
                && !isShort) {
              differences.add(
                  "%s %s with %s: %s of Prometheus %s, here %s"
                      .formatted(
                          method,
                          path,
                          sent,
                          header,
                          expected.headers().firstValue(header),
                          actual.headers().firstValue(header)));
            }
          }
        }
      }
    }
  }

  private HttpResponse<String> send(URI server, String method, String path)
      throws IOException, InterruptedException {
    return send(server, method, path, List.of("X-Nothing", "1"));
  }

  private HttpResponse<String> send(URI server, String method, String path, List<String> header)
      throws IOException, InterruptedException {
    String uri = path.replace("[", "%5B").replace("]", "%5D");
    return client.send(
        HttpRequest.newBuilder(server.resolve(uri))
            .header(header.get(0), header.get(1))
            .method(method, BodyPublishers.noBody())
            .build(),
        BodyHandlers.ofString(StandardCharsets.ISO_8859_1));
  }

  private Shape ask(URI server, String request, boolean post)
      throws IOException, InterruptedException {
    String text = request.replace("[", "%5B").replace("]", "%5D");
    text = text.replace("{", "%7B").replace("}", "%7D");
    String[] parts = text.split("\\?", 2);
    String form = parts.length > 1 ? parts[1] : "";
    HttpRequest.Builder builder =
        post
            ? HttpRequest.newBuilder(server.resolve("/api/v1/" + parts[0]))
                .header("Content-Type", "application/x-www-form-urlencoded")
                .POST(BodyPublishers.ofString(form))
            : HttpRequest.newBuilder(server.resolve("/api/v1/" + text));
    return Shape.of(client.send(builder.build(), BodyHandlers.ofString()));
  }
}
