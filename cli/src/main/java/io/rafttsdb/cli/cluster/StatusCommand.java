package io.rafttsdb.cli.cluster;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.ProgramName;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.node.cluster.messages.MembersReport;
import io.rafttsdb.node.cluster.messages.MembersReport.Line;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.raft.Member;
import io.rafttsdb.storage.api.ClusterVersions;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code raft-tsdb status}. */
@Command(
    name = "status",
    description = {
      "Shows the status that each node reports, one line per node, and which nodes may be stopped now.",
      "The exit code is 0 if all nodes are ready and their copies healthy, otherwise 5."
    },
    footer = "  raft-tsdb status --url http://b1:9090")
public final class StatusCommand implements Callable<Integer> {

  private static final String UNKNOWN = "?";
  private static final List<String> HEAD =
      List.of(
          "NODE",
          "ROLE",
          "TERM",
          "COMMIT",
          "APPLIED",
          "BEHIND",
          "SERIES",
          "BLOCKS",
          "DISK",
          "CLOCK",
          "BYTES/SAMPLE",
          "VERSION",
          "HEALTH");

  @Spec private CommandSpec command;

  @Option(
      names = "--may-stop",
      paramLabel = "NODE",
      description =
          "Only tell whether every shard keeps a healthy majority without this node: exit code 0 if so, otherwise 5.")
  private @Nullable String toStop;

  @Mixin private ClusterOptions cluster;

