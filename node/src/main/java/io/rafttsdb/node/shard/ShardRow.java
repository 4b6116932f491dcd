package io.rafttsdb.node.shard;

import io.rafttsdb.storage.api.Piece;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One shard in the {@link Placement}. Nodes are named by their member ids.
 *
 * @param wanted the voters that the shard is to have
 * @param holders all nodes that may have a replica; any other node deletes its own
 * @param forkHash of the shard's first state if a split made it, else empty. A fork with another
 *     hash is never started
 * @param rebuild the recovery of this piece that is in progress, if any
 */
public record ShardRow(
    int shard,
    Piece piece,
    List<String> wanted,
    List<String> holders,
    String forkHash,
    @Nullable ShardRebuild rebuild) {

  public ShardRow {
    wanted = wanted.stream().distinct().sorted().toList();
    holders = holders.stream().distinct().sorted().toList();
    if (!holders.containsAll(wanted)) {
      throw new IllegalArgumentException(
          "shard " + shard + " is wanted on " + wanted + ", but held only by " + holders);
    }
  }

  public ShardRow(
      int shard, Piece piece, List<String> wanted, List<String> holders, String forkHash) {
    this(shard, piece, wanted, holders, forkHash, null);
  }

  /** Whether this shard is lost, and its successor is being built. */
  public boolean awaitsSuccessor() {
    return rebuild != null && rebuild.into() != shard;
  }

  boolean holdsForRebuild(String memberId, int other) {
    return rebuild != null
        && (other == rebuild.from()
            ? rebuild.keepers().contains(memberId)
            : other == rebuild.into() && awaitsSuccessor() && rebuild.survivor().equals(memberId));
  }

  public ShardRow withRebuild(@Nullable ShardRebuild changed) {
    return new ShardRow(shard, piece, wanted, holders, forkHash, changed);
  }

  public ShardRow withNodes(List<String> newWanted, List<String> newHolders) {
    return new ShardRow(shard, piece, newWanted, newHolders, forkHash, rebuild);
  }
}
