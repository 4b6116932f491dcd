package io.rafttsdb.node.http;

import io.rafttsdb.promql.ast.Quoting;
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

  /** Its many pieces change nothing until the import, which is logged. */
  private static final String UPLOAD = "/api/v1/admin/tsdb/upload";

  private AuditLog() {}

  static void note(HttpRequest request, int status) {
    if (Router.onlyAsks(request.method()) || request.path().equals(UPLOAD)) {
      return;
    }
    String user = request.client().pass().user();
    String forwardedFor = request.header("X-Forwarded-For");
    String parameters =
        request.parameters().entrySet().stream()
            .filter(each -> !each.getKey().equals("p")) // InfluxDB's password
            .flatMap(each ->
                each.getValue().stream().map(value -> " " + quoted(each.getKey() + "=" + value)))
            .limit(VALUES_MAX)
            .collect(Collectors.joining());
    log.info(
        "{} at {}{}: {} {}{}: {}",
        user.isEmpty() ? "a client" : "user " + user,
        request.client().address(),
        forwardedFor == null ? "" : " for " + quoted(forwardedFor),
        request.method(),
        quoted(request.path()),
        parameters,
        status);
  }

  private static String quoted(String text) {
    String masked = URL_CREDENTIALS.matcher(text).replaceAll("//xxx@");
    return Quoting.quote(
        masked.length() > VALUE_CHARS_MAX ? masked.substring(0, VALUE_CHARS_MAX) + "..." : masked);
  }
}
