package io.rafttsdb.node.http;

import io.netty.handler.codec.http.HttpRequest;
import java.util.Map;

/** What clients send that were set up for Mimir or for an OpenTelemetry Collector. */
final class ForeignClients {

  /** Mimir serves the Prometheus API under this prefix. */
  private static final String PREFIX = "/prometheus";

  private static final String OTLP = "/api/v1/otlp/v1/metrics";
  private static final Map<String, String> OWN_PATHS =
      Map.of("/api/v1/push", "/api/v1/write", "/otlp/v1/metrics", OTLP, "/v1/metrics", OTLP);

  private ForeignClients() {}

  /** Gives a request the path that its route has here. */
  static void translate(HttpRequest head) {
    String path = Connection.path(head);
    String own = ownPath(path);
    if (!own.equals(path)) {
      var _ = head.setUri(own + head.uri().substring(path.length()));
    }
  }

  static String ownPath(String path) {
    String bare = withoutPrefix(path);
    return OWN_PATHS.getOrDefault(bare, bare);
  }

  private static String withoutPrefix(String path) {
    if (path.equals(PREFIX)) {
      return "/";
    }
    return path.startsWith(PREFIX + "/") ? path.substring(PREFIX.length()) : path;
  }
}
