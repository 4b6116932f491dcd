package io.rafttsdb.raft;

/**
 * A replica's share of its node's budgets, which changes as replicas are added and stopped.
 * Thread-safe.
 */
final class ReplicaShare {

  private final int bootstrapShards;
  private volatile int localReplicas;

  ReplicaShare(int bootstrapShards) {
    this.bootstrapShards = bootstrapShards;
    this.localReplicas = bootstrapShards;
  }

  /** The number of replicas on this node. */
  int localReplicas() {
    return localReplicas;
  }

  void setLocalReplicas(int replicas) {
    localReplicas = replicas;
  }

  /**
   * The factor on the rates and queue sizes in a {@link ReplicaConfig}. Those assume that the node
   * has one replica of each shard that the cluster was bootstrapped with.
   */
  double factor() {
    return (double) bootstrapShards / localReplicas;
  }
}
