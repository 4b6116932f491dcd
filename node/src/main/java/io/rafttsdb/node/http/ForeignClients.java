package io.rafttsdb.node.http;

import io.netty.handler.codec.http.HttpRequest;
import java.util.Map;

/** What clients send that were set up for Mimir, Cortex or for an OpenTelemetry Collector. */
final class ForeignClients {

  /** Mimir serves the Prometheus API under this prefix. */
  private static final String PREFIX = "/prometheus";

  /** Cortex also serves it under this one, with its ruler API and its route for writes. */
  private static final String CORTEX_PREFIX = "/api/prom";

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
    if (path.equals(CORTEX_PREFIX + "/push")) {
      return "/api/v1/write";
    }
    String bare = without(path.startsWith(PREFIX) ? PREFIX : CORTEX_PREFIX, path);
    return OWN_PATHS.getOrDefault(bare, bare);
  }

  private static String without(String prefix, String path) {
    if (path.equals(prefix)) {
      return "/";
    }
    return path.startsWith(prefix + "/") ? path.substring(prefix.length()) : path;
  }
}
