package io.rafttsdb.node.placement;

import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.raft.Membership;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Whether the groups of the shards have followed the members of the cluster. */
public final class MembershipLag {

  private MembershipLag() {}

  public static boolean areSettled(ShardMap shards) {
    return lagging(shards).isEmpty();
  }

  /** The first shard that has yet to follow the members, as far as this node can tell by itself. */
  public static Optional<Integer> lagging(ShardMap shards) {
    Membership members = shards.members();
    Placement table = shards.placement();
    if (!members.settled()) {
      return Optional.of(Placement.HOME_SHARD);
    }
    List<String> eligible = new Survey(table, members, Map.of(), Map.of()).eligible();
    return table.rows().stream()
        .filter(row -> row.shard() != Placement.HOME_SHARD)
        .filter(row ->
            !eligible.containsAll(row.holders())
                || !row.wanted().equals(table.isOnAllNodes() ? eligible : row.holders())
                || shards
                    .replica(row.shard())
                    .filter(replica -> !matches(row, replica.membership().present()))
                    .isPresent())
        .map(ShardRow::shard)
        .findFirst();
  }

  public static boolean matches(ShardRow row, Membership group) {
    return group.settled()
        && group.listeners().isEmpty()
        && Ids.of(group.voters()).equals(row.wanted())
        && row.holders().equals(row.wanted());
  }
}
