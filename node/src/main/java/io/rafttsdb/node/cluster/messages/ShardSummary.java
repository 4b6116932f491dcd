package io.rafttsdb.node.cluster.messages;

import java.util.Map;
import java.util.Set;

/**
 * What a node adds to its brief status once the cluster has a placement table, since its peers can
 * no longer assume that it has the same shards as they do.
 *
 * @param headBytes of each running replica, by shard; 0 for a sealed one
 * @param leaders member ids by shard. A node lists the shards that it leads; shard 0's leader lists
 *     all that it has heard of
 * @param up the names of the members that are ready; empty except on shard 0's leader
 */
public record ShardSummary(
    Map<Integer, Long> headBytes, Map<Integer, String> leaders, Set<String> up) {

  public static final ShardSummary NONE = new ShardSummary(Map.of(), Map.of(), Set.of());
}
