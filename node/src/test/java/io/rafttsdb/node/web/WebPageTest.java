package io.rafttsdb.node.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpServer;
import io.rafttsdb.node.http.PlainServer;
import io.rafttsdb.node.http.Router;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** What the page looks like in a browser is io.rafttsdb.jepsen.BrowserTest's matter. */
final class WebPageTest {

  private static final Pattern FILE = Pattern.compile("(?:href|src)=\"([^\"]+)\"");

  @Test
  void thePageIsSelfContained() throws Exception {
    Router.Builder router = Router.builder();
    WebPage.register(router, false);
    try (HttpServer server = PlainServer.start(router.build());
        HttpClient client = HttpClient.newHttpClient()) {
      URI page = URI.create("http://127.0.0.1:" + server.address().getPort() + "/");
      HttpResponse<String> answer = get(client, page);
      assertThat(answer.headers().firstValue("Content-Type")).contains("text/html; charset=utf-8");
      assertThat(answer.headers().firstValue("Content-Security-Policy"))
          .hasValueSatisfying(policy -> assertThat(policy).startsWith("default-src 'self'"));

      URI link = page.resolve("/graph?g0.expr=up&g0.tab=0");
      assertThat(get(client, link).body()).as("a link to Prometheus").isEqualTo(answer.body());
      String tag = answer.headers().firstValue("ETag").orElseThrow();
      HttpRequest again = HttpRequest.newBuilder(page).header("If-None-Match", tag).build();
      assertThat(client.send(again, BodyHandlers.ofString()).statusCode()).isEqualTo(304);

      List<String> files =
          FILE.matcher(answer.body()).results().map((MatchResult file) -> file.group(1)).toList();
      assertThat(files).contains("page.js", "editor.js", "page.css");
      for (String file : files) {
        HttpResponse<String> found = get(client, page.resolve(file));
        assertThat(found.statusCode()).as(file).isEqualTo(200);
        assertThat(found.body().replace("http://www.w3.org/", ""))
            .as(file)
            .doesNotContain("http://", "https://");
      }
    }
  }

  @Test
  void prometheusAddressesLeadBrowsersToViewsAndLeaveProgramsAlone() throws Exception {
    Router.Builder router =
        Router.builder().getOrPost("/rules", Access.ANYONE, _ -> HttpReply.text(200, "yaml"));
    WebPage.register(router, false);
    try (HttpServer server = PlainServer.start(router.build());
        HttpClient client = HttpClient.newHttpClient()) {
      URI page = URI.create("http://127.0.0.1:" + server.address().getPort() + "/");
      Map<String, String> locations =
          Map.of(
              "/rules", "./#rules",
              "/prometheus/alerts", "./#rules",
              "/status", "./#cluster",
              "/config", "./#configuration",
              "/tsdb-status", "./#metrics",
              "/query?g0.expr=a%2B%0Ab&p=secret", "./?g0.expr=a%2B%0Ab#query");
      for (Map.Entry<String, String> each : locations.entrySet()) {
        HttpResponse<String> answer = send(client, browser(page.resolve(each.getKey())));
        assertThat(answer.statusCode()).isEqualTo(302);
        assertThat(answer.headers().firstValue("Location")).contains(each.getValue());
        assertThat(answer.headers().firstValue("Cache-Control")).contains("no-store");
      }
      assertThat(send(client, browser(page.resolve("/targets"))).body()).contains("remote_write:");

      for (String path : List.of("/rules", "/alerts", "/targets")) {
        URI uri = page.resolve(path);
        for (HttpRequest.Builder program :
            List.of(
                HttpRequest.newBuilder(uri),
                HttpRequest.newBuilder(uri).header("Accept", "text/html, image/gif, */*"),
                browser(uri).POST(HttpRequest.BodyPublishers.noBody()))) {
          assertThat(send(client, program).body())
              .isEqualTo(path.equals("/rules") ? "yaml\n" : "404 page not found\n");
        }
      }
    }
  }

  @Test
  void withTlsTheTargetsPageAdvisesHttpsAndALogin() throws Exception {
    Router.Builder router = Router.builder();
    WebPage.register(router, true);
    try (HttpServer server = PlainServer.start(router.build());
        HttpClient client = HttpClient.newHttpClient()) {
      URI targets = URI.create("http://127.0.0.1:" + server.address().getPort() + "/targets");
      assertThat(send(client, browser(targets)).body())
          .contains(
              "  - url: https://HOST:PORT/api/v1/write\n", "true\n    basic_auth:", "ca_file:")
          .doesNotContain("http://");
    }
  }

  private static HttpRequest.Builder browser(URI uri) {
    return HttpRequest.newBuilder(uri)
        .headers("Accept", "text/html,*/*;q=0.8", "Upgrade-Insecure-Requests", "1");
  }

  private static HttpResponse<String> send(HttpClient client, HttpRequest.Builder request)
      throws Exception {
    return client.send(request.build(), BodyHandlers.ofString());
  }

  private static HttpResponse<String> get(HttpClient client, URI uri) throws Exception {
    return client.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());
  }
}
