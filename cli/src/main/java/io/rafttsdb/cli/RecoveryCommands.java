package io.rafttsdb.cli;

import io.rafttsdb.node.cluster.Recovery;
import io.rafttsdb.node.cluster.Recovery.Recovered;
import io.rafttsdb.node.cluster.StartRefused;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.config.ConfigReader;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.config.SettingsText;
import io.rafttsdb.raft.DamageReport;
import io.rafttsdb.raft.ReplicaRecovery.Report;
import io.rafttsdb.raft.ReplicaRepair;
import io.rafttsdb.raft.ReplicaRepair.ShardRepair;
import io.rafttsdb.raft.ReplicaRepair.StoppedNode;
import io.rafttsdb.raft.log.DirectoryLock;
import io.rafttsdb.raft.log.DirectoryOwner;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.raft.log.DirectoryRefused.AccessDenied;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Commands that work on the data directory of a stopped node. */
final class RecoveryCommands {

  private RecoveryCommands() {}

  private static int refuse(PrintWriter err, String what, IOException e) {
    AccessDenied denied = AccessDenied.of(e);
    err.println(denied == null ? what + e : denied.getMessage());
    return ExitCode.START_REFUSED;
  }

  private static Consumer<String> progress(PrintWriter err) {
    return line -> {
      err.println(line);
      err.flush();
    };
  }

  /** The options that identify the stopped node. */
  static final class OfflineOptions {

    @Option(
        names = "--config",
        paramLabel = "FILE",
        description = "The node's configuration file, as for server.")
    private @Nullable Path config;

    @Option(
        names = "--storage.tsdb.path",
        paramLabel = "DIR",
        description = "The node's data directory (default: data/).")
    private @Nullable String storagePath;

    @Option(
        names = "--web.listen-address",
        paramLabel = "HOST:PORT",
        description = "The node's HTTP listen address (default: 127.0.0.1:9090).")
    private @Nullable String listenAddress;

    @Option(
        names = "--accept-loss",
        description = "Continue even if some data is missing or unreadable, and accept its loss.")
    private boolean acceptLoss;

    NodeConfig config() throws ConfigError {
      Map<String, String> flags = new HashMap<>();
      if (storagePath != null) {
        flags.put("--storage.tsdb.path", storagePath);
      }
      if (listenAddress != null) {
        flags.put("--web.listen-address", listenAddress);
      }
      return ConfigReader.read(config, flags);
    }
  }

