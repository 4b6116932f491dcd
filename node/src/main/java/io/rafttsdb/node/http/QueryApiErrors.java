package io.rafttsdb.node.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpRequest;
import io.rafttsdb.node.text.JsonRecords;

/**
 * Gives refusals on the query API the form of Prometheus's errors, also if no handler has seen the
 * request. Grafana parses them as JSON, and otherwise shows only its parser's complaint.
 */
final class QueryApiErrors {

  /** Enough of a request line for its method and any path of the query API. */
  private static final int LINE_START_BYTES = 256;

  private record ErrorObject(String status, String errorType, String error) {}

  private QueryApiErrors() {}

  /** Remote read is no part of it, and neither is a method that the path does not take. */
  static boolean applyTo(Router router, String method, String path) {
    Router.Route route = path.startsWith("/api/v1/") ? router.find(path) : null;
    return route != null
        && route.handler("GET") != null
        && route.handler(method) != null
        && !path.startsWith("/api/v1/cluster/")
        && !path.startsWith("/api/v1/admin/");
  }

  static boolean applyTo(Router router, HttpRequest head) {
    return applyTo(router, head.method().name(), Connection.path(head));
  }

  /** The first bytes of a request, which are all that is known of one with too long a line. */
  static String lineStart(ByteBuf bytes) {
    return bytes.toString(
        bytes.readerIndex(), Math.min(bytes.readableBytes(), LINE_START_BYTES), ISO_8859_1);
  }

  static boolean applyTo(Router router, String lineStart) {
    String[] words = lineStart.split("[ ?]", 3);
    return words.length == 3 && applyTo(router, words[0], ForeignClients.ownPath(words[1]));
  }

  /** Any other reply than a refusal in plain text stays as it is. */
  static HttpReply wrap(HttpReply reply) {
    if (reply.status() < 400 || !reply.contentType().equals(HttpReply.TEXT)) {
      return reply;
    }
    String type =
        reply.status() < 500 ? "bad_data" : reply.status() == 503 ? "unavailable" : "internal";
    byte[] body =
        JsonRecords.toLine(new ErrorObject("error", type, reply.bodyText())).getBytes(UTF_8);
    return new HttpReply(
        reply.status(),
        HttpReply.JSON,
        reply.headers(),
        new HttpReply.Bytes(body),
        reply.afterwards());
  }
}