  private final List<String> scrubs = new ArrayList<>();

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (toStop != null) {
      return mayStop(toStop);
    }
    PrintWriter out = cluster.out();
    MembersReport report = cluster.members();
    Map<String, String> own = cluster.request("GET", ClusterOptions.STATUS).json().texts();
    TextTable table = new TextTable(HEAD);
    boolean allServe = true;
    for (Line line : report.members()) {
      List<String> row = row(line, own);
      allServe &= row.getLast().equals("ready");
      table.add(row);
    }
    table.print(out);
    if (!report.change().isEmpty()) {
      out.println(report.change());
    }
    // Nodes of earlier cluster versions report no copies.
    if (Integer.parseInt(own.getOrDefault("clusterVersion", "0")) >= ClusterVersions.SCALE_OUT) {
      allServe &= printCopies(out, own.containsKey("scaledOut"));
    }
    if (!scrubs.isEmpty()) {
      out.flush();
      command.commandLine().getErr().println("Last full scrub: " + String.join(", ", scrubs));
    }
    String beginningMs = own.get("beginningMs");
    if (beginningMs != null) {
      out.flush();
      command
          .commandLine()
          .getErr()
          .println("History begins at " + Instant.ofEpochMilli(Long.parseLong(beginningMs)) + ".");
    }
    if ("prometheus".equals(own.get("blockEncoding"))
        && !"null".equals(own.get("bytesPerSample"))) {
      out.flush();
      command
          .commandLine()
          .getErr()
          .println(
              "Dense blocks store the same samples in less space: "
                  + ProgramName.calledAs()
                  + " settings block_encoding=dense (see docs/history.md)");
    }
    if (report.members().size() == 1) {
      out.flush();
      command
          .commandLine()
          .getErr()
          .println(
              "This cluster has a single member, so its data is not replicated. To add members, see "
                  + ProgramName.calledAs()
                  + " add-node --help");
    }
    return allServe ? ExitCode.OK : ExitCode.NOT_DONE;
  }

  private void printShards(PlacementOutput placement, PrintWriter out) throws IOException {
    out.println();
    out.println(
        "ROLE to BEHIND describe shard 0; SERIES and BLOCKS count each node's own shards. See also "
            + ProgramName.calledAs()
            + " placement.");
    placement.printSummary(out);
  }

  /**
   * Returns whether all running copies are healthy. Scripts read the table, so the rest goes to
   * standard error.
   */
  private boolean printCopies(PrintWriter out, boolean isScaledOut) throws InterruptedException {
    PrintWriter err = command.commandLine().getErr();
    try {
      PlacementOutput placement = new PlacementOutput(PlacementCommand.details(cluster));
      if (isScaledOut) {
        printShards(placement, out);
      }
      out.flush();
      List<String> unhealthy = placement.unhealthyCopies();
      unhealthy.forEach(err::println);
      placement.whoMayStop().ifPresent(err::println);
      return unhealthy.isEmpty();
    } catch (IOException e) {
      (isScaledOut ? out : err).println("Failed to get the state of the shards: " + e.getMessage());
      return false;
    }
  }

  private int mayStop(String name) throws IOException, InterruptedException {
    List<JsonObject> named =
        PlacementCommand.details(cluster).list("nodes", node -> node).stream()
            .filter(node -> name.equals(node.texts().get("name")))
            .toList();
    if (named.isEmpty()) {
      throw cluster.usage("the cluster has no member " + name);
    }
    for (JsonObject node : named) {
      if (!node.has("mayStop")) {
        throw new IOException(
            "the node at --url runs an older release, which can't tell. Ask an upgraded node, or stop one node at a time while status exits with 0");
      }
      if (!node.bool("mayStop")) {
        cluster
            .out()
            .println(name + " must keep running: " + Terminal.escaped(node.text("whyNeeded")));
        return ExitCode.NOT_DONE;
      }
    }
    cluster.out().println(name + " may be stopped now");
    return ExitCode.OK;
  }

  private List<String> row(Line line, Map<String, String> own) throws InterruptedException {
    Map<String, String> status;
    String health;
    try {
      status = status(line.member(), own);
      noteScrub(line.member(), status);
      health = status.getOrDefault("ready", "").equals("true") ? ready(status) : reason(status);
    } catch (IOException e) {
      status = Map.of();
      health = "does not answer";
    }
    return List.of(
        line.member().name(),
        status.getOrDefault("role", line.role()),
        status.getOrDefault("term", UNKNOWN),
        status.getOrDefault("commitIndex", UNKNOWN),
        status.getOrDefault("appliedIndex", UNKNOWN),
        MembersCommand.number(line.lag(), ""),
        status.getOrDefault("series", UNKNOWN),
        status.getOrDefault("blocks", UNKNOWN),
        displayed(status.getOrDefault("disk", UNKNOWN)),
        clock(status),
        bytesPerSample(status),
        status.getOrDefault("version", UNKNOWN),
        health);
  }

  /**
   * Goes through the node of {@code --url}: a member's address, such as a pod's, may be unreachable
   * from here.
   */
  private Map<String, String> status(Member member, Map<String, String> own)
      throws IOException, InterruptedException {
    if (member.incarnation().equals(own.get("incarnation"))) {
      return own;
    }
    try {
      String forwarded = ClusterOptions.memberPath(member.name()) + "/status";
      return cluster
          .request("GET", forwarded)
          .with("incarnation", member.incarnation())
          .json()
          .texts();
    } catch (IOException e) { // the node is too old to forward, or can't reach the member
      URI direct = cluster.member(member.httpAddress());
      return cluster.request("GET", ClusterOptions.STATUS).to(direct).json().texts();
    }
  }

  private void noteScrub(Member node, Map<String, String> status) {
    String scrubbedMs = status.get("scrubbedMs");
    if (scrubbedMs != null && !"0".equals(status.get("blocks"))) {
      long seconds = Long.parseLong(scrubbedMs) / 1000;
      scrubs.add(node.name() + " " + (seconds == 0 ? "none yet" : Instant.ofEpochSecond(seconds)));
    }
  }

  private static String ready(Map<String, String> status) {
    String warning = status.getOrDefault("warning", "");
    if (!warning.isEmpty()) {
      return "ready; " + warning;
    }
    String filledBy = status.getOrDefault("headFilledBy", "");
    return filledBy.isEmpty() ? "ready" : "ready; the Head is large: " + filledBy;
  }

  private static String reason(Map<String, String> status) {
    String reason = status.getOrDefault("reason", "");
    return reason.isEmpty() ? "not ready" : reason;
  }

  /** The API's values for disk and clock are released, so only the table rewords them. */
  private static String displayed(String state) {
    return switch (state) {
      case "room", "fit" -> "ok";
      case "unfit" -> "skewed";
      default -> state;
    };
  }

  private static String bytesPerSample(Map<String, String> status) {
    String bytes = status.getOrDefault("bytesPerSample", UNKNOWN);
    return bytes.equals("null") ? "-" : bytes;
  }

  private static String clock(Map<String, String> status) {
    String offset = status.getOrDefault("clockOffsetMs", "null");
    String clock = displayed(status.getOrDefault("clock", UNKNOWN));
    return offset.equals("null") ? clock : clock + " " + offset + " ms";
  }
}
