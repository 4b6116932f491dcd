package io.rafttsdb.cli.demo;

import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.config.ShardCounts;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

@Command(
    name = "demo",
    description = "Runs a cluster with live data on this machine until Ctrl-C.",
    footer = {
      "  raft-tsdb demo",
      "  raft-tsdb demo --nodes 5 --port 19090",
      "  raft-tsdb demo --shards 4            four Raft groups, each with a leader",
      "  raft-tsdb demo --nodes 6 --shards 6 --replicas 3    half the data on each",
      "  raft-tsdb demo --data ./demo-data    keeps its data for the next start",
      "  raft-tsdb demo --ha-pair             shows the failover of an HA pair"
    })
public final class DemoCommand implements Callable<Integer> {

  private static final int NODES_DEFAULT = 3;
  private static final int PORT_DEFAULT = 9090;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description = "Number of nodes (default: 3, or what DIR holds).")
  private @Nullable Integer nodes;

  @Option(
      names = "--shards",
      paramLabel = "N",
      description = "Number of shards, 1 to 16 (default: 1, or what DIR holds).")
  private @Nullable Integer shards;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      description = "Copies of each shard: 3, 5 or all (default: all, or what DIR holds).")
  private @Nullable String replicas;

  @Option(
      names = "--port",
      paramLabel = "P",
      description =
          "Node i serves HTTP on port P+i-1 and Raft on P+1000+i-1 (default: 9090, or what DIR"
              + " holds).")
  private @Nullable Integer port;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description =
          "Directory for all files, kept for the next start (default: a temporary"
              + " directory, removed at the end).")
  private @Nullable Path data;

  @Option(
      names = "--no-self-monitoring",
      description =
          "Store nothing of the demo's own: no metrics of the nodes or the host, and no shop.")
  private boolean noSelfMonitoring;

  @Option(names = "--no-shop", description = "Do not run the simulated shop.")
  private boolean noShop;

  @Option(
      names = "--ha-pair",
      description =
          "Also run two senders that scrape the same targets. They take turns pausing, and"
              + " no scrape is lost.")
  private boolean haPair;

  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    PrintWriter out = spec.commandLine().getOut();
    Path directory =
        data == null
            ? Files.createTempDirectory("raft-tsdb-demo-").toRealPath()
            : data.toAbsolutePath().normalize();
    try {
      DemoLayout layout = layout(directory);
      return new Demo(layout, data != null, content(), haPair, InstantSource.system(), out).run();
    } catch (ConfigError e) {
      out.println("raft-tsdb demo: " + e.getMessage());
      out.flush();
      if (data == null) {
        Files.deleteIfExists(directory);
      }
      return ExitCode.USAGE;
    }
  }

  DemoContent content() {
    if (noSelfMonitoring) {
      return DemoContent.NOTHING;
    }
    return noShop ? DemoContent.OWN_METRICS : DemoContent.SHOP;
  }

  private DemoLayout layout(Path directory) throws ConfigError {
    DemoLayout existing = DemoLayout.existing(directory);
    if (existing == null) {
      return DemoLayout.of(
              directory,
              nodes == null ? NODES_DEFAULT : nodes,
              shards == null ? 1 : shards,
              port == null ? PORT_DEFAULT : port)
          .withReplicas(replicas == null ? "all" : replicas);
    }
    int hasNodes = existing.members().size();
    int hasPort = existing.port();
    ShardCounts has = existing.counts();
    if ((nodes != null && nodes != hasNodes)
        || (shards != null && shards != has.shards())
        || (replicas != null && !replicas.equals(ShardCounts.replicasText(has.replicas())))
        || (port != null && port != hasPort)) {
      throw new ConfigError(
          directory
              + " holds a cluster of --nodes "
              + hasNodes
              + " --shards "
              + has.shards()
              + (has.isOnAllNodes() ? "" : " --replicas " + has.replicas())
              + " --port "
              + hasPort
              + ", which can't be changed: omit these options, or use another --data");
    }
    return existing;
  }
}
