package io.rafttsdb.cli.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.ProgramName;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.node.config.PrometheusDuration;
import io.rafttsdb.node.text.JsonRecords;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "list",
    description = "Lists the cluster's rule groups.",
    footer = "  raft-tsdb rules list")
final class RulesListCommand implements Callable<Integer>, ClusterOptions.ActsAsTenant {

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Option(names = "--json", description = "Print the node's JSON response.")
  private boolean json;

  record Listing(List<Group> groups) {}

  /** {@code interval} and {@code delay} are in seconds. */
  record Group(
      String file,
      String name,
      double interval,
      @JsonRecords.MayBeAbsent double delay,
      String lastEvaluation,
      String health,
      @Nullable String lastError,
      List<Rule> rules) {}

  record Rule(
      String name, String health, @Nullable String lastError, @Nullable Long lastSeriesFetched) {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    PrintWriter out = console.out();
    String body = cluster.client().get("/api/v1/rules");
    if (json) {
      out.println(body);
      return ExitCode.OK;
    }
    List<Group> groups = JsonRecords.readData(body.getBytes(UTF_8), Listing.class).groups;
    if (groups.isEmpty()) {
      out.println(
          cluster.tenant().map(name -> "Tenant " + name).orElse("The cluster")
              + " has no rules. To load those of a file that Prometheus reads:");
      out.println();
      out.println(
          ProgramName.example("  raft-tsdb rules load FILE")
              + cluster.tenant().map(name -> " --tenant " + name).orElse("")
              + " --url "
              + cluster.client().url());
      return ExitCode.OK;
    }
    TextTable table =
        new TextTable(List.of("NAMESPACE", "GROUP", "RULES", "INTERVAL", "EVALUATED", "HEALTH"));
    for (Group group : groups) {
      table.add(
          List.of(
              group.file,
              group.name,
              Integer.toString(group.rules.size()),
              PrometheusDuration.format(Duration.ofMillis(Math.round(group.interval * 1000))),
              evaluated(Instant.parse(group.lastEvaluation)),
              health(group)));
    }
    table.print(out);
    return ExitCode.OK;
  }

  private static String evaluated(Instant last) {
    return last.isBefore(Instant.EPOCH)
        ? "never"
        : Humanize.duration(Duration.between(last, InstantSource.system().instant())) + " ago";
  }

  /** Describes the health of a group. An error of the group comes before those of its rules. */
  static String health(Group group) {
    String reason = group.lastError;
    if (reason == null) {
      return health(group.rules);
    }
    List<Rule> others =
        group.rules.stream()
            .filter(rule -> rule.lastError != null && !reason.contains(rule.lastError))
            .toList();
    String own = group.health + ": " + reason;
    return others.isEmpty() ? own : own + "; " + health(others);
  }

  /** Shows only the first error; {@code --json} has the others. */
  private static String health(List<Rule> rules) {
    List<String> errors = new ArrayList<>();
    Set<String> healths = new LinkedHashSet<>();
    List<String> withoutSeries = new ArrayList<>();
    for (Rule rule : rules) {
      healths.add(rule.health);
      if (rule.lastError != null) {
        errors.add(rule.name + ": " + rule.lastError);
      }
      if (rule.lastSeriesFetched != null && rule.lastSeriesFetched == 0) {
        withoutSeries.add(rule.name);
      }
    }
    if (!errors.isEmpty()) {
      return errors.size() + " failing, " + errors.getFirst();
    }
    if (!withoutSeries.isEmpty()) {
      int more = withoutSeries.size() - 1;
      String found = withoutSeries.getFirst() + (more == 0 ? "" : " and " + more + " more");
      healths.add("no series for " + found);
    }
    return String.join(", ", healths);
  }
}
