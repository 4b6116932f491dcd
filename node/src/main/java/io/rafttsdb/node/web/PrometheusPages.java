package io.rafttsdb.node.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.config.PrometheusConfig;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import java.net.URLEncoder;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Leads a browser from the addresses of Prometheus's pages to the matching views. */
final class PrometheusPages {

  private static final Map<String, String> VIEWS =
      Map.of(
          "/query", "query",
          "/alerts", "rules",
          "/rules", "rules",
          "/status", "cluster",
          "/tsdb-status", "metrics",
          "/config", "configuration",
          "/flags", "configuration");

  /** Only the page's own parameters are passed on: others may be InfluxDB's credentials. */
  private static final Pattern PAGE_PARAMETER = Pattern.compile("g\\d+\\.\\w+|tenant");

  private static final String NO_TARGETS =
      """
      <!doctype html>
      <html lang="en">
      <meta name="viewport" content="width=device-width, initial-scale=1">
      <meta name="color-scheme" content="light dark">
      <title>No targets - raft-tsdb</title>
      <body style="font-family: system-ui; max-width: 48rem; margin: 3rem auto; padding: 0 1rem">
      <h1>The targets are in your Prometheus</h1>
      <pre style="white-space: pre-wrap">{advice}</pre>
      <p><a href="./?g0.expr=up">Show the targets whose samples arrive here</a></p>
      </html>
      """;

  /** Continues the advice's entry, with the names of the files that {@code init} writes. */
  private static final String LOGIN =
      """
          basic_auth:
            username: prometheus # a user with the role send
            password_file: raft-tsdb.secret
          tls_config:
            ca_file: raft-tsdb-ca.crt # the cluster's authority.crt
      """;

  private PrometheusPages() {}

  static void register(Router.Builder router, boolean hasTls) {
    VIEWS.forEach((path, view) -> router.signpost(path, request -> redirect(request, view)));
    router
        .signpost("/targets", _ -> noTargets(hasTls))
        .signpost("/service-discovery", _ -> noTargets(hasTls));
  }

  /** The location is relative, so that it keeps a proxy's prefix. */
  private static HttpReply redirect(HttpRequest request, String view) {
    StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
    for (String name : new TreeSet<>(request.parameters().keySet())) {
      String value = request.parameter(name);
      if (value != null && PAGE_PARAMETER.matcher(name).matches()) {
        query.add(name + "=" + URLEncoder.encode(value, UTF_8));
      }
    }
    return uncached(HttpReply.text(302, "Found").withHeader("Location", "./" + query + "#" + view));
  }

  private static HttpReply noTargets(boolean hasTls) {
    String advice =
        hasTls
            ? PrometheusConfig.ADVICE.replace("http://", "https://") + LOGIN
            : PrometheusConfig.ADVICE;
    String page = NO_TARGETS.replace("{advice}", advice);
    return uncached(HttpReply.of(200, "text/html; charset=utf-8", page.getBytes(UTF_8)));
  }

  /** A cache must never give a program the answer that a browser got. */
  private static HttpReply uncached(HttpReply reply) {
    return reply.withHeader("Cache-Control", "no-store");
  }
}
