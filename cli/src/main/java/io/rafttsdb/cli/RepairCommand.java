package io.rafttsdb.cli;

import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.node.cluster.recovery.Recovery;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.raft.log.DirectoryLock;
import io.rafttsdb.raft.log.DirectoryOwner;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.raft.offline.DamageReport;
import io.rafttsdb.raft.offline.ReplicaRepair;
import io.rafttsdb.raft.offline.ReplicaRepair.ShardRepair;
import io.rafttsdb.raft.offline.ReplicaRepair.StoppedNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

@Command(
    name = "repair",
    header = "Salvages the damaged data directory of a stopped node.",
    description = {
      "Shows what is damaged in the data directory of a stopped node, and which samples are"
          + " lost. With --accept-loss, keeps whatever is intact, so that the node starts again."
          + " Meant for a single-node cluster: in a larger one it only truncates the log, and"
          + " replace-node is the way as long as the other nodes form a majority."
    },
    footer = {
      "  raft-tsdb repair --config node.conf                shows the damage",
      "  raft-tsdb repair --config node.conf --accept-loss  repairs it"
    },
    exitCodeList = {
      "0:nothing is damaged, or it was repaired",
      "1:a bug",
      "2:invalid options or configuration",
      "3:something is damaged and --accept-loss was not given, or it can't be repaired"
    })
final class RepairCommand implements Callable<Integer> {

  @Mixin private OfflineOptions options;

  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws ConfigError, StartRefused, DirectoryRefused {
    PrintWriter err = spec.commandLine().getErr();
    try {
      NodeConfig config = options.config();
      Path directory = config.storagePath();
      StoppedNode node = Recovery.stoppedNode(config);
      DirectoryOwner owner = DirectoryOwner.of(directory);
      try (DirectoryLock _ = DirectoryLock.take(directory);
          ReplicaRepair repair = ReplicaRepair.examine(node, OfflineOptions.progress(err))) {
        DataDirectory.force(directory); // a repaired shard links the old one's blocks
        return repair(spec.commandLine().getOut(), repair.shards());
      } finally {
        owner.takeNew(directory);
      }
    } catch (IOException e) {
      return OfflineOptions.refuse(err, "not repaired: ", e);
    }
  }

  private int repair(PrintWriter out, List<ShardRepair> shards)
      throws IOException, DirectoryRefused {
    List<ShardRepair> damaged =
        shards.stream().filter(shard -> !shard.report().isIntact()).toList();
    if (damaged.isEmpty()) {
      out.println("The log is intact: nothing to do.");
      return ExitCode.OK;
    }
    for (ShardRepair shard : shards) {
      DamageReport report = shard.report();
      if (shards.size() > 1) {
        out.println("Shard " + shard.shard() + (report.isIntact() ? ": The log is intact." : ":"));
      }
      if (!report.isIntact()) {
        report.lines().forEach(out::println);
      }
    }
    out.println();
    out.flush();
    if (!options.acceptLoss) {
      out.println(
          "Nothing was changed. --accept-loss keeps what is intact, so that the node starts.");
      return ExitCode.START_REFUSED;
    }
    for (ShardRepair shard : damaged) {
      out.println("Repaired; the removed data is in " + shard.carryOut());
    }
    out.println("Start the node. Once you have checked its data, you can delete the removed data.");
    return ExitCode.OK;
  }
}
