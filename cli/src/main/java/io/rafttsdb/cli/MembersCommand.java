package io.rafttsdb.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.cli.ClusterOptions.Request;
import io.rafttsdb.node.cluster.MembersReport;
import io.rafttsdb.node.cluster.MembersReport.Line;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.HistorySettings;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code raft-tsdb members}. The nested classes are the other commands that administer a cluster.
 */
@Command(name = "members", description = "Lists the members of the cluster and their state.")
final class MembersCommand implements Callable<Integer> {

  private static final String ROW = "%-16s %-8s %-6s %-22s %-22s %12s %8s %10s%n";
  private static final String LEADER = "/api/v1/cluster/leader";

  @Mixin private ClusterOptions cluster;

  @Option(names = "--json", description = "Print the node's JSON response.")
  private boolean json;

  @Override
  public Integer call() throws IOException, InterruptedException {
    PrintWriter out = cluster.out();
    String body = cluster.get(ClusterOptions.MEMBERS);
    if (json) {
      out.print(body);
    } else {
      print(MembersReport.parse(body.getBytes(UTF_8)), out);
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

  static String number(long value, String unit) {
    return value == MembersReport.UNKNOWN ? "?" : value + unit;
  }

  @Command(
      name = "add-node",
      description = {
        "Adds a node to the cluster. The node must be running with join = true and an"
            + " empty data directory. It receives the data first and then becomes a voter. Safe"
            + " to repeat."
      },
      footer = "  raft-tsdb add-node node4 --http b4:9090 --url http://b1:9090")
  static final class AddNode implements Callable<Integer> {

    @Spec private CommandSpec command;

    @Parameters(paramLabel = "NAME", description = "The node's name, as in its configuration.")
    private String name;

    @Option(
        names = "--http",
        required = true,
        paramLabel = "HOST:PORT",
        description = "HTTP address at which the other nodes reach it.")
    private String http;

    @Option(
        names = "--raft",
        paramLabel = "HOST:PORT",
        description =
            "Raft address at which the other nodes reach it (default: the --http address,"
                + " port + 1000).")
    private @Nullable String raft;

    @Mixin private ClusterOptions cluster;

    @Override
    public Integer call() throws IOException, InterruptedException {
      int exitCode =
          cluster
              .request("POST", ClusterOptions.MEMBERS)
              .with("http", http)
              .with("name", name)
              .with("raft", raft)
              .change();
      if (exitCode == ExitCode.OK) {
        command
            .commandLine()
            .getErr()
            .println(
                "Set join = true on each node whose configured members lack "
                    + name
                    + " (no restart is needed). Otherwise, if all the members it lists lose their data,"
                    + " they create a second, empty cluster.");
      }
      return exitCode;
    }
  }

  @Command(
      name = "remove-node",
      description = {
        "Permanently removes a member, running or not. A running node stops taking part"
            + " and reports that; its data directory is kept. After a scale-out, its replicas"
            + " are first moved to the other nodes and deleted."
      })
  static final class RemoveNode implements Callable<Integer> {

    @Parameters(paramLabel = "NAME", description = "The member's name.")
    private String name;

    @Option(
        names = "--force",
        description =
            "Remove it even if no majority of the remaining members is running; writes then stop."
                + " Also if its replicas have nowhere to go, or it may have the last copy of a block.")
    private boolean force;

    @Mixin private ClusterOptions cluster;

    @Override
    public Integer call() throws IOException, InterruptedException {
      return cluster
          .request("DELETE", ClusterOptions.memberPath(name))
          .with("force", force ? "true" : null)
          .change();
    }
  }

  @Command(
      name = "drain-node",
      description = {
        "Moves a member's replicas to the other nodes, and shows the time left. It stays a member"
            + " and serves requests. Needs 3 or 5 replicas (see scale-out). The cluster carries on"
            + " if the command is interrupted. Safe to repeat."
      })
  static final class DrainNode implements Callable<Integer> {
    @Parameters(paramLabel = "NAME", description = "The member's name.")
    private String name;

    @Option(
        names = "--cancel",
        description = "Stop draining, and let the node have replicas again.")
    private boolean isCancelled;

    @Mixin private ClusterOptions cluster;

    @Override
    public Integer call() throws IOException, InterruptedException {
      String path = ClusterOptions.memberPath(name) + "/drain";
      return cluster.request(isCancelled ? "DELETE" : "POST", path).change();
    }
  }

  @Command(
      name = "replace-node",
      description = {
        "Replaces a member whose data is lost. The new node must be running under the"
            + " same name with an empty data directory, at the same or another address. Safe to"
            + " repeat."
      },
      footer = {
        "  raft-tsdb replace-node node3                  at the same addresses",
        "  raft-tsdb replace-node node3 --http b9:9090   at new addresses"
      })
  static final class ReplaceNode implements Callable<Integer> {

    @Parameters(paramLabel = "NAME", description = "The name of the lost member and the new node.")
    private String name;

    @Option(
        names = "--http",
        paramLabel = "HOST:PORT",
        description =
            "HTTP address at which the other nodes reach the new node (default: unchanged).")
    private @Nullable String http;

    @Option(
        names = "--raft",
        paramLabel = "HOST:PORT",
        description =
            "Raft address at which they reach it (default: unchanged, or the --http address,"
                + " port + 1000).")
    private @Nullable String raft;

    @Option(names = "--force", description = "Give up data that only the lost member may have.")
    private boolean force;

    @Mixin private ClusterOptions cluster;

    @Override
    public Integer call() throws IOException, InterruptedException {
      String path = ClusterOptions.memberPath(name) + "/replace";
      return cluster
          .request("POST", path)
          .with("http", http)
          .with("raft", raft)
          .with("force", force ? "true" : null)
          .change();
    }
  }

  @Command(
      name = "move-leader",
      description = "Transfers leadership to another voter that is up to date.")
  static final class MoveLeader implements Callable<Integer> {

    @Parameters(
        arity = "0..1",
        paramLabel = "NAME",
        description = "The new leader (default: the voter that has applied the most entries).")
    private @Nullable String name;

    @Option(
        names = "--shard",
        paramLabel = "N",
        description = "The shard, if the cluster has several (default: 0).")
    private int shard;

    @Mixin private ClusterOptions cluster;

    @Override
    public Integer call() throws IOException, InterruptedException {
      return cluster.request("POST", LEADER).with("shard", shard).with("to", name).change();
    }
  }

  @Command(
      name = "settings",
      description = {
        "Shows the cluster-wide settings, or changes some of them on all nodes. See Settings in"
            + " docs/http-api.md.",
        "Storage: out_of_order_window, retention_time, retention_size, block_range_factor,"
            + " block_encoding.",
        "Ingestion: ha_replica_label, ha_cluster_label, ha_failover_timeout,"
            + " ha_max_clusters, receive_relabel_configs, max_global_series_per_user,"
            + " max_global_series_per_metric.",
        "Retention by selector: retention_filter, once for each filter. A call replaces the whole"
            + " list, and an empty value clears it. See docs/retention.md.",
        "Protocols: influx_bucket_label, promote_resource_attributes, otlp_instance_from_host,"
            + " start_time_zeros.",
        "Placement: replicas, balance, replace_after, move_rate. See docs/scaling.md.",
        "Rules: evaluation_interval, rule_query_offset, rules_catch_up, rule_lookback_delta,"
            + " external_url, external_labels, alert_relabel_configs, alertmanagers."
      },
      footer = {
        "  raft-tsdb settings",
        "  raft-tsdb settings retention_time=30d retention_size=none",
        "  raft-tsdb settings retention_filter='{env=\"dev\"}:7d'"
      })
  static final class SettingsCommand implements Callable<Integer> {

    @Mixin private ClusterOptions cluster;

    @Option(names = "--json", description = "Print the node's JSON response.")
    private boolean json;

    @Parameters(paramLabel = "NAME=VALUE", arity = "0..*", description = "Settings to change.")
    private List<String> assignments = new ArrayList<>();

    @Option(names = "--yes", description = "Change retention_filter without asking.")
    private boolean isConfirmed;

    /** Repeated filters add up; any other setting may be given once. */
    private Map<String, String> changes() {
      Map<String, String> changes = new TreeMap<>();
      for (String assignment : assignments) {
        String[] parts = assignment.split("=", 2);
        if (parts.length < 2) {
          throw cluster.usage("expected NAME=VALUE, got '" + assignment + "'");
        }
        if (parts[0].isBlank()) {
          throw cluster.usage("expected NAME=VALUE, got " + assignment);
        }
        if (changes.containsKey(parts[0]) && !parts[0].equals(HistorySettings.RETENTION_FILTER)) {
          throw cluster.usage(parts[0] + " is given twice, the second time in " + assignment);
        }
        changes.merge(parts[0], parts[1], (first, next) -> first + ", " + next);
      }
      return changes;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
      PrintWriter out = cluster.out();
      Map<String, String> changes = changes();
      String filters = changes.get(HistorySettings.RETENTION_FILTER);
      if (filters != null
          && !isConfirmed
          && !new FilterConfirmation(cluster, InstantSource.system().instant()).confirms(filters)) {
        return ExitCode.NOT_DONE;
      }
      Request request =
          cluster.request(changes.isEmpty() ? "GET" : "POST", ClusterOptions.SETTINGS);
      changes.forEach(request::with);
      if (json) {
        out.print(request.text());
      } else {
        Map<String, String> settings = request.json().object("settings").texts();
        int width = settings.keySet().stream().mapToInt(String::length).max().orElse(0);
        settings.forEach(
            (name, value) -> out.println(name + " ".repeat(width + 1 - name.length()) + value));
        if (changes.containsKey(HistorySettings.BLOCK_ENCODING)) {
          out.print(effectOf(BlockEncoding.parse(changes.get(HistorySettings.BLOCK_ENCODING))));
        }
      }
      return ExitCode.OK;
    }

    private static String effectOf(BlockEncoding encoding) {
      return switch (encoding) {
        case DENSE ->
            """

            Merged and imported blocks are now dense, and existing ones are converted in the background.
            No sample changes. Prometheus and promtool can't open dense blocks, so run `raft-tsdb convert`
            on a snapshot first; scheduled and pulled backups are converted by default.
            Changing this setting back converts nothing. See docs/history.md.
            """;
        case PROMETHEUS ->
            """

            New blocks are in Prometheus's encoding. Any dense blocks stay dense, and so does whatever is
            merged with them. See "Going back" in docs/history.md.
            """;
      };
    }
  }
}
