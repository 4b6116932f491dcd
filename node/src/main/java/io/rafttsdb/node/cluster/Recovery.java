package io.rafttsdb.node.cluster;

import io.rafttsdb.node.cluster.Identity.ClusterMember;
import io.rafttsdb.node.cluster.Identity.ClusterShape;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.raft.ReplicaRecovery;
import io.rafttsdb.raft.ReplicaRepair.StoppedNode;
import io.rafttsdb.raft.log.DirectoryLock;
import io.rafttsdb.raft.log.DirectoryRefused;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Works on the data directory of a stopped node: repairs it, or creates a one-node cluster from it.
 * An interrupted recovery leaves no usable data directory.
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
    OldMember old = OldMember.of(from, config);
    for (int shard = 0; shard < old.shards(); shard++) {
      Path directory = DataDirectory.shard(from, shard);
      if (!Files.isDirectory(directory)) {
        throw new StartRefused(
            directory.toAbsolutePath()
                + " does not exist; check the path of the old data directory");
      }
    }
    Integer asked = config.shards();
    if (asked != null && asked != old.shards()) {
      throw new StartRefused(
          "shards is "
              + asked
              + " in the configuration, the lost cluster had "
              + old.shards()
              + ": a recovered cluster must have the same number");
    }
    try (DirectoryLock _ = DirectoryLock.take(from);
        DataDirectory directory = DataDirectory.open(config.storagePath(), config.name())) {
      if (!(directory.load() instanceof Identity.Empty)) {
        throw new StartRefused(
            "data directory "
                + config.storagePath().toAbsolutePath()
                + " already belongs to a node; use an empty one (--storage.tsdb.path)");
      }
      UUID clusterId = Identity.newClusterId(random);
      ClusterMember self = new ClusterMember(config.self(), Identity.newIncarnation(random));
      List<ReplicaRecovery.Report> reports =
          ReplicaRecovery.run(
              old.clusterId(),
              shardsOf(from, old.shards()),
              new ReplicaRecovery.NewNode(
                  clusterId,
                  shardsOf(directory.path(), old.shards()),
                  self.inRaft(),
                  config.firstSettings(old.blockRangeMs())),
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

  private static List<Path> shardsOf(Path directory, int shards) {
    return IntStream.range(0, shards)
        .mapToObj(shard -> DataDirectory.shard(directory, shard))
        .toList();
  }

  /** Identifies the configured node for a repair. */
  public static StoppedNode stoppedNode(NodeConfig config) throws IOException, StartRefused {
    Path directory = config.storagePath();
    Identity identity = DataDirectory.identityOf(directory).orElse(null);
    OldMember member = OldMember.of(directory, identity, config);
    Identity.Joined joined = identity instanceof Identity.Joined found ? found : null;
    if (joined != null) {
      var _ = StartsFile.read(directory); // refuses as a start does
    }
    return new StoppedNode(
        member.clusterId(),
        shardsOf(directory, member.shards()),
        joined == null ? null : joined.self().inRaft(),
        joined != null
            && joined.origin() == Identity.Origin.FOUNDED
            && joined.members().size() == 1,
        config.firstSettings(member.blockRangeMs()));
  }

  private record OldMember(UUID clusterId, int shards, long blockRangeMs) {

    /** Reads the directory without changing it. A recovery can do without the identity file. */
    static OldMember of(Path directory, NodeConfig config) throws IOException, StartRefused {
      try {
        return of(directory, DataDirectory.identityOf(directory).orElse(null), config);
      } catch (StartRefused e) {
        UUID clusterId =
            ReplicaRecovery.groupIn(DataDirectory.shard(directory, 0)).orElseThrow(() -> e);
        return new OldMember(
            clusterId, DataDirectory.shardsIn(directory), config.firstBlockRangeMs());
      }
    }

    static OldMember of(Path directory, @Nullable Identity identity, NodeConfig config)
        throws StartRefused {
      return switch (identity) {
        case Identity.Joined joined ->
            new OldMember(
                joined.clusterId(), joined.shape().shards(), joined.shape().blockRangeMs());
        case Identity.Removed removed ->
            new OldMember(
                removed.clusterId(),
                Math.max(1, DataDirectory.shardsIn(directory)),
                config.firstBlockRangeMs());
        case null, default ->
            throw new StartRefused(
                directory.toAbsolutePath()
                    + " is not the data directory of a member of a cluster: its identity file is"
                    + " missing or names no cluster");
      };
    }
  }
}
