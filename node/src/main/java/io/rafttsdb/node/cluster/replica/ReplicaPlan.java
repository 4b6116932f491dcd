package io.rafttsdb.node.cluster.replica;

import io.rafttsdb.node.cluster.replica.LocalShard.Stage;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardRebuild;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.raft.ReplicaConfig;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** What a node has to do about each shard: a function of the placement table and what it has. */
record ReplicaPlan(Map<Integer, Step> steps) {

  enum Step {
    KEEP,
    START,
    /** A child that can't be forked until the local parent is sealed. */
    AWAIT_SEAL,
    FORK,
    /** Get a copy, once the leader confirms that its group lacks this node. */
    COPY,
    /** Stop the replica of a lost shard, and keep its files. */
    HOLD,
    /** Build the successor of a lost shard. */
    REBUILD,
    DELETE
  }

  /**
   * Forks, rebuilds and deletions may be carried out only if the table comes from a linearizable
   * read.
   *
   * @param table null if there is none to go by
   * @param local the shards of which the node has any trace
   */
  static ReplicaPlan of(
      UUID clusterId, String self, @Nullable Placement table, Map<Integer, LocalShard> local) {
    Map<Integer, Step> steps = new TreeMap<>();
    if (table == null || !table.clusterId().equals(clusterId)) {
      local.forEach((shard, own) -> steps.put(shard, keepRunning(own)));
      return new ReplicaPlan(steps);
    }
    for (int shard = 0; shard < ReplicaConfig.SHARD_NUMBERS; shard++) {
      if (table.isHolder(self, shard)) {
        steps.put(shard, ofHolder(self, table, shard, local));
      } else if (local.containsKey(shard)) {
        // A table that has not given out this number yet knows nothing about the directory.
        steps.put(shard, shard < table.nextShard() ? Step.DELETE : Step.KEEP);
      }
    }
    return new ReplicaPlan(steps);
  }

  private static Step ofHolder(
      String self, Placement table, int shard, Map<Integer, LocalShard> local) {
    LocalShard own = local.getOrDefault(shard, LocalShard.NOTHING);
    for (ShardRebuild rebuild : table.rebuilds()) {
      if (shard == rebuild.from()) {
        return Step.HOLD;
      }
      if (shard == rebuild.into() && table.row(shard).isEmpty()) {
        return own.stage() == Stage.ABSENT ? Step.REBUILD : Step.KEEP;
      }
    }
    ShardSplit split = table.split();
    // A second fork of a child that has run would be a voter without its memory.
    if (split != null
        && split.children().contains(shard)
        && split.parent().wanted().contains(self)
        && own.stage() == Stage.ABSENT
        && !own.hasStarted()) {
      LocalShard parent = local.getOrDefault(split.parent().shard(), LocalShard.NOTHING);
      if (parent.sealedFor().equals(split.children())) {
        return Step.FORK;
      }
      if (parent.stage() != Stage.ABSENT || !split.isSwitched()) {
        return Step.AWAIT_SEAL;
      }
    }
    ShardRow row = table.row(shard).orElse(null);
    if (row == null || shard == Placement.HOME_SHARD) {
      return keepRunning(own);
    }
    if (own.stage() == Stage.FORKED && own.forkHash().equals(row.forkHash())) {
      return Step.START;
    }
    boolean isUsable = own.stage() == Stage.RUNNING || own.stage() == Stage.STOPPED;
    return !isUsable && row.wanted().contains(self) ? Step.COPY : keepRunning(own);
  }

  /** Even a dismissed replica may be needed: the entry that removed it may never be committed. */
  private static Step keepRunning(LocalShard own) {
    return own.stage() == Stage.STOPPED || own.stage() == Stage.DISMISSED ? Step.START : Step.KEEP;
  }

  /** In ascending order. */
  List<Integer> shards(Step step) {
    return steps.keySet().stream().filter(shard -> steps.get(shard) == step).toList();
  }
}
