package io.rafttsdb.node.placement;

import io.rafttsdb.node.shard.Placement;
import java.util.List;

/**
 * Why a member can't go on with its files.
 *
 * @param shards whose replicas are affected; shard 0 stands for the node's own files too
 * @param intervalMs the least time between two healings, by the node's configuration
 */
public record Damage(List<Integer> shards, String reason, long intervalMs) {

  public static final List<Integer> WHOLE_NODE = List.of(Placement.HOME_SHARD);
}
