package io.rafttsdb.storage.api;

import io.rafttsdb.storage.model.Labels;
import java.util.Collection;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The series of one shard: range {@code index} of {@code count} equal ranges of the {@linkplain
 * ShardRouting routing hash}. Pieces are ordered by where they begin.
 */
public record Piece(int index, int count) implements Comparable<Piece> {

  /** The most shards that a cluster can be split into. */
  public static final int COUNT_MAX = 96;

  public static final Piece WHOLE = new Piece(0, 1);

  public Piece {
    if (count < 1 || count > COUNT_MAX || index < 0 || index >= count) {
      throw new IllegalArgumentException("invalid piece " + index + " of " + count);
    }
  }

  /** Whether every series is in exactly one of the pieces. */
  public static boolean areComplete(Collection<Piece> pieces) {
    int endIndex = 0;
    int endCount = 1;
    for (Piece piece : pieces.stream().sorted().toList()) {
      if (piece.index * endCount != endIndex * piece.count) {
        return false;
      }
      endIndex = piece.index + 1;
      endCount = piece.count;
    }
    return endIndex == endCount;
  }

  public boolean contains(Labels labels) {
    return count == 1 || ShardRouting.shardOf(labels, count) == index;
  }

  /** Whether all series of the other piece are in this one. */
  public boolean covers(Piece other) {
    return index * other.count <= other.index * count
        && (other.index + 1) * count <= (index + 1) * other.count;
  }

  /** Whether a series can be in both pieces. */
  public boolean intersects(Piece other) {
    return index * other.count < (other.index + 1) * count
        && other.index * count < (index + 1) * other.count;
  }

  /** The pieces of a shard's children, in order. */
  public List<Piece> split(int children) {
    return IntStream.range(0, children)
        .mapToObj(child -> new Piece(index * children + child, count * children))
        .toList();
  }

  /**
   * The most that a split adds to the accounted memory of this many series of the piece. A child
   * finds its series among those of all pieces by an index of two bits a ref.
   */
  public long refIndexBytesMax(long series) {
    return series * count * 2 / Byte.SIZE;
  }

  @Override
  public int compareTo(Piece other) {
    int byStart = Integer.compare(index * other.count, other.index * count);
    return byStart != 0 ? byStart : Integer.compare(count, other.count);
  }

  @Override
  public String toString() {
    return index + "/" + count;
  }
}
