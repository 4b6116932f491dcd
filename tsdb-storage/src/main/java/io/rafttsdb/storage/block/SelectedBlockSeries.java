package io.rafttsdb.storage.block;

import io.rafttsdb.storage.block.Block.BlockSeries;
import io.rafttsdb.storage.index.PackedSeries;
import io.rafttsdb.storage.index.SeriesCursor;
import io.rafttsdb.storage.model.BudgetScope;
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
final class SelectedBlockSeries extends AbstractList<BlockSeries> implements RandomAccess {

  /** A {@link BlockSeries} without its labels, and its slot in a list. */
  private static final int SERIES_BYTES = 32 + BudgetScope.SLOT_BYTES;

  private static final int PACKED_MIN = 1 << 11;

  /** The first series; null in a small selection. */
  private final @Nullable PackedSeries packed;

  private final List<BlockSeries> rest = new ArrayList<>();
  private final BudgetScope budget;

  /** Of the packed series, up to the last one that has any. */
  private final List<Intervals> deleted = new ArrayList<>();

  SelectedBlockSeries(int capacity, BudgetScope budget) {
    this.packed = capacity < PACKED_MIN ? null : new PackedSeries(capacity, budget);
    this.budget = budget;
  }

  /** Adds the cursor's series without making its labels, if that pays off. */
  boolean pack(SeriesCursor cursor, Intervals ofSeries, int chunkCount) throws IOException {
    if (packed == null || !rest.isEmpty() || !packed.hasRoomFor(cursor)) {
      return false;
    }
    budget.charge(BudgetScope.bytesOfLabels(packed.add(cursor, chunkCount)));
    while (!ofSeries.isEmpty() && deleted.size() < packed.count()) {
      budget.charge(BudgetScope.SLOT_BYTES);
      deleted.add(deleted.size() == packed.count() - 1 ? ofSeries : Intervals.NONE);
    }
    return true;
  }

  void append(BlockSeries series) {
    budget.charge(SERIES_BYTES + BudgetScope.bytesOf(series.labels()));
    rest.add(series);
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
        index < deleted.size() ? deleted.get(index) : Intervals.NONE,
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
