package io.rafttsdb.node.settings;

import static io.rafttsdb.node.settings.SettingsTable.BALANCE;
import static io.rafttsdb.node.settings.SettingsTable.MOVE_RATE;
import static io.rafttsdb.node.settings.SettingsTable.REPLACE_AFTER;
import static io.rafttsdb.node.settings.SettingsTable.REPLICAS;

import io.rafttsdb.node.placement.Planner;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.shard.MovePolicy;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.storage.api.SettingValues;
import java.util.Map;
import java.util.Optional;

/** The cluster settings that are kept in the placement table, under the names that users see. */
public final class PlacementSettings {

  private PlacementSettings() {}

  static SettingValues in(Placement table) {
    MovePolicy policy = table.policy();
    return SettingValues.NONE.with(
        Map.of(
            REPLICAS.name(), REPLICAS.write(table.replicas()),
            BALANCE.name(), BALANCE.write(policy.balance()),
            REPLACE_AFTER.name(), REPLACE_AFTER.write(Optional.ofNullable(policy.replaceAfter())),
            MOVE_RATE.name(), MOVE_RATE.write(policy.moveBytesPerSecond())));
  }

  /**
   * The table with these settings changed.
   *
   * @throws IllegalArgumentException if a value is invalid, or impossible in this cluster
   */
  public static Placement changed(Placement table, Membership members, Map<String, String> texts) {
    SettingValues wanted = in(table).with(texts);
    Placement changed =
        table.withPolicy(
            new MovePolicy(
                wanted.get(BALANCE),
                wanted.get(REPLACE_AFTER).orElse(null),
                wanted.get(MOVE_RATE)));
    if (texts.containsKey(REPLICAS.name())) {
      changed = withReplicas(changed, members, wanted.get(REPLICAS));
    }
    // They would be accepted, although the planner does not choose among nodes yet.
    if (!table.hasScaledOut() && !changed.equals(table)) {
      throw new IllegalArgumentException(
          String.join(", ", texts.keySet())
              + ": it can be changed only after raft-tsdb scale-out; until then every node has all data");
    }
    return changed;
  }

  private static Placement withReplicas(Placement table, Membership members, int replicas) {
    require(
        !table.goal().isPending(),
        "a scale-out is in progress: wait for it, or stop it with scale-out --cancel");
    if (replicas == table.replicas()) {
      return table;
    }
    int shards = table.rows().size();
    require(
        table.row(Placement.HOME_SHARD).isEmpty(),
        "shard 0 must be split first, which pauses writes: use raft-tsdb scale-out --shards "
            + shards
            + " --replicas "
            + replicas);
    require(
        replicas != Placement.ALL_NODES || members.listeners().isEmpty(),
        "a copy on every node needs all members to vote: remove the listeners first");
    int nodes = new Survey(table, members, Map.of(), Map.of()).eligible().size();
    int copies = replicas == Placement.ALL_NODES ? nodes : replicas;
    require(copies <= nodes, copies + " replicas need as many nodes: add nodes first");
    require(
        shards * copies <= nodes * Planner.SHARDS_PER_NODE_MAX,
        copies
            + " copies of "
            + shards
            + " shards don't fit on "
            + nodes
            + " nodes, since a node can have "
            + Planner.SHARDS_PER_NODE_MAX
            + " shards");
    return table.withReplicas(replicas);
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new IllegalArgumentException(REPLICAS + ": " + otherwise);
    }
  }
}
