package io.rafttsdb.storage.shard.part;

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
import java.io.IOException;
import java.util.Iterator;
import java.util.List;

/**
 * The pending deletes of a part, ascending. They are predicates that are evaluated on read, so
 * applying a delete command needs no block.
 */
public record PartDeletes(List<BlockDelete> deletes) {

  public static final PartDeletes NONE = new PartDeletes(List.of());

  public PartDeletes {
    deletes = List.copyOf(deletes);
  }

  /** What they hide in a block. Cached on the block, so only the first query looks a delete up. */
  Tombstones hiddenIn(Block block, BudgetScope budget) throws IOException {
    if (deletes.isEmpty()) {
      return Tombstones.NONE;
    }
    List<Long> numbers = deletes.stream().map(BlockDelete::number).toList();
    HiddenSamples known = block.cachedHidden();
    if (known.numbers().equals(numbers)) {
      return known.hidden();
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

  Tombstones tombstonesOf(Block block) throws IOException {
    Tombstones all = Tombstones.NONE;
    for (BlockDelete delete : deletes) {
      all = all.with(block.tombstonesOf(delete.matchers(), delete.minMs(), delete.maxMs()));
    }
    return all;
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
