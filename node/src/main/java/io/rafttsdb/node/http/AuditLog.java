package io.rafttsdb.node.http;

import io.rafttsdb.promql.ast.Quoting;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs who asked for an administrative change, on the node that the client has reached. */
final class AuditLog {
  private static final Logger log = LoggerFactory.getLogger(AuditLog.class);

  private static final int VALUE_CHARS_MAX = 500;
  private static final int VALUES_MAX = 40;
  private static final Pattern URL_CREDENTIALS = Pattern.compile("//[^/@]*@");

  /**
   * These change nothing: the pieces of an upload, whose import is logged, and the steps of a
   * verification.
   */
  private static final Pattern HARMLESS =
      Pattern.compile("/api/v1/(admin/tsdb/upload|cluster/members/[^/]+/verify/\\w+)");

  private AuditLog() {}

  /** The line comes first, since the node may die during the change. */
  static HttpReply around(HttpRequest request, Supplier<HttpReply> handling) {
    if (Router.onlyAsks(request.method()) || HARMLESS.matcher(request.path()).matches()) {
      return handling.get();
    }
    String line = describe(request);
    log.info("{}", line);
    HttpReply reply = handling.get();
    if (reply.status() >= 400) {
      log.info("{} failed with {}", line, reply.status());
    }
    return reply;
  }

  private static String describe(HttpRequest request) {
    String user = request.client().pass().user();
    String forwardedFor = request.header("X-Forwarded-For");
    String parameters =
        request.parameters().entrySet().stream()
            .filter(each -> !each.getKey().equals("p")) // InfluxDB's password
            .flatMap(each ->
                each.getValue().stream().map(value -> " " + quoted(each.getKey() + "=" + value)))
            .limit(VALUES_MAX)
            .collect(Collectors.joining());
    return String.format(
        Locale.ROOT,
        "%s at %s%s: %s %s%s",
        user.isEmpty() ? "a client" : "user " + user,
        request.client().address(),
        forwardedFor == null ? "" : " for " + quoted(forwardedFor),
        request.method(),
        quoted(request.path()),
        parameters);
  }

  private static String quoted(String text) {
    String masked = URL_CREDENTIALS.matcher(text).replaceAll("//xxx@");
    return Quoting.quote(
        masked.length() > VALUE_CHARS_MAX ? masked.substring(0, VALUE_CHARS_MAX) + "..." : masked);
  }
}
