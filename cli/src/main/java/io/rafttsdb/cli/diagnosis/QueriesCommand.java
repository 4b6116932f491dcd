package io.rafttsdb.cli.diagnosis;

import io.rafttsdb.cli.command.ClusterChange;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.node.diagnosis.DiagnosisEndpoints;
import io.rafttsdb.node.usage.QueryReport;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "queries",
    header = "Shows running and costly queries, or cancels one.",
    description =
        "Shows the queries that run now, and the costliest of the last three hours. Only an admin sees those of other users, and may cancel one.",
    footer = {"  raft-tsdb queries", "  raft-tsdb queries --cancel node1/mjq3x0a1"})
public final class QueriesCommand implements Callable<Integer>, ClusterOptions.ActsAsTenant {

  @Option(
      names = "--cancel",
      paramLabel = "ID",
      description = "End this running query, also on other nodes.")
  private @Nullable String canceled;

  @Option(
      names = "--top",
      paramLabel = "NUMBER",
      description = "How many of the costliest to show (default: 10).")
  private int top = 10;

  @Option(names = "--json", description = "Print the node's answer, for scripts.")
  private boolean isJson;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (canceled != null) {
      cluster.refuseTenant("--cancel");
      return ClusterChange.await(
          cluster.client().request("POST", DiagnosisEndpoints.CANCEL).with("id", canceled),
          console);
    }
    var _ =
        Shown.report(
            console,
            cluster.client().request("GET", DiagnosisEndpoints.QUERIES),
            QueryReport.class,
            isJson,
            this::print);
    return ExitCode.OK;
  }

  private void print(QueryReport report) {
    console.say(report.running().isEmpty() ? "No query is running." : "Running:");
    if (!report.running().isEmpty()) {
      TextTable running =
          new TextTable(List.of("ID", "TIME", "MEMORY", "FROM", "DASHBOARD", "PANEL", "QUERY"));
      report
          .running()
          .forEach(each ->
              running.add(
                  row(
                      each.asked(),
                      each.id(),
                      Shown.time(each.seconds()),
                      Humanize.bytes(each.memoryBytes()))));
      running.print(console.out());
    }
    console.say("");
    console.say("Costliest of the last three hours, with the most that one run took:");
    TextTable costs =
        new TextTable(
            List.of(
                "TOTAL",
                "RUNS",
                "FAILED",
                "TIME",
                "SAMPLES",
                "MEMORY",
                "FROM",
                "DASHBOARD",
                "PANEL",
                "QUERY"));
    report.costliest().stream()
        .limit(Math.max(0, top))
        .forEach(each ->
            costs.add(
                row(
                    each.asked(),
                    Shown.time(each.seconds()),
                    "" + each.runs(),
                    "" + each.failures(),
                    Shown.time(each.secondsMax()),
                    Humanize.count(each.samplesMax()),
                    Humanize.bytes(each.memoryBytesMax()))));
    costs.print(console.out());
    Shown.silentNodes(report.silentNodes(), console);
  }

  private static List<String> row(QueryReport.Asked asked, String... first) {
    String from =
        Stream.of(
                asked.grafanaUser().isEmpty() ? "" : asked.grafanaUser() + " in Grafana",
                asked.caller().who(),
                asked.caller().address())
            .filter(each -> !each.isEmpty())
            .collect(Collectors.joining(", "));
    return Stream.concat(
            Stream.of(first),
            Stream.of(
                from, Shown.orDash(asked.dashboard()), Shown.orDash(asked.panel()), asked.query()))
        .toList();
  }
}
