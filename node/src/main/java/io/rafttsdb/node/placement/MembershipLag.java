package io.rafttsdb.node.placement;

import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ShardReplica;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Whether the groups of the shards have followed the members of the cluster. */
public final class MembershipLag {

  private MembershipLag() {}

  /** Whether all shards have the first one's members, as this node knows them. */
  public static boolean areSettled(ShardMap shards) {
    return lagging(shards).isEmpty();
  }

  /** The first shard whose membership is unsettled or differs from the home shard's. */
  public static Optional<Integer> lagging(ShardMap shards) {
    if (shards.hasStoredPlacement()) {
      return laggingRow(shards);
    }
    Membership home = shards.members();
    return shards.localReplicas().stream()
        .filter(shard -> {
          Membership present = shard.membership().present();
          return !present.settled() || !isSame(home, present);
        })
        .map(ShardReplica::shard)
        .findFirst();
  }

  /** The first shard that has yet to follow the members, as far as this node can tell by itself. */
  private static Optional<Integer> laggingRow(ShardMap shards) {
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

  public static boolean isSame(Membership home, Membership shard) {
    return Ids.of(home.voters()).equals(Ids.of(shard.voters()))
        && Ids.of(home.listeners()).equals(Ids.of(shard.listeners()));
  }

  public static boolean matches(ShardRow row, Membership group) {
    return group.settled()
        && group.listeners().isEmpty()
        && Ids.of(group.voters()).equals(row.wanted())
        && row.holders().equals(row.wanted());
  }
}
