package io.rafttsdb.node.cluster.split;

import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.cluster.messages.ShardPeers;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ScaleGoal;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.KeyValue;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the first placement table of a new cluster, or of one that an earlier release left without
 * any. Until then {@link ShardMap#placement} computes it, so a running node always has a table.
 *
 * <p>Release 0.4.0 reads the table, so it needs no new cluster version, which would wait for a dead
 * member. The leader of shard 0 stores it once every member that answers is upgraded. No upgraded
 * node waits for that while some node needs a shard other than shard 0, since only the table can
 * give it one.
 */
record FirstTable(ClusterStore store, PeerClient peers, ConfiguredScale configured) {

  private static final Logger log = LoggerFactory.getLogger(FirstTable.class);

  private static final Duration BARRIER_LIMIT = Duration.ofSeconds(2);

  /** Returns whether the cluster has yet to get its table, and is about to. */
  boolean storeIfDue(ShardMap applied) throws StoreUnavailable, InterruptedException {
    if (isStored(applied.placement())) {
      return false;
    }
    boolean isLeader = applied.home().takesWrites();
    boolean splits = firstGoal(applied).isPresent();
    if (isNeededNow(applied) || (isLeader && (splits || areAnsweringUpgraded(applied)))) {
      store(store.table().confirmed(BARRIER_LIMIT));
      return true;
    }
    return splits;
  }

  private static boolean isStored(Placement table) {
    return table.revision() != KeyValue.ABSENT;
  }

  private Optional<ScaleGoal> firstGoal(ShardMap shards) {
    return configured.firstGoal(shards.members().all().size());
  }

  private boolean isNeededNow(ShardMap shards) {
    boolean isNodeJoining = shards.shardCount() > 1 && !shards.members().listeners().isEmpty();
    boolean lacksReplica =
        shards.routes().shards().stream().anyMatch(shard -> shards.replica(shard).isEmpty());
    return (isNodeJoining || lacksReplica)
        && shards.members().contains(shards.self().id())
        && store.table().whyClosed().isEmpty();
  }

  private boolean areAnsweringUpgraded(ShardMap shards) throws InterruptedException {
    if (shards.clusterVersion() == ClusterVersions.KNOWN) {
      return true;
    }
    ShardPeers home =
        new ShardPeers(
            peers.transport(), shards.clusterId(), Placement.HOME_SHARD, ClusterVersions.NONE);
    List<Member> others =
        shards.members().all().stream().filter(each -> !each.equals(shards.self())).toList();
    return PeerClient.askAll(others, home::knownVersion).values().stream()
        .allMatch(known -> known >= ClusterVersions.KNOWN);
  }

  /** Succeeds once in a cluster's life, since only the first table replaces none. */
  private void store(ShardMap shards) throws StoreUnavailable, InterruptedException {
    Membership members = shards.members();
    Placement first = shards.placement();
    // A node whose removal an election undoes would find itself without shards, and delete them.
    if (isStored(first) || !shards.areCommitted(members) || !members.equals(shards.members())) {
      return;
    }
    Optional<ScaleGoal> goal = firstGoal(shards);
    if (store.update(goal.map(first::withGoal).orElse(first))) {
      log.info(
          "{}",
          goal.map(its ->
                  "scale-out: the new cluster gets "
                      + its.shards()
                      + " shards with "
                      + its.replicas()
                      + " replicas")
              .orElse("stored the placement table: every node has all data"));
    }
  }
}
