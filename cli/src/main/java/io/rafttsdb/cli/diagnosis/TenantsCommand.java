package io.rafttsdb.cli.diagnosis;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.node.diagnosis.DiagnosisEndpoints;
import io.rafttsdb.node.usage.TenantReport;
import io.rafttsdb.storage.api.TenantSettings;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "tenants",
    header = "Shows what each tenant uses, or removes one.",
    description = "Shows each tenant's series, limit, writes and queries, or removes a tenant.",
    footer = {
      "  raft-tsdb tenants",
      "  raft-tsdb tenants shop",
      "  raft-tsdb tenants gone --remove"
    },
    exitCodeList = {
      "0:the tenants were shown, or one was removed",
      "5:the removal was not confirmed, or failed"
    })
public final class TenantsCommand implements Callable<Integer>, ClusterOptions.ActsAsTenant {

  @Parameters(
      paramLabel = "NAME",
      arity = "0..1",
      description = "Only this tenant, with its largest metrics.")
  private @Nullable String name;

  @Option(names = "--json", description = "Print the node's answer, for scripts.")
  private boolean isJson;

  @Option(
      names = "--remove",
      description =
          "Delete this tenant's rules, samples, exemplars and metadata, after asking. Without users, all nodes need admin-api = true.")
  private boolean removes;

  @Option(names = "--yes", description = "Do not ask before removing.")
  private boolean isConfirmed;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (removes) {
      if (name == null || !TenantSettings.isName(name)) {
        throw cluster.usage(
            "--remove: expected the NAME of a tenant, of " + TenantSettings.NAME_FORM);
      }
      if (isJson) {
        throw cluster.usage("--remove has no answer for --json; leave out one of them");
      }
      cluster.refuseTenant("--remove");
      return new TenantRemover(cluster.client(), console, name).remove(isConfirmed);
    }
    if (isConfirmed) {
      throw cluster.usage("--yes needs --remove");
    }
    var _ =
        Shown.report(
            console,
            cluster.client().request("GET", DiagnosisEndpoints.TENANTS).with("tenant", name),
            TenantReport.class,
            isJson,
            this::print);
    return ExitCode.OK;
  }

  private void print(TenantReport report) {
    if (name != null && report.tenants().stream().anyMatch(each -> !each.name().equals(name))) {
      console.say("warning: this user sees only its own tenant, not " + name);
    }
    if (report.tenants().isEmpty()) {
      console.say(
          report.label().isEmpty()
              ? "This cluster has no tenants. The setting tenant_label turns them on; see docs/tenants.md."
              : "No tenant has active series or has sent a request yet. Series in blocks are not counted.");
    } else {
      TextTable table =
          new TextTable(
              List.of(
                  "TENANT",
                  "SERIES",
                  "LIMIT",
                  "ACCEPTED/S",
                  "REFUSED SAMPLES",
                  "REFUSED WRITES",
                  "QUERIES",
                  "FAILED",
                  "QUERY TIME"));
      report.tenants().forEach(each -> table.add(row(each)));
      table.print(console.out());
      if (report.omitted() > 0) {
        console.say("and " + Humanize.count(report.omitted()) + " more; ask for one by its name");
      }
      console.say(
          "Counts the series in the Head, and the requests made as each tenant, from each node's start. `senders` has all refusals.");
      printMetrics(report.tenants().getFirst().largestMetrics());
    }
    Shown.silentNodes(report.silentNodes(), console);
  }

  private static List<String> row(TenantReport.Tenant tenant) {
    TenantReport.Requests requests = tenant.requests();
    return List.of(
        tenant.name(),
        Long.toString(tenant.series()),
        tenant.seriesLimit() == 0 ? "none" : Long.toString(tenant.seriesLimit()),
        String.format(Locale.ROOT, "%.1f", requests.samplesPerSecond()),
        Long.toString(requests.refusedSamples()),
        Long.toString(requests.refusedWrites()),
        Long.toString(requests.queries()),
        Long.toString(requests.failedQueries()),
        Shown.time(requests.querySeconds()));
  }

  private void printMetrics(List<TenantReport.Metric> largest) {
    if (!largest.isEmpty()) {
      TextTable table = new TextTable(List.of("LARGEST METRICS", "SERIES"));
      largest.forEach(each -> table.add(List.of(each.name(), Long.toString(each.series()))));
      console.say("");
      table.print(console.out());
    }
  }
}
