package io.rafttsdb.storage.shard.compact;

import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Settings;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.CompactionPlanner.CompactionPlan.Reason;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;

/**
 * Chooses the next compaction of a shard from its manifest: a pure function. The steps are those of
 * Prometheus (tsdb/compact.go, plan); the first that finds something decides:
 *
 * <ol>
 *   <li>{@linkplain Reason#OVERLAP overlaps}: the first run of overlapping blocks, including the
 *       newest
 *   <li>{@linkplain Reason#RANGE ranges}, without the newest block: for each range of the ladder
 *       above the first, from short to long, the first aligned window with more than one block
 *       wholly within it, if the blocks span it from end to end, or end before the newest of the
 *       remaining begins, so that the window can't gain more blocks
 *   <li>{@linkplain Reason#TOMBSTONES tombstones}, without the newest block, from new to old: a
 *       block with more than one tombstone per 20 series; of the blocks below the ladder's middle
 *       range only the newest, and only where as many tombstones as series may have emptied it
 * </ol>
 *
 * <p>Where it differs from Prometheus, whose planner looks at the disk of one server:
 *
 * <ul>
 *   <li>A block that is {@linkplain BlockEntry#excluded excluded} is never a source (Prometheus
 *       checks this only in the second step, and would retry a failing overlap forever), nor is a
 *       block that overlaps one, directly or transitively. So the blocks outside of a plan never
 *       overlap its sources, and the result may take the place of the first source in the manifest
 *       without changing which duplicate sample wins: a compaction never changes a query result.
 *   <li>Blocks with equal starts are ordered by ULID, not arbitrarily.
 *   <li>The ladder's factor is the caller's, and has no limit of ten ranges.
 * </ul>
 */
public final class CompactionPlanner {

  /** Share of tombstones to series above which a block is rewritten. */
  private static final double TOMBSTONES_SHARE = 0.05;

  /** Every query pays for pending deletes, so above this many the oldest is compacted away. */
  private static final int DELETES_MANY = Manifest.DELETES_MAX / 2;

  private CompactionPlanner() {}

  /**
   * The sources of the next compaction: a block whose deletes are to be cleaned, or else those of
   * {@link #plan}. Empty while another compaction runs.
   *
   * @param tombstones the number of tombstone intervals of a built block
   * @param overdue scheduled compactions that no longer block others
   * @param cleanUpTo blocks with pending deletes up to this number are to be rewritten; 0 for none
   */
  public static List<Ulid> next(
      Manifest manifest,
      Settings settings,
      ToLongFunction<Ulid> tombstones,
      Set<Ulid> overdue,
      long cleanUpTo) {
    if (manifest.compactions().stream().anyMatch(each -> !overdue.contains(each.result()))) {
      return List.of();
    }
    Optional<ManifestPart> unclean = toClean(manifest, cleanUpTo);
    if (unclean.isPresent()) {
      return List.of(unclean.get().ulid());
    }
    BlockRanges ranges =
        BlockRanges.of(settings.blockRangeMs(), settings.rangeFactor(), settings.retentionMs());
    return plan(BlockEntry.of(manifest, tombstones, Set.of()), ranges)
        .map(CompactionPlan::sources)
        .orElse(List.of());
  }

  private static Optional<ManifestPart> toClean(Manifest manifest, long cleanUpTo) {
    if (manifest.deletes().isEmpty()) {
      return Optional.empty();
    }
    long oldest = manifest.deletes().getFirst().number();
    long upTo = manifest.deletes().size() > DELETES_MANY ? Math.max(oldest, cleanUpTo) : cleanUpTo;
    return manifest.parts().stream()
        .filter(ManifestPart::isBuilt)
        .filter(part ->
            manifest.compactions().stream().noneMatch(each -> each.sources().contains(part.ulid())))
        .filter(part -> manifest.deletesOf(part).stream().anyMatch(each -> each.number() <= upTo))
        .findFirst();
  }

