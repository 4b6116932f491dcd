package io.rafttsdb.node.cluster.replica;

import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.bootstrap.SetAside;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.node.cluster.messages.ShardPeers;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ReplicaConfig;
import io.rafttsdb.raft.ReplicaConfig.FirstRole;
import io.rafttsdb.raft.ReplicaLimits;
import io.rafttsdb.raft.ReplicaSetup;
import io.rafttsdb.storage.api.BackgroundWork;
import io.rafttsdb.storage.api.DiskRoom;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Configures the replicas of a member.
 *
 * @param limits for all of them together
 */
public record ReplicaSetups(
    NodeConfig config,
    ReplicaLimits limits,
    Identity.Joined joined,
    PeerTransport transport,
    IntFunction<DiskRoom> roomOfShard,
    BackgroundWork background) {

  /**
   * The replicas with which the node starts. It needs neither a majority nor the placement table.
   *
   * @param hasSeenOthers whether this node is known to have run in a group with other voters
   */
  public List<ReplicaSetup> atStart(ReplicaDirectories directories, boolean hasSeenOthers)
      throws StartRefused {
    List<Integer> shards = directories.runnable();
    if (directories.isNew() && !hasSeenOthers) {
      // A node that joins gets its other shards by the placement table.
      shards = IntStream.range(0, isFounder(joined) ? initialShards() : 1).boxed().toList();
    } else if (!shards.contains(Placement.HOME_SHARD)) {
      throw new StartRefused(
          directories.of(Placement.HOME_SHARD).toAbsolutePath()
              + " is missing or empty, so this node has forgotten its votes and what it acknowledged."
              + " Put the directory back; or empty the data directory, start the node, and "
              + (hasSeenOthers || joined.members().size() > 1
                  ? "have it replaced: raft-tsdb replace-node " + joined.name()
                  : "restore a backup into that new cluster"),
          new NoSuchFileException(directories.of(Placement.HOME_SHARD).toString()));
    }
    return shards.stream().map(shard -> of(directories, shard)).toList();
  }

  ReplicaSetup of(ReplicaDirectories directories, int shard) {
    return of(shard, directories.of(shard), firstVoters(joined, directories, shard));
  }

  /** None if the replica begins as a listener. */
  public static List<Member> firstVoters(
      Identity.Joined joined, ReplicaDirectories directories, int shard) {
    return directories
        .origin(shard)
        .map(ReplicaOrigin::voters)
        .orElseGet(() -> isFounder(joined) ? firstMembers(joined) : List.of());
  }

  /** Without first voters, the replica is a listener until its log says otherwise. */
  ReplicaSetup of(int shard, Path directory, List<Member> voters) {
    ShardPeers peers =
        new ShardPeers(transport, joined.clusterId(), shard, joined.foundersVersion());
    ReplicaConfig replica =
        new ReplicaConfig(
            joined.clusterId(),
            shard,
            self(),
            config.raftBind().toString(),
            voters.isEmpty() ? List.of(self()) : voters,
            directory,
            SettingsTable.first(config, joined.shape().blockRangeMs()),
            config.settings(),
            config.blockPolicy().ofOne(initialShards()),
            limits.ofOne(initialShards()),
            voters.isEmpty() ? FirstRole.LISTENER : FirstRole.VOTER);
    return new ReplicaSetup(
        replica,
        peers,
        peers,
        roomOfShard.apply(shard),
        background,
        Optional.of(DataDirectory.shard(new SetAside(config.storagePath()).path(), shard)));
  }

  Member self() {
    return joined.self().inRaft();
  }

  int initialShards() {
    return joined.shape().shards();
  }

  private static boolean isFounder(Identity.Joined joined) {
    return joined.origin() == Identity.Origin.FOUNDED;
  }

  private static List<Member> firstMembers(Identity.Joined joined) {
    return joined.members().stream().map(Identity.ClusterMember::inRaft).toList();
  }
}
