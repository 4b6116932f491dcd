package io.rafttsdb.storage.block;

import io.rafttsdb.storage.block.Block.BlockSeries;
import io.rafttsdb.storage.index.PackedSeries;
import io.rafttsdb.storage.index.SeriesCursor;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.RandomAccess;
import org.jspecify.annotations.Nullable;

/**
 * The series that a selection found in a block, in label order. A large selection is packed as far
 * as that pays off, and its elements are made on each access; see {@code ComputedList} for why.
 * Their labels are charged all the same, since a reader may keep them. One thread fills it, then
 * any may read it.
 */
public final class SelectedBlockSeries extends AbstractList<BlockSeries> implements RandomAccess {

  /** A {@link BlockSeries} without its labels, and its slot in a list. */
  private static final int SERIES_BYTES = 32 + BudgetScope.SLOT_BYTES;

  private static final int PACKED_MIN = 1 << 11;

  /** The first series; null in a small selection. */
  private final @Nullable PackedSeries packed;

  private final List<BlockSeries> rest = new ArrayList<>();
  private final Tombstones tombstones;
  private final Tombstones hidden;
  private final BudgetScope budget;
  private int chunksMax;

  SelectedBlockSeries(int capacity, Tombstones tombstones, Tombstones hidden, BudgetScope budget) {
    this.packed = capacity < PACKED_MIN ? null : new PackedSeries(capacity, budget);
    this.tombstones = tombstones;
    this.hidden = hidden;
    this.budget = budget;
  }

  void append(SeriesCursor cursor, Intervals deleted, int chunkCount) throws IOException {
    chunksMax = Math.max(chunksMax, chunkCount);
    if (packed != null && rest.isEmpty() && packed.hasRoomFor(cursor)) {
      budget.charge(BudgetScope.bytesOfLabels(packed.add(cursor, chunkCount)));
    } else {
      Labels labels = cursor.labels();
      budget.charge(SERIES_BYTES + BudgetScope.bytesOf(labels));
      rest.add(new BlockSeries(cursor.id(), labels, deleted, chunkCount));
    }
  }

  /** Whether it holds no object per series. */
  public boolean isPacked() {
    return rest.isEmpty();
  }

  /** The most chunks that one of the series has in the selected range. */
  public int chunksMax() {
    return chunksMax;
  }

  @Override
  public BlockSeries get(int index) {
    if (packed == null || index >= packed.count()) {
      return rest.get(index - packedCount());
    }
    long id = packed.id(index);
    return new BlockSeries(
        id,
        packed.labels(index),
        BlockQuery.deletedOf(id, tombstones, hidden),
        packed.chunkCount(index));
  }

  @Override
  public int size() {
    return packedCount() + rest.size();
  }

  private int packedCount() {
    return packed == null ? 0 : packed.count();
  }
}
