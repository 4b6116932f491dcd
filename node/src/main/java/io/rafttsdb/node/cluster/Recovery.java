package io.rafttsdb.node.cluster;

import io.rafttsdb.node.cluster.Identity.ClusterMember;
import io.rafttsdb.node.cluster.Identity.ClusterShape;
import io.rafttsdb.node.cluster.Recovery.OldMember;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.raft.LogRepair;
import io.rafttsdb.raft.ReplicaConfig;
import io.rafttsdb.raft.ReplicaRecovery;
import io.rafttsdb.raft.log.DirectoryLock;
import io.rafttsdb.raft.log.DirectoryRefused;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * Creates a one-node cluster from a member's data. An interrupted run leaves no usable data
 * directory.
 */
public final class Recovery {

  private Recovery() {}

  public record Recovered(UUID oldClusterId, UUID clusterId, List<ReplicaRecovery.Report> shards) {
    public Recovered {
      shards = List.copyOf(shards);
    }
  }

  /** No process may be using the old directory. Only its lock files are touched. */
  public static Recovered run(
      Path from,
      NodeConfig config,
      boolean acceptLoss,
      RandomGenerator random,
      Consumer<String> progress)
      throws IOException, StartRefused, DirectoryRefused {
    OldMember old = OldMember.of(from);
    for (int shard = 0; shard < old.shards(); shard++) {
      Path directory = DataDirectory.shard(from, shard);
      if (!Files.isDirectory(directory)) {
        throw new StartRefused(directory.toAbsolutePath() + " is not there: the node never ran");
      }
    }
    Integer asked = config.shards();
    if (asked != null && asked != old.shards()) {
      throw new StartRefused(
          ("shards is " + asked + " in the configuration, the lost cluster had " + old.shards())
              + ": a recovered cluster has as many");
    }
    try (DirectoryLock _ = DirectoryLock.take(from);
        DataDirectory directory = DataDirectory.open(config.storagePath(), config.name())) {
      if (!(directory.load() instanceof Identity.Empty)) {
        throw new StartRefused(
            "data directory "
                + config.storagePath().toAbsolutePath()
                + " belongs to a node already; give an empty one (--storage.tsdb.path)");
      }
      UUID clusterId = Identity.newClusterId(random);
      ClusterMember self = new ClusterMember(config.self(), Identity.newIncarnation(random));
      List<ReplicaRecovery.Report> reports =
          ReplicaRecovery.run(
              old.clusterId(),
              clusterId,
              IntStream.range(0, old.shards())
                  .mapToObj(shard -> DataDirectory.shard(from, shard))
                  .toList(),
              IntStream.range(0, old.shards())
                  .mapToObj(shard -> DataDirectory.shard(directory.path(), shard))
                  .toList(),
              self.inRaft(),
              acceptLoss,
              progress);
      directory.save(
          new Identity.Joined(
              clusterId,
              self.name(),
              new ClusterShape(reports.getFirst().settings().blockRangeMs(), old.shards()),
              List.of(self)));
      return new Recovered(old.clusterId(), clusterId, reports);
    }
  }

  /**
   * Checks each shard's log and, if {@code acceptLoss}, cuts off the damage. An intact log gives an
   * empty entry.
   */
  public static List<Optional<LogRepair>> repairLogs(Path directory, boolean acceptLoss)
      throws IOException, StartRefused, DirectoryRefused {
    OldMember member = OldMember.of(directory);
    List<Optional<LogRepair>> logs = new ArrayList<>();
    try (DirectoryLock _ = DirectoryLock.take(directory)) {
      for (int shard = 0; shard < member.shards(); shard++) {
        logs.add(
            LogRepair.repair(
                DataDirectory.shard(directory, shard),
                ReplicaConfig.groupId(member.clusterId(), shard),
                acceptLoss));
      }
    }
    return logs;
  }

  record OldMember(UUID clusterId, int shards) {

    /** Reads the identity without changing the directory. */
    static OldMember of(Path directory) throws IOException, StartRefused {
      Optional<Identity> identity = DataDirectory.identityOf(directory);
      return switch (identity.orElse(null)) {
        case Identity.Joined joined -> new OldMember(joined.clusterId(), joined.shape().shards());
        case Identity.Removed removed ->
            new OldMember(removed.clusterId(), Math.max(1, DataDirectory.shardsIn(directory)));
        case null, default ->
            throw new StartRefused(
                directory.toAbsolutePath()
                    + " is not the data directory of a member of a cluster: it has no file identity"
                    + " that says so");
      };
    }
  }
}
