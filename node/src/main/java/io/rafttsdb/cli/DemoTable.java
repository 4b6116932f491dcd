package io.rafttsdb.cli;

import io.rafttsdb.cli.DemoScreen.RedrawnLines.Line;
import io.rafttsdb.client.NodeStatus;
import io.rafttsdb.node.config.MemberAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The state of the demo's nodes as lines of text, with a suggestion of what to try next. */
record DemoTable(List<Row> nodes) {

  static final String HEAD = row("NODE", "ADDRESS", "ROLE", "TERM", "READY", "PID");

  DemoTable {
    nodes = List.copyOf(nodes);
  }

  /**
   * {@code isAlive} refers to the demo's own child process; the node may have been restarted by
   * hand. {@code status} is null if the node did not answer.
   */
  record Row(MemberAddress member, long pid, boolean isAlive, @Nullable NodeStatus status) {

    boolean isReady() {
      return status != null && status.ready();
    }

    boolean leads() {
      return role().equals("leader");
    }

    private String role() {
      if (status == null) {
        return isAlive ? "no answer" : "ended";
      }
      return status.shards().isEmpty() ? "none" : status.shards().getFirst().role();
    }

    private String term() {
      return status == null
          ? ""
          : "" + (status.shards().isEmpty() ? 0 : status.shards().getFirst().term());
    }

    String text() {
      return text(role(), Long.toString(pid));
    }

    /**
     * A row of the live table; {@code silent} is the role shown for a running node that does not
     * answer.
     */
    private Line line(String silent) {
      boolean isDown = status == null && !isAlive;
      String text =
          text(
              isDown ? "down" : status == null ? silent : role(),
              isAlive ? Long.toString(pid) : "");
      return new Line(text, leads() ? "green" : isDown ? "red" : "", false);
    }

    private String text(String role, String process) {
      return row(
          member.name(),
          "http://" + member.http(),
          role,
          term(),
          isReady() ? "yes" : "no",
          process);
    }
  }

  private static String row(String... cells) {
    return String.format(Locale.ROOT, "  %-8s %-24s %-10s %5s  %-6s %s", (Object[]) cells)
        .stripTrailing();
  }

  /** The table during start-up, with what each node is waiting for. */
  List<Line> starting() {
    List<Line> lines = table("starting");
    for (Row node : nodes) {
      if (node.status != null && !node.status.reason().isEmpty()) {
        lines.add(Line.of("  " + node.member.name() + ": " + node.status.reason()));
      }
    }
    return lines;
  }

  List<Line> running(double samplesPerSecond, DemoLayout layout) {
    List<Line> lines = table("no answer");
    Optional<Row> leader = nodes.stream().filter(Row::leads).findFirst();
    lines.add(Line.of(""));
    lines.add(
        Line.of(
            leader
                    .map(node ->
                        ("  " + node.member.name() + " leads; " + Humanize.count(samplesPerSecond))
                            + " samples/s are stored.")
                    .orElse("  No node leads, so nothing is written.")
                + " Ctrl-C stops all nodes."));
    Optional<Row> down =
        nodes.stream().filter(node -> !node.isAlive && node.status == null).findFirst();
    if (down.isPresent()) {
      MemberAddress member = down.get().member;
      boolean isMajority = nodes.stream().filter(Row::isReady).count() > nodes.size() / 2;
      String others =
          !isMajority
              ? ", and the others are no majority"
              : leader.isPresent() ? ", the others go on" : ", the others elect a leader";
      lines.add(Line.of("  " + member.name() + " is down" + others + "."));
      lines.add(Line.of("  Start it again, in another terminal:"));
      lines.add(
          new Line(
              "  " + RaftTsdb.calledAs() + " server --config " + layout.configuration(member),
              "",
              true));
    } else if (leader.isPresent() && leader.get().isAlive && nodes.size() > 2) {
      lines.add(
          Line.of(
              "  Try next, in another terminal: end the leader, and see another one take over:"));
      lines.add(new Line("  kill -9 " + leader.get().pid, "", true));
    }
    return lines;
  }

  private List<Line> table(String silent) {
    List<Line> lines = new ArrayList<>();
    lines.add(new Line(HEAD, "bold", false));
    nodes.forEach(node -> lines.add(node.line(silent)));
    return lines;
  }
}
