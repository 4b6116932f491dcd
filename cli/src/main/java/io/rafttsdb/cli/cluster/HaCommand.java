package io.rafttsdb.cli.cluster;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.ProgramName;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.node.ha.HaEndpoint;
import io.rafttsdb.node.ha.HaReport;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.HaSender;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code raft-tsdb ha}: lists the replicas of HA pairs, and lets an operator prefer one. */
@Command(
    name = "ha",
    header = "Shows which Prometheus of each HA pair writes.",
    description = {
      "Lists the senders of HA pairs (Prometheus servers that scrape the same targets"
          + " and write here), and how many series each one writes."
    },
    footer = {
      "  raft-tsdb ha",
      "  raft-tsdb ha prefer b --cluster eu --for 1h    b writes for an hour",
      "  raft-tsdb ha prefer b --cluster eu --for 0s    ends the preference"
    },
    subcommands = HaPreferCommand.class)
public final class HaCommand implements Callable<Integer> {

  private static final String UNKNOWN = "?";

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Option(names = "--json", description = "Print the node's JSON response.")
  private boolean json;

  /** A table row; an operator's preference is printed below the table. */
  record Line(HaSender haSender, List<String> cells, String preferredFor) {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    PrintWriter out = console.out();
    String body = cluster.client().get(HaEndpoint.PATH);
    if (json) {
      out.print(body);
      return ExitCode.OK;
    }
    List<Line> lines = lines(body);
    if (lines.isEmpty()) {
      howToBegin(out);
      return ExitCode.OK;
    }
    TextTable table =
        new TextTable(
            List.of(
                "CLUSTER",
                "REPLICA",
                "LAST SEEN",
                "OWNED SERIES",
                "SAMPLES LEFT OUT",
                "TAKE-OVERS"));
    lines.forEach(line -> table.add(line.cells));
    table.print(out);
    for (Line line : lines) {
      if (!line.preferredFor.isEmpty()) {
        console.say(text(line.haSender) + " is preferred, for " + line.preferredFor);
      }
    }
    return ExitCode.OK;
  }

  static List<Line> lines(String answer) throws IOException {
    List<Line> lines = new ArrayList<>();
    for (HaReport.Pair group : JsonRecords.read(answer, HaReport.class).clusters()) {
      for (HaReport.Sender each : group.replicas()) {
        HaSender haSender = new HaSender(group.cluster(), each.replica());
        lines.add(
            new Line(
                haSender,
                List.of(
                    haSender.cluster(),
                    haSender.name(),
                    each.lastSeenMs() != null ? duration(each.lastSeenMs()) + " ago" : UNKNOWN,
                    Long.toString(each.ownedSeries()),
                    Long.toString(each.deduplicated()),
                    takeovers(each.takeovers())),
                each.preferredForMs() != null ? duration(each.preferredForMs()) : ""));
      }
    }
    return lines;
  }

  private static String duration(long ms) {
    return Humanize.duration(Duration.ofMillis(ms));
  }

  static String text(HaSender haSender) {
    return haSender.name() + of(haSender.cluster());
  }

  static String of(String cluster) {
    return cluster.isEmpty() ? "" : " of " + cluster;
  }

  private static String takeovers(Map<String, Long> counts) {
    return counts.entrySet().stream()
        .map(reason -> reason.getValue() + " " + reason.getKey())
        .collect(Collectors.joining(", "));
  }

  /** Explains how to set up an HA pair, using the cluster's current label names. */
  private void howToBegin(PrintWriter out) throws IOException, InterruptedException {
    Map<String, String> settings = cluster.client().settings();
    String label = settings.getOrDefault(Settings.REPLICA_LABEL.name(), "");
    boolean isOff = label.isEmpty();
    if (isOff) {
      label = SettingsTable.defaults().get(Settings.REPLICA_LABEL);
      out.println("Deduplication of HA pairs is turned off. To turn it on:");
      out.println();
      out.println(
          ProgramName.example("  raft-tsdb settings " + Settings.REPLICA_LABEL + "=" + label)
              + " --url "
              + cluster.client().url());
      out.println();
      out.println("Then let two Prometheus servers with the same targets write here, one with");
    } else {
      out.println(
          "No HA pair writes here. To set one up, let two Prometheus servers with the same");
      out.println("targets write here, one with");
    }
    out.println();
    out.println("  global:");
    out.println(
        "    external_labels: {"
            + settings.getOrDefault(Settings.CLUSTER_LABEL.name(), "cluster")
            + ": eu, "
            + label
            + ": a}");
    out.println();
    out.println("and the other one with b in place of a.");
  }
}