  /** The next compaction by the steps above, given all blocks in manifest order. */
  public static Optional<CompactionPlan> plan(List<BlockEntry> manifest, BlockRanges ranges) {
    List<BlockEntry> byStart = manifest.stream().sorted(BlockEntry.BY_START).toList();
    List<List<BlockEntry>> runs = overlappingRuns(byStart);
    Set<Ulid> blocked = blockedOf(runs);
    List<BlockEntry> olders = byStart.subList(0, Math.max(0, byStart.size() - 1));
    return runs.stream()
        .filter(run -> run.size() > 1 && isFree(run, blocked))
        .findFirst()
        .map(run -> planOf(Reason.OVERLAP, run, manifest))
        .or(() ->
            firstFullWindow(olders, blocked, ranges)
                .map(window -> planOf(Reason.RANGE, window, manifest)))
        .or(() ->
            newestWithTombstones(olders, blocked, ranges)
                .map(block -> planOf(Reason.TOMBSTONES, List.of(block), manifest)));
  }

  private static CompactionPlan planOf(
      Reason reason, List<BlockEntry> blocks, List<BlockEntry> manifest) {
    List<Ulid> sources = manifest.stream().filter(blocks::contains).map(BlockEntry::ulid).toList();
    return new CompactionPlan(reason, sources, blocks.getFirst().minMs(), endMsOf(blocks));
  }

  /** Groups blocks, sorted by start, so that blocks of different groups don't overlap. */
  private static List<List<BlockEntry>> overlappingRuns(List<BlockEntry> byStart) {
    List<List<BlockEntry>> runs = new ArrayList<>();
    long endMs = Long.MIN_VALUE;
    for (BlockEntry block : byStart) {
      if (runs.isEmpty() || block.minMs() >= endMs) {
        runs.add(new ArrayList<>());
      }
      runs.getLast().add(block);
      endMs = Math.max(endMs, block.endMs());
    }
    return runs;
  }

  private static Set<Ulid> blockedOf(List<List<BlockEntry>> runs) {
    Set<Ulid> blocked = new HashSet<>();
    for (List<BlockEntry> run : runs) {
      if (run.stream().anyMatch(BlockEntry::excluded)) {
        run.forEach(block -> blocked.add(block.ulid()));
      }
    }
    return blocked;
  }

  private static Optional<List<BlockEntry>> firstFullWindow(
      List<BlockEntry> byStart, Set<Ulid> blocked, BlockRanges ranges) {
    if (byStart.isEmpty()) {
      return Optional.empty();
    }
    long newestMinMs = byStart.getLast().minMs();
    for (long rangeMs : ranges.aboveFirst()) {
      for (List<BlockEntry> window : windowsOf(byStart, rangeMs)) {
        long endMs = endMsOf(window);
        boolean isComplete = endMs - window.getFirst().minMs() == rangeMs || endMs <= newestMinMs;
        if (window.size() > 1 && isComplete && isFree(window, blocked)) {
          return Optional.of(window);
        }
      }
    }
    return Optional.empty();
  }

  /** Groups blocks by aligned window, leaving out those that cross a window boundary. */
  private static List<List<BlockEntry>> windowsOf(List<BlockEntry> byStart, long rangeMs) {
    List<List<BlockEntry>> windows = new ArrayList<>();
    long present = 0;
    for (BlockEntry block : byStart) {
      long number = Math.floorDiv(block.minMs(), rangeMs);
      if (Math.floorDiv(block.endMs() - 1, rangeMs) != number) {
        continue;
      }
      if (windows.isEmpty() || number != present) {
        windows.add(new ArrayList<>());
        present = number;
      }
      windows.getLast().add(block);
    }
    return windows;
  }