  @Command(
      name = "repair",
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
  static final class Repair implements Callable<Integer> {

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
            ReplicaRepair repair = ReplicaRepair.examine(node, progress(err))) {
          return repair(spec.commandLine().getOut(), repair.shards());
        } finally {
          owner.takeNew(directory);
        }
      } catch (IOException e) {
        return RecoveryCommands.refuse(err, "not repaired: ", e);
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
          out.println(
              "Shard " + shard.shard() + (report.isIntact() ? ": The log is intact." : ":"));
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
      out.println(
          "Start the node. Once you have checked its data, you can delete the removed data.");
      return ExitCode.OK;
    }
  }

  @Command(
      name = "recover",
      description = {
        "Creates a new single-node cluster from the survivors' data directories, after a"
            + " majority has been lost for good. The old directories are only read. Never use it"
            + " if another member might come back: there would be two clusters."
      },
      footer = "  raft-tsdb recover --from /data/old --config node.conf",
      exitCodeList = {
        "0:recovered; the output says what may be missing",
        "1:a bug",
        "2:invalid options or configuration",
        "3:a directory is in use or not empty, or data is missing and --accept-loss was"
            + " not given"
      })
  static final class Recover implements Callable<Integer> {

    @Option(
        names = "--from",
        required = true,
        paramLabel = "DIR",
        description =
            "Data directory of a surviving member, which must be stopped. Repeat it for several: each shard comes from the most advanced one.")
    private List<Path> from;

    @Mixin private OfflineOptions options;

    @Spec private CommandSpec spec;

    @Override
    public Integer call() throws ConfigError, StartRefused, DirectoryRefused {
      PrintWriter out = spec.commandLine().getOut();
      PrintWriter err = spec.commandLine().getErr();
      try {
        NodeConfig config = options.config();
        Recovered recovered = recover(config, err);
        print(out, recovered, config);
        return ExitCode.OK;
      } catch (IOException e) {
        return RecoveryCommands.refuse(err, "not recovered: ", e);
      }
    }

    /** If the new directory has no non-root owner yet, it goes to the owner of the old one. */
    private Recovered recover(NodeConfig config, PrintWriter err)
        throws IOException, StartRefused, DirectoryRefused {
      SequencedMap<Path, DirectoryOwner> owners = new LinkedHashMap<>();
      for (Path each : from) {
        owners.put(each, DirectoryOwner.of(each));
      }
      DirectoryOwner ofOld = owners.firstEntry().getValue();
      DirectoryOwner ofNew = DirectoryOwner.of(config.storagePath());
      try {
        return Recovery.run(
            List.copyOf(owners.keySet()),
            config,
            options.acceptLoss,
            ServerCommand.secureRandom(),
            progress(err));
      } finally {
        for (Map.Entry<Path, DirectoryOwner> each : owners.entrySet()) {
          each.getValue().takeNew(each.getKey());
        }
        (ofNew.isServedByRoot() ? ofNew : ofOld).takeNew(config.storagePath());
      }
    }

    private void print(PrintWriter out, Recovered recovered, NodeConfig config) {
      List<Report> shards = recovered.shards();
      out.println("Recovered the cluster " + recovered.oldClusterId());
      out.println("as the cluster        " + recovered.clusterId());
      out.println("in                    " + config.storagePath().toAbsolutePath());
      for (Report shard : shards) {
        if (shards.size() > 1) {
          out.println("Shard " + shard.shard() + ":");
        }
        if (from.size() > 1 && shard.source() != null) {
          out.println("taken from            " + shard.source());
        }
        print(out, shard);
      }
      out.println();
      out.println(
          "Samples acknowledged after the last entry are missing: only the lost"
              + " members had them.");
      printSettings(out, shards.getFirst().settings(), config.settings());
      out.println();
      out.println(
          "Next: start it ("
              + RaftTsdb.calledAs()
              + " server --config FILE), set join = true in the other");
      out.println(
          "nodes' configurations, give them empty data directories, start them, and add them:");
      String url = (config.security() == null ? "http://" : "https://") + config.self().http();
      out.println("  raft-tsdb add-node NAME --http HOST:PORT --url " + url);
      out.println("The lost members must never start again on their old directories.");
    }

    private static void printSettings(PrintWriter out, Settings kept, SettingsChange configured) {
      Map<String, String> texts = SettingsText.of(kept);
      out.println(
          "The settings are retention_time="
              + texts.get("retention_time")
              + " and retention_size="
              + texts.get("retention_size")
              + ".");
      if (!kept.history().retentionFilters().isEmpty()) {
        out.println("The retention filters are " + texts.get("retention_filter") + ".");
      }
      SettingsChange differing = configured.differingFrom(kept);
      if (!differing.equals(SettingsChange.NONE)) {
        out.println(
            "The configuration has other values, which are not applied. To apply them,"
                + " run `raft-tsdb settings "
                + differing
                + "`.");
      }
    }

    private static void print(PrintWriter out, Report report) {
      out.println("series in the Head    " + report.series() + ", blocks " + report.blocks());
      out.println("last entry            " + report.lastIndex());
      out.println(
          "known committed up to " + (report.markIndex() < 0 ? "(unknown)" : report.markIndex()));
      out.println("entries beyond that   " + report.uncertainEntries() + " (kept)");
      out.println(
          "newest sample         "
              + (report.newestSampleMs() == Long.MIN_VALUE
                  ? "none in the Head"
                  : Instant.ofEpochMilli(report.newestSampleMs())));
      if (!report.damage().lost().isEmpty()) {
        out.println("Missing from this member's data:");
      }
      if (!report.damage().isIntact()) {
        report.damage().lines().forEach(line -> out.println("  " + line));
      }
    }
  }
}
