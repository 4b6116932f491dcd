package io.rafttsdb.storage.api;

import java.util.List;
import java.util.Set;

/**
 * Stops all changes to a shard's series, so that each replica can fork the same children from it.
 *
 * @param piece the series of the sealed shard
 * @param children their shard numbers, in the order of their pieces
 */
public record Seal(Piece piece, List<Integer> children) {

  /** The highest shard number. Shard 0 is never a child. */
  public static final int CHILD_MAX = 255;

  public Seal {
    children = List.copyOf(children);
    if (children.isEmpty() || children.size() > Piece.COUNT_MAX / piece.count()) {
      throw new IllegalArgumentException(
          "cannot split piece " + piece + " into " + children.size() + " children");
    }
    if (Set.copyOf(children).size() < children.size()
        || children.stream().anyMatch(child -> child < 1 || child > CHILD_MAX)) {
      throw new IllegalArgumentException(
          "expected distinct shard numbers from 1 to " + CHILD_MAX + ", got " + children);
    }
  }

  /** The series of the child with this shard number. */
  public Piece pieceOf(int child) {
    int position = children.indexOf(child);
    if (position < 0) {
      throw new IllegalArgumentException("shard " + child + " is not one of " + children);
    }
    return piece.split(children.size()).get(position);
  }
}
