package io.rafttsdb.storage.shard.part;

import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.Block.HiddenSamples;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.block.Intervals.Interval;
import io.rafttsdb.storage.block.Tombstones;
import io.rafttsdb.storage.manifest.Manifest.BlockDelete;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The pending deletes of a part, ascending. They are predicates that are evaluated on read, so
 * applying a delete command needs no block.
 */
public record PartDeletes(List<BlockDelete> deletes) {

  public static final PartDeletes NONE = new PartDeletes(List.of());

  /** A query reads labels for at most this fraction of a block's series; more fill the cache. */
  private static final int FEW_DIVISOR = 64;

  public PartDeletes {
    deletes = List.copyOf(deletes);
  }

  /** Whether the block also has the series of other shards. */
  public boolean isInherited() {
    return deletes.stream().anyMatch(BlockDelete::isBySplit);
  }

  /**
   * The series of the block that are this shard's. Readers test their labels, since tombstones for
   * all others would take memory for most series of every block, in each sibling.
   */
  public Piece kept() {
    for (BlockDelete delete : deletes.reversed()) {
      if (delete.kept() != null) {
        return delete.kept().piece(); // within those of earlier splits
      }
    }
    return Piece.WHOLE;
  }

  /**
   * What they hide of the selected series of a block, and perhaps of others, apart from {@link
   * #kept}. The result for all series is cached on the block, so only the first query looks a
   * delete up. A retention filter may match millions of series and stay pending for weeks, so a
   * small query tests its own instead.
   */
  Tombstones hiddenIn(Block block, List<Matcher> selected, BudgetScope budget) throws IOException {
    if (deletes.isEmpty()) {
      return Tombstones.NONE;
    }
    if (isInherited()) {
      return new PartDeletes(deletes.stream().filter(each -> !each.isBySplit()).toList())
          .hiddenIn(block, selected, budget);
    }
    List<Long> numbers = deletes.stream().map(BlockDelete::number).toList();
    HiddenSamples known = block.cachedHidden();
    if (known.numbers().equals(numbers)) {
      return known.hidden();
    }
    if (!selected.isEmpty() && deletes.stream().anyMatch(BlockDelete::isByFilter)) {
      Map<List<Matcher>, Intervals> ranges = bySelector(deletes);
      long seriesMax = block.meta().stats().series() / FEW_DIVISOR / ranges.size();
      Optional<Tombstones> few = block.hiddenAmong(selected, seriesMax, ranges, budget);
      if (few.isPresent()) {
        return few.get();
      }
    }
    int knownCount = known.numbers().size();
    boolean extendsCached =
        knownCount < numbers.size() && numbers.subList(0, knownCount).equals(known.numbers());
    Tombstones hidden = extendsCached ? known.hidden() : Tombstones.NONE;
    for (int i = extendsCached ? knownCount : 0; i < deletes.size(); i++) {
      BlockDelete delete = deletes.get(i);
      try (BudgetScope lookup = budget.nested()) {
        Tombstones more = block.hiddenBy(delete.matchers(), delete.minMs(), delete.maxMs(), lookup);
        hidden = hidden.with(more, lookup);
      }
      // After each delete, so that a query that times out leaves less to do for the next.
      block.cacheHidden(new HiddenSamples(numbers.subList(0, i + 1), hidden));
    }
    return hidden;
  }

  /** The ranges of filters are not clamped to each series, so that all can share one instance. */
  Tombstones tombstonesOf(Block block) throws IOException {
    if (isInherited()) {
      throw new IllegalStateException(
          block + " is inherited, and must be rewritten to be exported");
    }
    Tombstones all = Tombstones.NONE;
    for (BlockDelete delete : deletes) {
      if (!delete.isByFilter()) {
        all = all.with(block.tombstonesOf(delete.matchers(), delete.minMs(), delete.maxMs()));
      }
    }
    List<BlockDelete> steps = deletes.stream().filter(BlockDelete::isByFilter).toList();
    for (Map.Entry<List<Matcher>, Intervals> filter : bySelector(steps).entrySet()) {
      for (Interval range : filter.getValue().ranges()) {
        all =
            all.with(
                block.hiddenBy(
                    filter.getKey(), range.minMs(), range.maxMs(), BudgetScope.unlimited()));
      }
    }
    return all;
  }

  private static Map<List<Matcher>, Intervals> bySelector(List<BlockDelete> deletes) {
    Map<List<Matcher>, List<Interval>> found = new LinkedHashMap<>();
    for (BlockDelete delete : deletes) {
      found
          .computeIfAbsent(delete.matchers(), _ -> new ArrayList<>())
          .add(new Interval(delete.minMs(), delete.maxMs()));
    }
    Map<List<Matcher>, Intervals> ranges = new LinkedHashMap<>();
    found.forEach((matchers, all) -> ranges.put(matchers, Intervals.of(all)));
    return ranges;
  }

  private Intervals of(Labels labels) {
    return Intervals.of(
        deletes.stream()
            .filter(delete -> delete.matches(labels))
            .map(delete -> new Interval(delete.minMs(), delete.maxMs()))
            .toList());
  }

  /** Adds these deletes to the series' own, and drops the chunks that are fully deleted. */
  private ChunkSeries over(ChunkSeries series) {
    Intervals deleted = series.deleted().with(of(series.labels()));
    return new ChunkSeries(
        series.labels(),
        series.chunks().stream()
            .filter(chunk -> !deleted.covers(chunk.minMs(), chunk.maxMs()))
            .toList(),
        deleted);
  }

  /** A view of a part with these deletes applied. Its symbols may include unused ones. */
  public BlockReader over(BlockReader part) {
    if (deletes.isEmpty()) {
      return part;
    }
    return new BlockReader() {
      @Override
      public Iterator<String> symbols() throws IOException {
        return part.symbols();
      }

      @Override
      public Iterator<ChunkSeries> series() throws IOException {
        return BlockReader.stream(part.series())
            .map(PartDeletes.this::over)
            .filter(series -> !series.chunks().isEmpty())
            .iterator();
      }
    };
  }
}
