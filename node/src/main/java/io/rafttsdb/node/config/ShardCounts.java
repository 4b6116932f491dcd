package io.rafttsdb.node.config;

import io.rafttsdb.raft.ReplicaConfig;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Refusal;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * How many shards a new cluster gets, and how many copies of each.
 *
 * @param replicas 3, 5 or {@link #ALL_NODES}
 */
public record ShardCounts(int shards, int replicas) {

  public static final int ALL_NODES = 0;

  public static final ShardCounts DEFAULT = new ShardCounts(1, ALL_NODES);

  /** The limit of members once shards have a fixed number of copies. */
  public static final int NODES_MAX = 48;

  private static final int PER_NODE_MAX = ReplicaConfig.SHARDS_MAX;

  public ShardCounts {
    if (shards < 1 || shards > Piece.COUNT_MAX) {
      throw new IllegalArgumentException(shards + " shards, expected 1 to " + Piece.COUNT_MAX);
    }
    if (replicas != ALL_NODES && replicas != 3 && replicas != 5) {
      throw new IllegalArgumentException(replicas + " replicas, expected 3, 5 or all");
    }
  }

  public static int parseReplicas(String text) {
    return switch (text) {
      case "all" -> ALL_NODES;
      case "3" -> 3;
      case "5" -> 5;
      default ->
          throw new IllegalArgumentException("expected 3, 5 or all replicas, got \"" + text + "\"");
    };
  }

  public static String replicasText(int replicas) {
    return replicas == ALL_NODES ? "all" : Integer.toString(replicas);
  }

  public boolean isOnAllNodes() {
    return replicas == ALL_NODES;
  }

  /** Why this many nodes can't create such a cluster. */
  public Optional<Refusal> refusal(int nodes) {
    if (replicas > nodes) {
      return Refusal.because(
          replicas
              + " replicas need at least as many nodes, and the new cluster has "
              + nodes
              + ": start with more nodes, or leave out replicas");
    }
    if (fits(nodes)) {
      return Optional.empty();
    }
    int fewer = shards - 1;
    while (!new ShardCounts(fewer, replicas).fits(nodes)) {
      fewer--;
    }
    return Refusal.because(
        "creating "
            + shards
            + " shards would put more than "
            + PER_NODE_MAX
            + " on one node: choose "
            + fewer
            + " shards"
            + (isOnAllNodes() ? ", or 3 replicas and enough nodes" : "")
            + ". raft-tsdb scale-out can multiply them after more nodes have joined");
  }

  private boolean fits(int nodes) {
    return (isOnAllNodes() ? shards : mostPerNode(firstRound(nodes), nodes)) <= PER_NODE_MAX;
  }

  /**
   * The number of shards after the first split, which leaves all of them on every node. If that is
   * fewer than {@link #shards}, they are spread out and split again.
   */
  public int firstRound(int nodes) {
    if (shards <= PER_NODE_MAX) {
      return shards;
    }
    return IntStream.rangeClosed(1, PER_NODE_MAX)
        .filter(first -> shards % first == 0)
        .boxed()
        .min(
            Comparator.<Integer>comparingInt(first -> mostPerNode(first, nodes))
                .thenComparingInt(first -> first))
        .orElseThrow();
  }

  private int mostPerNode(int firstRound, int nodes) {
    return Math.ceilDiv(firstRound * replicas, nodes) * (shards / firstRound);
  }
}
