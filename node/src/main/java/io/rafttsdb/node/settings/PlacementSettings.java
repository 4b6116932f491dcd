package io.rafttsdb.node.settings;

import io.rafttsdb.node.config.PrometheusDuration;
import io.rafttsdb.node.config.PrometheusSize;
import io.rafttsdb.node.placement.Planner;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.shard.MovePolicy;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.raft.Membership;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The cluster settings that are kept in the placement table, under the names that users see. */
public final class PlacementSettings {
  public static final String REPLICAS = "replicas";
  public static final String BALANCE = "balance";
  public static final String REPLACE_AFTER = "replace_after";
  public static final String MOVE_RATE = "move_rate";

  /** Anything shorter would take an election or a long garbage collection for a death. */
  private static final Duration REPLACE_AFTER_MIN = Duration.ofSeconds(10);

  private static final long MOVE_RATE_MIN = 1L << 20;
  private static final long MOVE_RATE_MAX = 16L << 30;

  private PlacementSettings() {}

  /**
   * The table with these settings changed.
   *
   * @throws IllegalArgumentException if a value is invalid, or impossible in this cluster
   */
  public static Placement changed(Placement table, Membership members, Map<String, String> texts) {
    Placement changed = table;
    for (Map.Entry<String, String> each : texts.entrySet()) {
      try {
        changed = with(changed, members, each.getKey(), each.getValue());
        // Storing a table changes how nodes join and leave, which only scale-out may do.
        require(
            table.isStored() || changed.equals(table),
            "it can be changed only after raft-tsdb scale-out; until then no replica moves");
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException(each.getKey() + ": " + e.getMessage(), e);
      }
    }
    return changed;
  }

  private static Placement with(Placement table, Membership members, String name, String text) {
    if (name.equals(REPLICAS)) {
      return withReplicas(table, members, replicas(text));
    }
    MovePolicy policy = table.policy();
    return table.withPolicy(
        new MovePolicy(
            name.equals(BALANCE) ? isOn(text) : policy.balance(),
            name.equals(REPLACE_AFTER) ? replaceAfter(text) : policy.replaceAfter(),
            name.equals(MOVE_RATE) ? moveRate(text) : policy.moveBytesPerSecond()));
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

  private static int replicas(String text) {
    require(Set.of("3", "5", "all").contains(text), "expected 3, 5 or all, got \"" + text + "\"");
    return text.equals("all") ? Placement.ALL_NODES : Integer.parseInt(text);
  }

  private static boolean isOn(String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "on", "true" -> true;
      case "off", "false" -> false;
      default -> throw new IllegalArgumentException("expected on or off, got \"" + text + "\"");
    };
  }

  private static @Nullable Duration replaceAfter(String text) {
    if (text.equals("never")) {
      return null;
    }
    Duration after = PrometheusDuration.parse(text);
    require(after.compareTo(REPLACE_AFTER_MIN) >= 0, "expected never or at least 10s, got " + text);
    return after;
  }

  private static long moveRate(String text) {
    long bytes = PrometheusSize.parse(text);
    require(bytes >= MOVE_RATE_MIN && bytes <= MOVE_RATE_MAX, "expected 1MB to 16GB, got " + text);
    return bytes;
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new IllegalArgumentException(otherwise);
    }
  }
}
