package io.rafttsdb.node.cluster.split;

import io.rafttsdb.node.config.ShardCounts;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ScaleGoal;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The keys {@code shards} and {@code replicas}. Only the values that the founders agreed on ever
 * split a shard; editing the file later causes a warning.
 *
 * @param shards in this node's file today, if set
 * @param replicas likewise
 * @param founded what the cluster was created with; empty until this node is a member
 */
public record ConfiguredScale(
    @Nullable Integer shards, @Nullable Integer replicas, Supplier<Optional<ShardCounts>> founded) {

  /** The scale-out with which a new cluster of this many nodes begins, if any. */
  Optional<ScaleGoal> firstGoal(int nodes) {
    return founded
        .get()
        .filter(counts -> !counts.isOnAllNodes())
        .map(counts ->
            new ScaleGoal(counts.shards(), counts.replicas(), ScaleGoal.PAUSE_MAX_DEFAULT, "")
                .withFirstRound(counts.firstRound(nodes)));
  }

  /** A file with fewer shards is just older than a scale-out, and gets no warning. */
  Optional<String> warning(Placement placement) {
    ScaleGoal goal = placement.goal();
    int presentShards = goal.isPending() ? goal.shards() : placement.rows().size();
    int presentReplicas = goal.isPending() ? goal.replicas() : placement.replicas();
    int askedShards = shards == null ? presentShards : Math.max(shards, presentShards);
    int askedReplicas = replicas == null ? presentReplicas : replicas;
    if (askedShards == presentShards && askedReplicas == presentReplicas) {
      return Optional.empty();
    }
    return Optional.of(
        "shards and replicas in the configuration apply only to a new cluster. This one keeps"
            + " shards = "
            + presentShards
            + " and replicas = "
            + ShardCounts.replicasText(presentReplicas)
            + "; `raft-tsdb scale-out --shards "
            + askedShards
            + " --replicas "
            + ShardCounts.replicasText(askedReplicas)
            + "` would change them");
  }
}
