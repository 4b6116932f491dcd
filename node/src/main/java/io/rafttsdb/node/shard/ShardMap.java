package io.rafttsdb.node.shard;

import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.Settings;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The content of the {@link ShardTable} at one moment. A request keeps one map throughout, because
 * the table is emptied whenever Raft restarts. The set of replicas is fixed; settings, version and
 * members are read from them at each call. Thread-safe.
 *
 * <p>A running node has a replica of every shard. Code that relies on this calls {@link
 * #requireReplica} or {@link #requireAllReplicas}.
 */
public final class ShardMap {

  static final ShardMap EMPTY = new ShardMap(List.of());

  private static final int HOME_SHARD = 0;

  private final List<ShardReplica> replicas;

  /** Takes one replica per shard, in shard order. */
  public ShardMap(List<ShardReplica> replicas) {
    this.replicas = List.copyOf(replicas);
  }

  /** Whether Raft is not running on this node. */
  public boolean isEmpty() {
    return replicas.isEmpty();
  }

  /** The number of shards in the cluster; 0 if the map is empty. */
  public int shardCount() {
    return replicas.size();
  }

  /** This node's replicas, in shard order. Use {@link ShardReplica#shard} for their numbers. */
  public List<ShardReplica> localReplicas() {
    return replicas;
  }

  /** This node's replica of a shard, if it has one. */
  public Optional<ShardReplica> replica(int shard) {
    return has(shard) ? Optional.of(replicas.get(shard)) : Optional.empty();
  }

  /** For work that can't be done without a local replica of the shard. */
  public ShardReplica requireReplica(int shard) {
    if (!has(shard)) {
      throw new IllegalStateException("this node has no replica of shard " + shard);
    }
    return replicas.get(shard);
  }

  /** For work that would be incomplete without every shard. The index is the shard's number. */
  public List<ShardReplica> requireAllReplicas() {
    if (isEmpty()) {
      throw new IllegalStateException("this node has no replicas");
    }
    return replicas;
  }

  private boolean has(int shard) {
    return shard >= 0 && shard < replicas.size();
  }

  /** The replica of the shard that holds members and settings. The map must not be empty. */
  public ShardReplica home() {
    return requireReplica(HOME_SHARD);
  }

  /** The cluster's settings as applied on this node; null until it knows them. */
  public @Nullable Settings settings() {
    return isEmpty() ? null : home().storage().settings();
  }

  /** As applied on this node; {@link ClusterVersions#NONE} if the map is empty. */
  public int clusterVersion() {
    return isEmpty() ? ClusterVersions.NONE : home().storage().clusterVersion();
  }

  /** The cluster's members as this node knows them. The map must not be empty. */
  public Membership members() {
    return home().membership().present();
  }

  /** This node as a member. The map must not be empty. */
  public Member self() {
    return home().self();
  }

  /** The map must not be empty. */
  public UUID clusterId() {
    return home().clusterId();
  }
}
