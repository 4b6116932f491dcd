package io.rafttsdb.storage.block;

import io.rafttsdb.storage.block.Intervals.Interval;
import io.rafttsdb.storage.index.IndexReader;
import io.rafttsdb.storage.index.SeriesCursor;
import io.rafttsdb.storage.index.SeriesSelectors;
import io.rafttsdb.storage.model.BudgetScope;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds what is deleted of each series that one reader of a block meets, by the block's own file
 * and by further {@link Tombstones}. Not thread-safe.
 */
final class DeletedRanges {

  private final IndexReader index;
  private final TombstoneFile.Cursor own;
  private final List<Tombstones.Rule> rules;

  /** Series that match the same rules share one instance. */
  private final Map<BitSet, Intervals> unions = new HashMap<>();

  private @Nullable SeriesSelectors selectors;

  DeletedRanges(Block block, Tombstones hidden) {
    this.index = block.index;
    this.own = block.tombstones().cursor();
    this.rules = hidden.rules();
  }

  /** By the block's own file alone. */
  Intervals stored(long series) throws IOException {
    return own.of(series);
  }

  /** The budget is charged for what this object keeps. */
  Intervals of(SeriesCursor series, BudgetScope budget) throws IOException {
    Intervals stored = stored(series.id());
    return rules.isEmpty() ? stored : stored.with(hidden(series, budget));
  }

  private Intervals hidden(SeriesCursor series, BudgetScope budget) throws IOException {
    if (selectors == null) {
      selectors =
          new SeriesSelectors(
              index, rules.stream().map(Tombstones.Rule::matchers).toList(), budget);
    }
    BitSet matching = selectors.matching(series, budget);
    if (matching.cardinality() < 2) {
      return matching.isEmpty() ? Intervals.NONE : rules.get(matching.nextSetBit(0)).ranges();
    }
    Intervals union = unions.get(matching);
    if (union == null) {
      List<Interval> all = new ArrayList<>();
      matching.stream().forEach(rule -> all.addAll(rules.get(rule).ranges().ranges()));
      budget.work(all.size());
      union = Intervals.of(all);
      budget.charge(2L * BudgetScope.ENTRY_BYTES + matching.size() / Byte.SIZE + union.heapBytes());
      unions.put((BitSet) matching.clone(), union);
    }
    return union;
  }
}