  private static Optional<BlockEntry> newestWithTombstones(
      List<BlockEntry> byStart, Set<Ulid> blocked, BlockRanges ranges) {
    for (BlockEntry block : byStart.reversed()) {
      if (blocked.contains(block.ulid())) {
        continue;
      }
      if (block.endMs() - block.minMs() < ranges.middleMs()) {
        boolean mayBeEmpty = block.tombstones() > 0 && block.tombstones() >= block.series();
        return mayBeEmpty ? Optional.of(block) : Optional.empty();
      }
      if ((double) block.tombstones() / (block.series() + 1) > TOMBSTONES_SHARE) {
        return Optional.of(block);
      }
    }
    return Optional.empty();
  }

  private static boolean isFree(List<BlockEntry> blocks, Set<Ulid> blocked) {
    return blocks.stream().noneMatch(block -> blocked.contains(block.ulid()));
  }

  private static long endMsOf(List<BlockEntry> blocks) {
    return blocks.stream().mapToLong(BlockEntry::endMs).max().orElseThrow();
  }

  /**
   * Blocks to be merged into one of [minMs, endMs), which takes the place of the first in the
   * manifest. The sources are in the manifest's order: on equal timestamps the earlier source wins.
   */
  public record CompactionPlan(Reason reason, List<Ulid> sources, long minMs, long endMs) {

    public enum Reason {
      OVERLAP,
      RANGE,
      TOMBSTONES
    }

    public CompactionPlan {
      sources = List.copyOf(sources);
      if (sources.isEmpty() || (reason != Reason.TOMBSTONES && sources.size() < 2)) {
        throw new IllegalArgumentException(reason + " of " + sources.size() + " blocks");
      }
      if (minMs >= endMs) {
        throw new IllegalArgumentException("empty range [" + minMs + ", " + endMs + ")");
      }
    }
  }

  /**
   * The ladder of block lengths in milliseconds, each a multiple of the previous one. The first is
   * the Head's block range, even if that exceeds the cap.
   */
  public record BlockRanges(List<Long> rangesMs) {

    /** No compaction aims at a longer block: 31 days. */
    public static final long LONGEST_MS = 31L * 24 * 60 * 60 * 1000;

    /** A block spans at most the retention divided by this, since only whole blocks are dropped. */
    private static final int RETENTION_PARTS = 10;

    private static final int FACTOR_MAX = 16;

    public BlockRanges {
      rangesMs = List.copyOf(rangesMs);
      if (rangesMs.isEmpty() || rangesMs.getFirst() <= 0) {
        throw new IllegalArgumentException("block ranges " + rangesMs + ", expected one above 0");
      }
      for (int i = 1; i < rangesMs.size(); i++) {
        if (rangesMs.get(i) <= rangesMs.get(i - 1) || rangesMs.get(i) % rangesMs.get(i - 1) != 0) {
          throw new IllegalArgumentException(
              "block ranges " + rangesMs + ", expected each to be a multiple of the one before");
        }
      }
    }

    /**
     * The ranges for a retention ({@link Long#MAX_VALUE} for unlimited), up to a tenth of it. A
     * factor of 3 gives Prometheus's ranges.
     */
    public static BlockRanges of(long blockRangeMs, int factor, long retentionMs) {
      if (retentionMs <= 0) {
        throw new IllegalArgumentException("retention of " + retentionMs + " ms, expected above 0");
      }
      if (factor < 2 || factor > FACTOR_MAX) {
        throw new IllegalArgumentException("factor " + factor + ", expected 2 to " + FACTOR_MAX);
      }
      long capMs = Math.min(LONGEST_MS, retentionMs / RETENTION_PARTS);
      List<Long> ranges = new ArrayList<>();
      ranges.add(blockRangeMs);
      for (long range = blockRangeMs; range <= capMs / factor; ) {
        range *= factor;
        ranges.add(range);
      }
      return new BlockRanges(ranges);
    }

    List<Long> aboveFirst() {
      return rangesMs.subList(1, rangesMs.size());
    }

    /** The middle range: shorter blocks aren't rewritten for a few tombstones. */
    long middleMs() {
      return rangesMs.get(rangesMs.size() / 2);
    }
  }
}
