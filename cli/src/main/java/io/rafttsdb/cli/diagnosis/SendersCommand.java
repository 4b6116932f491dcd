package io.rafttsdb.cli.diagnosis;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.node.diagnosis.DiagnosisEndpoints;
import io.rafttsdb.node.usage.SenderReport;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "senders",
    header = "Shows who writes, and whose samples are refused.",
    description = "Shows who writes to the cluster, and whose samples are refused and why.",
    footer = "  raft-tsdb senders --search Telegraf")
public final class SendersCommand implements Callable<Integer>, ClusterOptions.ActsAsTenant {

  @Option(
      names = "--search",
      paramLabel = "TEXT",
      description = "Only those with this in their user, tenant, address or agent.")
  private @Nullable String search;

  @Option(names = "--json", description = "Print the node's answer, for scripts.")
  private boolean isJson;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Override
  public Integer call() throws IOException, InterruptedException {
    var _ =
        Shown.report(
            console,
            cluster.client().request("GET", DiagnosisEndpoints.SENDERS).with("search", search),
            SenderReport.class,
            isJson,
            this::print);
    return ExitCode.OK;
  }

  private void print(SenderReport report) {
    if (report.senders().isEmpty()) {
      console.say("No such sender has written in the last day.");
      Shown.silentNodes(report.silentNodes(), console);
      return;
    }
    TextTable table =
        new TextTable(
            List.of(
                "USER",
                "ADDRESS",
                "AGENT",
                "PROTOCOL",
                "ACCEPTED/S",
                "NEW SERIES",
                "LAG",
                "LAST SEEN",
                "DROPPED",
                "REFUSED"));
    for (SenderReport.Sender each : report.senders()) {
      Long lagMs = each.lagMs();
      table.add(
          List.of(
              Shown.orDash(each.caller().who()),
              each.caller().address(),
              Shown.orDash(each.caller().agent()),
              each.protocol(),
              String.format(Locale.ROOT, "%.1f", each.samplesPerSecond()),
              Long.toString(each.newSeries()),
              lagMs == null ? "-" : Shown.time(Math.abs(lagMs / 1e3)) + (lagMs < 0 ? " ahead" : ""),
              Shown.time(each.seenAgoMs() / 1e3) + " ago",
              Long.toString(each.dropped()),
              Shown.orDash(
                  each.refusals().stream()
                      .map(SenderReport.Refused::reason)
                      .collect(Collectors.joining(", ")))));
    }
    table.print(console.out());
    if (report.omitted() > 0) {
      console.say(
          "and up to " + Humanize.count(report.omitted()) + " more; find one with --search");
    }
    for (SenderReport.Sender sender : report.senders()) {
      for (SenderReport.Refused each : sender.refusals()) {
        console.say("");
        console.say(
            sender.caller()
                + ": "
                + each.reason()
                + ", "
                + Humanize.count(each.count(), each.unit())
                + ", last "
                + Shown.time(each.agoMs() / 1e3)
                + " ago");
        console.say("  " + Shown.oneLine(each.example()));
        console.say("  " + each.remedy());
      }
      for (SenderReport.Warning each : sender.warnings()) {
        console.say("");
        console.say(
            sender.caller()
                + ": "
                + each.reason()
                + ", last "
                + Shown.time(each.agoMs() / 1e3)
                + " ago");
        console.say("  " + each.text());
        console.say("  " + each.remedy());
      }
    }
    Shown.silentNodes(report.silentNodes(), console);
  }
}
