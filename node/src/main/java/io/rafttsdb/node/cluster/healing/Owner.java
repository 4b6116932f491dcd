package io.rafttsdb.node.cluster.healing;

import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.raft.ReplicaConfig;
import io.rafttsdb.raft.StartupCheck;
import io.rafttsdb.raft.offline.ReplicaRecovery;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The member to which a data directory belongs.
 *
 * @param incarnation empty if the directory is
 */
record Owner(UUID clusterId, String incarnation) {

  /**
   * Empty if the directory may hold what the other members never had: if it has a shard of another
   * cluster, or unless it shows that the node did not vote alone.
   *
   * @param identity vacant if its file can't be read
   * @param hasSeenOthers whether the file of starts names other voters
   */
  static Optional<Owner> ofReplaceable(Path directory, Identity identity, boolean hasSeenOthers)
      throws IOException {
    return switch (identity) {
      case Identity.Joined joined ->
          isShared(directory, joined.clusterId(), joined.name(), hasSeenOthers)
              ? Optional.of(new Owner(joined.clusterId(), joined.self().incarnation()))
              : Optional.empty();
      case Identity.Vacant(UUID cluster, String name) ->
          isShared(directory, cluster, name, false)
              ? ownIds(directory, cluster, name)
                  .findFirst()
                  .map(id -> new Owner(cluster, id.substring(name.length() + 1)))
              : Optional.empty();
      case Identity.Empty _, Identity.Prepared _, Identity.Removed _ -> Optional.empty();
    };
  }

  private static boolean isShared(Path directory, UUID cluster, String name, boolean hasSeenOthers)
      throws IOException {
    boolean namesOthers = hasSeenOthers;
    for (int shard : DataDirectory.shardNumbers(directory)) {
      UUID group = ReplicaConfig.groupId(cluster, shard);
      List<String> voters = votersOf(directory, cluster, shard);
      if (!ReplicaRecovery.groupIn(DataDirectory.shard(directory, shard))
              .orElse(group)
              .equals(group)
          || (voters.size() == 1 && isOf(name, voters.getFirst()))) {
        return false;
      }
      namesOthers |= !voters.isEmpty();
    }
    return namesOthers;
  }

  /** A listener of shard 0 votes in other shards. */
  private static Stream<String> ownIds(Path directory, UUID cluster, String name)
      throws IOException {
    List<String> voters = new ArrayList<>();
    for (int shard : DataDirectory.shardNumbers(directory)) {
      voters.addAll(votersOf(directory, cluster, shard));
    }
    return voters.stream().filter(id -> isOf(name, id));
  }

  private static List<String> votersOf(Path directory, UUID cluster, int shard) throws IOException {
    return StartupCheck.filedVoters(
        DataDirectory.shard(directory, shard), ReplicaConfig.groupId(cluster, shard));
  }

  /** The file of members has no checksum, so the id may be anything. */
  private static boolean isOf(String name, String id) {
    return id.matches(Pattern.quote(name) + "-[0-9a-f]{16}");
  }
}
