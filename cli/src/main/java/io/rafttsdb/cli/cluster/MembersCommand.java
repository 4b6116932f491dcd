package io.rafttsdb.cli.cluster;

import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.node.cluster.messages.MembersReport;
import io.rafttsdb.node.cluster.messages.MembersReport.Line;
import io.rafttsdb.node.text.JsonRecords;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code raft-tsdb members}. */
@Command(name = "members", description = "Lists the members of the cluster and their state.")
public final class MembersCommand implements Callable<Integer> {

  private static final String ROW = "%-16s %-8s %-6s %-22s %-22s %12s %8s %10s%n";

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Option(names = "--json", description = "Print the node's JSON response.")
  private boolean json;

  @Override
  public Integer call() throws IOException, InterruptedException {
    PrintWriter out = console.out();
    String body = cluster.client().get(ClusterClient.MEMBERS);
    if (json) {
      out.print(body);
    } else {
      print(JsonRecords.read(body, MembersReport.class), out);
    }
    return ExitCode.OK;
  }

  private static void print(MembersReport report, PrintWriter out) {
    out.printf(
        Locale.ROOT, ROW, "NAME", "ROLE", "LEADS", "HTTP", "RAFT", "APPLIED", "BEHIND", "SILENT");
    for (Line line : report.members()) {
      out.printf(
          Locale.ROOT,
          ROW,
          line.member().name(),
          line.role(),
          line.leads() ? "leads" : "",
          line.member().httpAddress(),
          line.member().raftAddress(),
          number(line.appliedIndex(), ""),
          number(line.lag(), ""),
          number(line.silentMs(), " ms"));
    }
    if (!report.change().isEmpty()) {
      out.println(report.change());
    } else if (!report.settled()) {
      out.println("a membership change is in progress");
    }
  }

  static String number(@Nullable Long value, String unit) {
    return value == null ? "?" : value + unit;
  }
}
