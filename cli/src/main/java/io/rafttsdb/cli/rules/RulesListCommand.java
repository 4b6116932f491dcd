package io.rafttsdb.cli.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.ProgramName;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.node.config.PrometheusDuration;
import io.rafttsdb.node.text.JsonObject;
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
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "list",
    description = "Lists the cluster's rule groups.",
    footer = "  raft-tsdb rules list")
final class RulesListCommand implements Callable<Integer>, ClusterOptions.ActsAsTenant {

  @Mixin private ClusterOptions cluster;

  @Option(names = "--json", description = "Print the node's JSON response.")
  private boolean json;

  @Override
  public Integer call() throws IOException, InterruptedException {
    PrintWriter out = cluster.out();
    String body = cluster.get("/api/v1/rules");
    if (json) {
      out.println(body);
      return ExitCode.OK;
    }
    List<JsonObject> groups =
        JsonObject.parse(body.getBytes(UTF_8)).object("data").list("groups", group -> group);
    if (groups.isEmpty()) {
      out.println(
          cluster.tenant().map(name -> "Tenant " + name).orElse("The cluster")
              + " has no rules. To load those of a file that Prometheus reads:");
      out.println();
      out.println(
          ProgramName.example("  raft-tsdb rules load FILE")
              + cluster.tenant().map(name -> " --tenant " + name).orElse("")
              + " --url "
              + cluster.url());
      return ExitCode.OK;
    }
    TextTable table =
        new TextTable(List.of("NAMESPACE", "GROUP", "RULES", "INTERVAL", "EVALUATED", "HEALTH"));
    for (JsonObject group : groups) {
      List<JsonObject> rules = group.list("rules", rule -> rule);
      table.add(
          List.of(
              group.text("file"),
              group.text("name"),
              Integer.toString(rules.size()),
              interval(group),
              evaluated(Instant.parse(group.text("lastEvaluation"))),
              health(group)));
    }
    table.print(out);
    return ExitCode.OK;
  }

  private static String interval(JsonObject group) {
    double seconds = Double.parseDouble(group.texts().getOrDefault("interval", "0"));
    return PrometheusDuration.format(Duration.ofMillis(Math.round(seconds * 1000)));
  }

  private static String evaluated(Instant last) {
    return last.isBefore(Instant.EPOCH)
        ? "never"
        : Humanize.duration(Duration.between(last, InstantSource.system().instant())) + " ago";
  }

  /** The group's own trouble comes first. Nodes of earlier releases report only the rules'. */
  static String health(JsonObject group) throws IOException {
    List<JsonObject> rules = group.list("rules", rule -> rule);
    if (!group.has("lastError")) {
      return health(rules);
    }
    String reason = group.text("lastError");
    List<JsonObject> others = new ArrayList<>();
    for (JsonObject rule : rules) {
      if (rule.has("lastError") && !reason.contains(rule.text("lastError"))) {
        others.add(rule);
      }
    }
    String own = group.text("health") + ": " + reason;
    return others.isEmpty() ? own : own + "; " + health(others);
  }

  /** Shows only the first error; {@code --json} has the others. */
  private static String health(List<JsonObject> rules) throws IOException {
    List<String> errors = new ArrayList<>();
    Set<String> healths = new LinkedHashSet<>();
    List<String> withoutSeries = new ArrayList<>();
    for (JsonObject rule : rules) {
      healths.add(rule.text("health"));
      if (rule.has("lastError")) {
        errors.add(rule.text("name") + ": " + rule.text("lastError"));
      }
      if (rule.has("lastSeriesFetched") && rule.number("lastSeriesFetched") == 0) {
        withoutSeries.add(rule.text("name"));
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
