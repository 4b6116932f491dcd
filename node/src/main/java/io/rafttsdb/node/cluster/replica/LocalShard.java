package io.rafttsdb.node.cluster.replica;

import java.util.List;

/**
 * What a node has of one shard.
 *
 * @param hasStarted whether a replica has run here since the node last became a holder
 * @param forkHash empty unless the directory was made by a fork
 * @param sealedFor the children for which the running replica is sealed, if any
 */
record LocalShard(Stage stage, boolean hasStarted, String forkHash, List<Integer> sealedFor) {
  static final LocalShard NOTHING = new LocalShard(Stage.ABSENT, false, "", List.of());

  enum Stage {
    /** There is no complete directory. */
    ABSENT,
    /** A fork that has never run. */
    FORKED,
    STOPPED,
    /** Stopped because its group no longer counts it as a member. */
    DISMISSED,
    RUNNING
  }
}
