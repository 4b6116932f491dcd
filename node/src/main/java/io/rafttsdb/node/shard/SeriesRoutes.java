package io.rafttsdb.node.shard;

import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.ShardRouting;
import io.rafttsdb.storage.model.Labels;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** Finds the shard that owns a series. Immutable. */
public final class SeriesRoutes {

  private final List<Integer> shards;
  private final List<Piece> pieces;

  /** The owners of equal ranges of the hash, so many that each piece is a whole number of them. */
  private final int[] owners;

  private SeriesRoutes(List<Integer> shards, List<Piece> pieces) {
    this.shards = shards;
    this.pieces = pieces;
    int ranges = 1;
    for (Piece piece : pieces) {
      int step = ranges;
      while (ranges % piece.count() != 0) {
        ranges += step;
      }
    }
    this.owners = new int[ranges];
    for (int i = 0; i < pieces.size(); i++) {
      int width = ranges / pieces.get(i).count();
      int from = pieces.get(i).index() * width;
      Arrays.fill(owners, from, from + width, shards.get(i));
    }
  }

  /** The routes of a cluster that was created with this many shards. */
  public static SeriesRoutes initial(int shards) {
    return new SeriesRoutes(IntStream.range(0, shards).boxed().toList(), Piece.WHOLE.split(shards));
  }

  public static SeriesRoutes of(Placement placement) {
    return new SeriesRoutes(
        placement.rows().stream().map(ShardRow::shard).toList(),
        placement.rows().stream().map(ShardRow::piece).toList());
  }

  /** The shards that own series, in the order of their pieces. */
  public List<Integer> shards() {
    return shards;
  }

  /** Whether shard 0 has all series, so that requests need not be split. */
  public boolean isHomeOnly() {
    return owners.length == 1 && owners[0] == Placement.HOME_SHARD;
  }

  /**
   * The number of shards before the scale-out in progress, if there is one; else the present one.
   */
  public int leastPieceCount() {
    return pieces.stream().mapToInt(Piece::count).min().orElse(1);
  }

  /** Empty unless the shard owns series. */
  public Optional<Piece> pieceOf(int shard) {
    int position = shards.indexOf(shard);
    return position < 0 ? Optional.empty() : Optional.of(pieces.get(position));
  }

  public int shardOf(Labels labels) {
    return owners[owners.length == 1 ? 0 : ShardRouting.shardOf(labels, owners.length)];
  }

  /** The same from the result of {@link ShardRouting#add}. */
  public int shardOf(long added) {
    return owners[ShardRouting.shardOf(added, owners.length)];
  }
}
