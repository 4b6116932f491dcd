package io.rafttsdb.node.shard;

import io.rafttsdb.storage.api.Piece;
import java.util.List;

/**
 * One shard in the {@link Placement}. Nodes are named by their member ids.
 *
 * @param wanted the voters that the shard is to have
 * @param holders all nodes that may have a replica; any other node deletes its own
 * @param forkHash of the shard's first state if a split made it, else empty. A fork with another
 *     hash is never started
 */
public record ShardRow(
    int shard, Piece piece, List<String> wanted, List<String> holders, String forkHash) {

  public ShardRow {
    wanted = wanted.stream().distinct().sorted().toList();
    holders = holders.stream().distinct().sorted().toList();
    if (!holders.containsAll(wanted)) {
      throw new IllegalArgumentException(
          "shard " + shard + " is wanted on " + wanted + ", but held only by " + holders);
    }
  }

  public ShardRow withNodes(List<String> newWanted, List<String> newHolders) {
    return new ShardRow(shard, piece, newWanted, newHolders, forkHash);
  }
}
