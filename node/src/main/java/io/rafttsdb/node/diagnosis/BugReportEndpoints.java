package io.rafttsdb.node.diagnosis;

import static java.util.Objects.requireNonNullElse;

import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.PeerMessage;
import io.rafttsdb.promql.ast.Quoting;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * The files of a bug report, of any member.
 *
 * @param showsInternals whether the node has users or the admin API; otherwise anyone could read
 *     its log
 */
public record BugReportEndpoints(
    OtherNodes nodes, Supplier<String> recentLog, boolean showsInternals) {

  public static final String PATH = "/api/v1/cluster/diagnostics";

  private static final String LOG = "/api/v1/admin/log";
  private static final String THREADS = "/api/v1/admin/threads";
  private static final int FRAMES_MAX = 60;

  /** Where a node serves each file about itself. */
  public static final Map<String, String> FILES =
      Map.of(
          "status.json",
          "/api/v1/cluster/status",
          "version.json",
          "/api/v1/status/buildinfo",
          "configuration.json",
          "/api/v1/status/config",
          "vitals.json",
          DiagnosisEndpoints.OVERVIEW + "?local=true",
          "metrics.txt",
          "/metrics",
          "threads.txt",
          THREADS,
          "log.txt",
          LOG);

  public void register(Router.Builder router) {
    router
        .get(PATH, Access.READ, this::ofMember)
        .get(
            LOG,
            Access.ADMIN,
            request -> refusal(request).orElseGet(() -> HttpReply.text(200, recentLog.get())))
        .get(
            THREADS,
            Access.ADMIN,
            request -> refusal(request).orElseGet(() -> HttpReply.text(200, threads())));
  }

  private HttpReply ofMember(HttpRequest request) throws InterruptedException {
    String target = FILES.get(requireNonNullElse(request.parameter("file"), ""));
    String node = request.parameter("node");
    if (target == null || node == null) {
      return HttpReply.text(
          400, "expected a node, and as file one of " + new TreeSet<>(FILES.keySet()));
    }
    Optional<HttpReply> refusal =
        refusal(request).filter(_ -> target.equals(LOG) || target.equals(THREADS));
    return refusal.isPresent() ? refusal.get() : nodes.relay(node, PeerMessage.of("GET", target));
  }

  private Optional<HttpReply> refusal(HttpRequest request) {
    return showsInternals && request.client().pass().rights().contains(Access.ADMIN)
        ? Optional.empty()
        : Optional.of(
            HttpReply.text(
                403,
                "logs and threads need an admin without a label or, without users, admin-api = true"));
  }

  private static String threads() {
    StringBuilder text = new StringBuilder();
    for (ThreadInfo thread :
        ManagementFactory.getThreadMXBean().dumpAllThreads(false, false, FRAMES_MAX)) {
      text.append(Quoting.quote(thread.getThreadName()))
          .append(' ')
          .append(thread.getThreadState());
      text.append(
              thread.getLockOwnerName() == null
                  ? ""
                  : ", held up by " + Quoting.quote(thread.getLockOwnerName()))
          .append('\n');
      for (StackTraceElement frame : thread.getStackTrace()) {
        text.append("    at ").append(frame).append('\n');
      }
      text.append('\n');
    }
    return text.toString();
  }
}
