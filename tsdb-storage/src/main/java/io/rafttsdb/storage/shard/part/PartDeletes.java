package io.rafttsdb.storage.shard.part;

import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.block.Block;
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
import java.util.function.Predicate;

/**
 * The pending deletes of a part, ascending. They are predicates that are evaluated on read, so
 * applying a delete command needs no block.
 */
public record PartDeletes(List<BlockDelete> deletes) {

  public static final PartDeletes NONE = new PartDeletes(List.of());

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

  /** What they hide of the selected series, apart from {@link #kept}. */
  Tombstones hiddenAmong(List<Matcher> selected, BudgetScope budget) {
    return deletes.isEmpty()
        ? Tombstones.NONE
        : new Tombstones(bySelector(each -> !each.isBySplit())).among(selected, budget);
  }

  /**
   * Whether they hide a sample or a series of a block, on which the caller has a lease. It reads
   * only the index, up to the first hit. True in case of doubt: for a range that falls between the
   * samples of a chunk, and for an inherited block.
   */
  public boolean hidesAnything(Block block) throws IOException {
    if (isInherited()) {
      return true;
    }
    for (Tombstones.Rule rule : bySelector(_ -> true)) {
      if (block.hasChunks(rule.matchers(), Piece.WHOLE, rule.ranges())) {
        return true;
      }
    }
    return false;
  }

  /** For a backup. The many steps of a filter are looked up together. */
  Tombstones tombstonesOf(Block block) {
    if (isInherited()) {
      throw new IllegalStateException(
          block + " is inherited, and must be rewritten to be exported");
    }
    List<Tombstones.Rule> rules = bySelector(BlockDelete::isByFilter);
    for (BlockDelete delete : deletes) {
      if (!delete.isByFilter()) {
        rules.addAll(Tombstones.of(delete.matchers(), delete.minMs(), delete.maxMs()).rules());
      }
    }
    return new Tombstones(rules);
  }

  private List<Tombstones.Rule> bySelector(Predicate<BlockDelete> isWanted) {
    Map<List<Matcher>, List<Interval>> found = new LinkedHashMap<>();
    for (BlockDelete delete : deletes) {
      if (isWanted.test(delete)) {
        found
            .computeIfAbsent(delete.matchers(), _ -> new ArrayList<>())
            .add(new Interval(delete.minMs(), delete.maxMs()));
      }
    }
    List<Tombstones.Rule> rules = new ArrayList<>();
    found.forEach((matchers, all) ->
        rules.add(new Tombstones.Rule(matchers, Intervals.of(all), Tombstones.Extent.WHOLE)));
    return rules;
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
