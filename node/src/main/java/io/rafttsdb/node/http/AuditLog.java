package io.rafttsdb.node.http;

import io.rafttsdb.node.text.Passwords;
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

  /** No route has such parameters, but clients send them. {@code p} is InfluxDB's password. */
  private static final Pattern SECRET_NAME =
      Pattern.compile("(?i)^p$|pass|pwd|secret|token|key|auth|credential");

  /** A value that it refuses can be anything. It logs those that it accepts itself. */
  private static final String SETTINGS = "/api/v1/cluster/settings";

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
    // An ampersand in a password makes names of its parts, and the last has the at sign.
    boolean mayBeOfPassword =
        request.path().equals(SETTINGS)
            && request.parameters().entrySet().stream()
                .anyMatch(each -> each.toString().contains("@"));
    String parameters =
        request.parameters().entrySet().stream()
            .filter(_ -> !mayBeOfPassword)
            .flatMap(each ->
                each.getValue().stream()
                    .map(value -> " " + quoted(parameter(request.path(), each.getKey(), value))))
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

  private static String parameter(String path, String name, String value) {
    String shown = Passwords.hiddenInAddress(name); // the rest of a password with an ampersand
    if (path.equals(SETTINGS) || SECRET_NAME.matcher(name).find()) {
      return shown;
    }
    return shown + "=" + (name.equals("match[]") ? value : Passwords.hiddenInAddress(value));
  }

  /** Hides first, since a URL that is cut short may lack its at sign. */
  private static String quoted(String text) {
    return Quoting.quote(Caller.shortened(Passwords.hiddenInText(text), VALUE_CHARS_MAX));
  }
}
