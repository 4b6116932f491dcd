package io.rafttsdb.storage.manifest;

import io.rafttsdb.storage.api.Piece;

/**
 * What a child keeps of the blocks that it shares with its siblings after a shard was split.
 *
 * @param piece the series that it keeps
 * @param children how many shards share the blocks
 */
public record Inheritance(Piece piece, int children) {

  public Inheritance {
    if (children < 2 || piece.count() % children != 0) {
      throw new IllegalArgumentException(
          "piece " + piece + " can't be one of " + children + " that share blocks");
    }
  }
}
