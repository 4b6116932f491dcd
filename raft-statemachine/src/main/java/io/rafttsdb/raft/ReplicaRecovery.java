package io.rafttsdb.raft;

import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.DirectoryLock;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.raft.log.DirectoryRefused.LossNotAccepted;
import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.raft.log.HardState;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.HeadStats;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.manifest.ManifestPart;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Builds the directory of a single-member group from a surviving directory of a lost group, with no
 * process running on either. Every entry in the log is treated as committed: it may have been, and
 * no other member is left to ask.
 *
 * <p>The state after the last readable entry becomes a snapshot with a higher index and the last
 * term, so that both keep growing.
 */
public final class ReplicaRecovery {

  private static final Pattern GROUP = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");

  private ReplicaRecovery() {}

  /**
   * The result for one shard.
   *
   * @param lastIndex the last entry of the old log
   * @param markIndex the last entry known to be committed; -1 if unknown
   * @param uncertainEntries entries after it, which are in the new state whether acknowledged or
   *     not
   * @param newestSampleMs time of the newest sample in the Head; Long.MIN_VALUE if it is empty
   */
  public record Report(
      Settings settings,
      long lastIndex,
      long markIndex,
      long uncertainEntries,
      long newestSampleMs,
      long series,
      int blocks,
      DamageReport damage) {}

  /**
   * The only member of the new cluster.
   *
   * @param directories of its shards, in order, which must not exist
   * @param firstSettings those of a new cluster, in case none are left
   */
  public record NewNode(
      UUID clusterId, List<Path> directories, Member self, Settings firstSettings) {
    public NewNode {
      directories = List.copyOf(directories);
    }
  }

  /**
   * Recovers all shards of a node, or none. A refusal lists the losses of all shards.
   *
   * @param from the old directories in shard order; only their lock files are touched
   * @param acceptLoss whether to continue although data is missing
   * @throws DirectoryRefused if a directory is in use, or data is missing and the loss not accepted
   */
  public static List<Report> run(
      UUID oldCluster, List<Path> from, NewNode to, boolean acceptLoss, Consumer<String> progress)
      throws IOException, DirectoryRefused {
    try (Resources resources = new Resources()) {
      List<SalvagedShard> shards = new ArrayList<>();
      for (int shard = 0; shard < from.size(); shard++) {
        resources.add(DirectoryLock.take(from.get(shard)));
        progress.accept("reading the log and the snapshots in " + from.get(shard));
        OfflineReplica survivor =
            OfflineReplica.of(from.get(shard), ReplicaConfig.groupId(oldCluster, shard));
        shards.add(
            resources.add(
                SalvagedShard.replay(
                    survivor, to.directories.get(shard), Long.MAX_VALUE, progress)));
        shards.getLast().keepBlocks();
      }
      SalvagedShard.restoreSettings(shards, to.firstSettings);
      if (!acceptLoss) {
        requireNoLoss(shards);
      }
      List<Report> reports = new ArrayList<>();
      for (int shard = 0; shard < shards.size(); shard++) {
        reports.add(report(shards.get(shard)));
        write(shards.get(shard), to, shard);
      }
      return reports;
    } catch (IOException | DirectoryRefused | RuntimeException | Error e) {
      for (Path made : to.directories) {
        DurableFiles.delete(made);
      }
      throw e;
    }
  }

  /**
   * The id of the one Raft group that has its directory in a shard's; empty if there is no such.
   */
  public static Optional<UUID> groupIn(Path shard) {
    String[] names =
        PreparedShard.raftDirectory(shard)
            .toFile()
            .list((_, name) -> GROUP.matcher(name).matches());
    return names != null && names.length == 1
        ? Optional.of(UUID.fromString(names[0]))
        : Optional.empty();
  }

  private static void requireNoLoss(List<SalvagedShard> shards) throws LossNotAccepted {
    List<String> lines = new ArrayList<>();
    for (SalvagedShard shard : shards) {
      if (!shard.report().lost().isEmpty()) {
        lines.add(shard.replica.directory() + " has missing or damaged data.");
        lines.addAll(shard.report().lines());
      }
    }
    if (!lines.isEmpty()) {
      lines.add("Nothing was recovered. Use --accept-loss to recover the intact data.");
      throw new LossNotAccepted(String.join("\n", lines), List.of());
    }
  }

  private static Report report(SalvagedShard salvaged) throws LossNotAccepted {
    Shard shard = salvaged.storage.shard();
    Settings settings = shard.settings();
    if (settings == null) {
      throw new LossNotAccepted(
          salvaged.replica.directory() + " has no data: the cluster was never initialized",
          List.of());
    }
    CommitMark mark = salvaged.replica.mark();
    long markIndex = mark == null ? -1 : mark.index();
    long committed = Math.max(markIndex, salvaged.storage.origin().position().index());
    HeadStats head = shard.stats();
    return new Report(
        settings,
        salvaged.lastIndex,
        markIndex,
        Math.max(0, salvaged.lastIndex - committed),
        head.minMs() > head.maxMs() ? Long.MIN_VALUE : head.maxMs(),
        head.seriesCount(),
        (int) shard.manifest().parts().stream().filter(ManifestPart::isBuilt).count(),
        salvaged.report());
  }

  /** Writes all that a start reads: the state first, then the files that make it a member's. */
  private static void write(SalvagedShard salvaged, NewNode node, int shard) throws IOException {
    Path directory = node.directories.get(shard);
    UUID group = ReplicaConfig.groupId(node.clusterId, shard);
    CommitMark written = salvaged.writeSnapshot(group, node.self);
    HardState.begin(PreparedShard.logDirectory(directory, group), written.term());
    ConfiguredSettings.OF_OTHERS.write(directory); // the server's flags are not known here
    written.write(directory);
  }
}
