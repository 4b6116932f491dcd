package io.rafttsdb.cli.cluster;

import static java.util.Objects.requireNonNullElse;

import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.ProgramName;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.node.cluster.messages.MembersReport;
import io.rafttsdb.node.cluster.messages.MembersReport.Line;
import io.rafttsdb.node.cluster.messages.StatusReport;
import io.rafttsdb.node.cluster.moves.PlacementDetails;
import io.rafttsdb.node.security.SecurityReport;
import io.rafttsdb.node.shard.Leadership;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.raft.Member;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code raft-tsdb status}. */
@Command(
    name = "status",
    header = "Shows each node's health, and which nodes may be stopped.",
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
          "Only tell whether every shard keeps a healthy majority without this node, and its security files would let it start again: exit code 0 if so, otherwise 5.")
  private @Nullable String toStop;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  private final List<String> handshakes = new ArrayList<>();
  private final List<Leadership> leads = new ArrayList<>();
  private final List<String> scrubs = new ArrayList<>();
  private final Map<String, SecurityReport> security = new LinkedHashMap<>();

  /** The leaders that keep upgraded nodes below the floor of the cluster versions. */
  private final Set<String> oldLeaders = new TreeSet<>();

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (toStop != null) {
      return mayStop(toStop);
    }
    PrintWriter out = console.out();
    MembersReport report = cluster.client().members();
    StatusReport own = cluster.client().status();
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
    List<String> rivals = Leadership.rivalsAmong(leads);
    if (!rivals.isEmpty()) {
      out.flush();
      PrintWriter err = command.commandLine().getErr();
      rivals.forEach(text -> err.println(Terminal.escaped(text) + "."));
      err.println(Leadership.RIVALS_ADVICE);
      return ExitCode.NOT_DONE;
    }
    if (oldLeaders.isEmpty()) {
      allServe &= printCopies(out, own.scaledOut() != null);
    } else {
      // The copies that wait count as unhealthy, which would forbid the very stop that they need.
      out.flush();
      command.commandLine().getErr().println("Next, " + oldLeaderAdvice() + ".");
    }
    out.flush();
    printNotes(report, own, command.commandLine().getErr());
    return allServe ? ExitCode.OK : ExitCode.NOT_DONE;
  }

  private String oldLeaderAdvice() {
    return "stop and upgrade "
        + String.join(", ", oldLeaders)
        + ", since the upgraded nodes can't serve under a leader of an earlier release";
  }

  private void noteOldLeaders(StatusReport status) {
    oldLeaders.addAll(requireNonNullElse(status.heldBackBy(), List.of()));
  }

  private void printNotes(MembersReport report, StatusReport own, PrintWriter err) {
    new SecurityNotes(security, report.members().size())
        .lines()
        .forEach(line -> err.println(Terminal.escaped(line)));
    handshakes.forEach(line -> err.println(Terminal.escaped(line)));
    if (!scrubs.isEmpty()) {
      err.println("Last full scrub: " + String.join(", ", scrubs));
    }
    if (own.beginningMs() != null) {
      err.println("History begins at " + Instant.ofEpochMilli(own.beginningMs()) + ".");
    }
    if ("prometheus".equals(own.stored().blockEncoding())
        && own.stored().bytesPerSample() != null) {
      err.println(
          "Dense blocks store the same samples in less space: "
              + ProgramName.calledAs()
              + " settings block_encoding=dense (see docs/history.md)");
    }
    if (report.members().size() == 1) {
      err.println(
          "This cluster has a single member, so its data is not replicated. To add members, see "
              + ProgramName.calledAs()
              + " add-node --help");
    }
  }

  private void printShards(PlacementOutput placement, PrintWriter out) {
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
      PlacementOutput placement = new PlacementOutput(PlacementCommand.details(cluster.client()));
      if (isScaledOut) {
        printShards(placement, out);
      }
      out.flush();
      List<String> unhealthy = placement.unhealthyCopies();
      unhealthy.forEach(err::println);
      if (security.values().stream()
          .noneMatch(each -> each.isReloading() || each.fault().isPresent())) {
        placement.whoMayStop().ifPresent(err::println);
      }
      return unhealthy.isEmpty();
    } catch (IOException e) {
      (isScaledOut ? out : err)
          .println("Failed to get the state of the shards: " + CommandErrors.text(e));
      return false;
    }
  }

  private int mayStop(String name) throws IOException, InterruptedException {
    List<PlacementDetails.OfNode> nodes = PlacementCommand.details(cluster.client()).nodes();
    List<PlacementDetails.OfNode> named =
        nodes.stream().filter(node -> name.equals(node.name())).toList();
    if (named.isEmpty()) {
      throw cluster.usage("the cluster has no member " + name);
    }
    for (PlacementDetails.OfNode node : named) {
      if (!node.mayStop()) {
        findOldLeaders(nodes);
        if (!oldLeaders.contains(name)) {
          String why = oldLeaders.isEmpty() ? node.whyNeeded() : "first " + oldLeaderAdvice();
          console.out().println(name + " must keep running: " + Terminal.escaped(why));
          return ExitCode.NOT_DONE;
        }
      }
    }
    Optional<String> unfit =
        named.stream().anyMatch(PlacementDetails.OfNode::up)
            ? whyNotStartable(name)
            : Optional.empty();
    String allowed = " may be stopped now" + (oldLeaders.isEmpty() ? "" : ": " + oldLeaderAdvice());
    console.say(name + unfit.map(why -> " must keep running: " + why).orElse(allowed));
    return unfit.isPresent() ? ExitCode.NOT_DONE : ExitCode.OK;
  }

  private void findOldLeaders(List<PlacementDetails.OfNode> nodes) throws InterruptedException {
    for (PlacementDetails.OfNode node : nodes) {
      try {
        if (node.up()) {
          noteOldLeaders(statusOf(node.name()));
        }
      } catch (IOException _) {
        // Without this node's word, the answer errs towards keeping a node running.
      }
    }
  }

  private StatusReport statusOf(String name) throws IOException, InterruptedException {
    return cluster
        .client()
        .request("GET", ClusterClient.memberPath(name) + "/status")
        .send()
        .read(StatusReport.class);
  }

  /** A start reads the security files that the running node has turned down. */
  private Optional<String> whyNotStartable(String name) throws InterruptedException {
    SecurityReport files;
    try {
      files = statusOf(name).security();
    } catch (IOException e) {
      return Optional.of("it is up, but its status could not be read: " + CommandErrors.text(e));
    }
    if (files == null) {
      return Optional.empty();
    }
    return files.isReloading()
        ? Optional.of("it has yet to check its changed security files")
        : files.fault().map(problem -> "it would not come back, since " + problem);
  }

  private List<String> row(Line line, StatusReport own) throws InterruptedException {
    String lag = MembersCommand.number(line.lag(), "");
    StatusReport status;
    try {
      status =
          line.incarnation().equals(own.incarnation())
              ? own
              : cluster.client().status(line.member());
    } catch (IOException e) {
      Stream.concat(
              Stream.of(e.getSuppressed()).map(FailureText::of), Stream.of(CommandErrors.text(e)))
          .filter(why -> why.contains("certificate"))
          .findFirst()
          .ifPresent(why -> handshakes.add("TLS with " + line.name() + " fails: " + why));
      Map<String, String> known =
          Map.of(
              "NODE", line.name(), "ROLE", line.role(), "BEHIND", lag, "HEALTH", "does not answer");
      return HEAD.stream().map(column -> known.getOrDefault(column, UNKNOWN)).toList();
    }
    StatusReport.Raft raft = status.raft();
    StatusReport.Stored stored = status.stored();
    noteScrub(line.member(), stored);
    noteOldLeaders(status);
    noteLeader(line, Placement.HOME_SHARD, raft);
    for (int shard = 1; shard < status.shards().size(); shard++) {
      noteLeader(line, shard, status.shards().get(shard).raft());
    }
    if (status.security() != null) {
      security.put(line.name(), status.security());
    }
    return List.of(
        line.name(),
        raft.role(),
        Long.toString(raft.term()),
        Long.toString(raft.commitIndex()),
        Long.toString(raft.appliedIndex()),
        lag,
        Objects.toString(stored.series(), UNKNOWN),
        Objects.toString(stored.blocks(), UNKNOWN),
        displayed(status.machine().disk()),
        clock(status.machine()),
        // Exactly the nodes that report warnings also measure this.
        Objects.toString(stored.bytesPerSample(), stored.warning() == null ? UNKNOWN : "-"),
        status.version(),
        health(status));
  }

  private void noteLeader(Line node, int shard, StatusReport.Raft raft) {
    if (raft.role().equals("leader")) {
      leads.add(new Leadership(node.name(), shard, raft.term()));
    }
  }

  private void noteScrub(Member node, StatusReport.Stored stored) {
    if (stored.scrubbedMs() != null && !Objects.equals(stored.blocks(), 0)) {
      long seconds = stored.scrubbedMs() / 1000;
      scrubs.add(node.name() + " " + (seconds == 0 ? "none yet" : Instant.ofEpochSecond(seconds)));
    }
  }

  private static String health(StatusReport status) {
    if (!status.ready()) {
      return status.reason().isEmpty() ? "not ready" : status.reason();
    }
    SecurityReport files = status.security();
    if (files != null && files.fault().isPresent()) {
      return "ready; its security files are faulty";
    }
    String warning = requireNonNullElse(status.stored().warning(), "");
    if (!warning.isEmpty()) {
      return "ready; " + warning;
    }
    String filledBy = requireNonNullElse(status.machine().headFilledBy(), "");
    return filledBy.isEmpty() ? "ready" : "ready; the Head is large: " + filledBy;
  }

  /** The API's values for disk and clock are released, so only the table rewords them. */
  private static String displayed(String state) {
    return switch (state) {
      case "room", "fit" -> "ok";
      case "unfit" -> "skewed";
      default -> state;
    };
  }

  private static String clock(StatusReport.Machine machine) {
    Long offsetMs = machine.clockOffsetMs();
    return displayed(machine.clock()) + (offsetMs == null ? "" : " " + offsetMs + " ms");
  }
}
