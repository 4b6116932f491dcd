package io.rafttsdb.storage.shard.compact;

import io.rafttsdb.storage.api.BlockLimits;
import io.rafttsdb.storage.manifest.BlockAges;
import io.rafttsdb.storage.manifest.BlockSplit;
import io.rafttsdb.storage.manifest.DeleteLimits;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.CompactionPlanner.CompactionPlan.Reason;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * Chooses the next compaction of a shard from its manifest: a pure function. The steps are those of
 * Prometheus (tsdb/compact.go, plan); the first that finds something decides:
 *
 * <ol>
 *   <li>{@linkplain Reason#OVERLAP overlaps}: the first run of overlapping blocks, including the
 *       newest, as far as {@link OverlapPacing} finds it due
 *   <li>{@linkplain Reason#RANGE ranges}, without the newest block: for each range of the ladder
 *       above the first, from short to long, the first aligned window with more than one block
 *       wholly within it, if the blocks span it from end to end, or end before the newest of the
 *       remaining begins, so that the window can't gain more blocks
 *   <li>blocks of late samples among themselves, as far as {@link OverlapPacing} finds it due
 *   <li>{@linkplain Reason#TOMBSTONES tombstones}, without the newest block, from new to old: a
 *       block with more than one tombstone per 20 series; of the blocks below the ladder's middle
 *       range only the newest, and only where as many tombstones as series may have emptied it
 * </ol>
 *
 * <p>Where it differs from Prometheus, whose planner looks at the disk of one server:
 *
 * <ul>
 *   <li>A block that is {@linkplain BlockEntry#excluded excluded} is never a source (Prometheus
 *       checks this only in the second step, and would retry a failing overlap forever), nor is an
 *       ordinary block that overlaps one, directly or transitively. So no block that overlaps a
 *       plan's sources comes between them, and the result may take the place of the first source in
 *       the manifest without changing which duplicate sample wins: a compaction never changes a
 *       sample.
 *   <li>Blocks of late samples may overlap others for long. For the ranges, a run with no other
 *       overlaps counts as one block, and is merged as a whole.
 *   <li>Blocks that begin in the future wait for their time, unless they overlap or have
 *       tombstones.
 *   <li>Blocks with equal starts are ordered by ULID, not arbitrarily.
 *   <li>The ladder's factor is the caller's, and has no limit of ten ranges.
 *   <li>No merge exceeds the {@link BlockLimits}. A run of overlaps that is too long or too large
 *       is split until its parts can be merged, and so is a block that exceeds them when it is
 *       rewritten. No split is planned that could take the shard over its retention size.
 * </ul>
 */
public final class CompactionPlanner {

  /** Share of tombstones to series above which a block is rewritten. */
  private static final double TOMBSTONES_SHARE = 0.05;

  /** Every query pays for pending deletes, so above this many the oldest is compacted away. */
  private static final int DELETES_MANY = Manifest.DELETES_MAX / 2;

  private static final long DELETE_BYTES_MANY = DeleteLimits.PENDING_BYTES_MAX / 2;

  /**
   * A merge can be a little larger than its sources, since references in the index get longer. The
   * sources leave this fraction free, or the result would be split and merged over and over.
   */
  private static final int GROWTH_DIVISOR = 8;

  private final List<BlockEntry> manifest;
  private final Map<Ulid, Integer> ranks = new HashMap<>();
  private final BlockLimits limits;
  private final Predicate<Ulid> isSplittable;

  private CompactionPlanner(
      List<BlockEntry> manifest, BlockLimits limits, Predicate<Ulid> isSplittable) {
    this.manifest = manifest;
    manifest.forEach(block -> ranks.put(block.ulid(), ranks.size()));
    this.limits = limits;
    this.isSplittable = isSplittable;
  }

  /**
   * The next compaction: a block whose deletes are to be cleaned, or else that of {@link #plan}.
   * Empty while another compaction runs.
   *
   * @param tombstones the number of tombstone intervals of a built block
   * @param overdue scheduled compactions that no longer block others
   * @param cleanUpTo blocks with pending deletes up to this number are to be rewritten; 0 for none
   * @param nowMs see {@link OverlapPacing}
   */
  public static Optional<CompactionPlan> next(
      Manifest manifest,
      BlockLimits limits,
      ToLongFunction<Ulid> tombstones,
      Set<Ulid> overdue,
      long cleanUpTo,
      long nowMs) {
    if (manifest.compactions().stream().anyMatch(each -> !overdue.contains(each.result()))) {
      return Optional.empty();
    }
    Predicate<Ulid> isSplittable = ulid -> manifest.part(ulid).orElseThrow().isSplittable();
    Optional<Ulid> unclean = toClean(manifest, cleanUpTo).map(ManifestPart::ulid);
    if (unclean.isEmpty()) {
      return plan(
          withoutWaitingLate(manifest, tombstones),
          limits,
          isSplittable,
          OverlapPacing.of(manifest, nowMs));
    }
    List<BlockEntry> blocks = BlockEntry.built(manifest);
    CompactionPlanner planner = new CompactionPlanner(blocks, limits, isSplittable);
    return blocks.stream()
        .filter(block -> block.ulid().equals(unclean.get()))
        .findFirst()
        .map(planner::rewrite);
  }

  /**
   * Leaves out the late parts at the end of the manifest that wait for their blocks. While a
   * backlog arrives there is always such a part, and it would prevent every merge. That is safe: on
   * equal timestamps these parts lose to all others, whatever is merged.
   */
  private static List<BlockEntry> withoutWaitingLate(
      Manifest manifest, ToLongFunction<Ulid> tombstones) {
    List<ManifestPart> parts = manifest.parts();
    int end = parts.size();
    while (end > 0 && parts.get(end - 1).isLate() && !parts.get(end - 1).isBuilt()) {
      end--;
    }
    return BlockEntry.of(manifest, tombstones, Set.of()).subList(0, end);
  }

  /**
   * Rewrites the first free one of the blocks that {@link ExpiryPlanner} names. Ask {@link #next}
   * first: a merge removes deleted samples too. Empty while another compaction runs.
   */
  public static Optional<CompactionPlan> ofExpired(
      ExpiryPlanner expiry, BlockLimits limits, Set<Ulid> overdue) {
    Manifest manifest = expiry.manifest();
    if (manifest.compactions().stream().anyMatch(each -> !overdue.contains(each.result()))) {
      return Optional.empty();
    }
    Set<Ulid> wanted =
        expiry.toRewrite().stream().map(ManifestPart::ulid).collect(Collectors.toSet());
    List<BlockEntry> blocks = BlockEntry.built(manifest);
    CompactionPlanner planner =
        new CompactionPlanner(
            blocks, limits, ulid -> manifest.part(ulid).orElseThrow().isSplittable());
    return blocks.stream()
        .filter(block -> wanted.contains(block.ulid()) && !manifest.isSource(block.ulid()))
        .findFirst()
        .map(planner::rewrite);
  }

  private static Optional<ManifestPart> toClean(Manifest manifest, long cleanUpTo) {
    if (manifest.deletes().isEmpty()) {
      return Optional.empty();
    }
    boolean areMany =
        manifest.deletes().size() > DELETES_MANY
            || DeleteLimits.pendingBytes(manifest) > DELETE_BYTES_MANY;
    long upTo = areMany ? Math.max(oldestFreeDelete(manifest), cleanUpTo) : cleanUpTo;
    return manifest.parts().stream()
        .filter(part -> part.isBuilt() && !manifest.isSource(part.ulid()))
        .filter(part -> manifest.deletesOf(part).stream().anyMatch(each -> each.number() <= upTo))
        .findFirst();
  }

  /**
   * The number of the oldest delete on a block that can be rewritten now, or 0. An older one may
   * wait for good, for a compaction whose source is damaged or too large for the disks.
   */
  static long oldestFreeDelete(Manifest manifest) {
    List<ManifestPart> free =
        manifest.parts().stream()
            .filter(part -> part.isBuilt() && !manifest.isSource(part.ulid()))
            .toList();
    return manifest.deletes().stream()
        .filter(delete -> free.stream().anyMatch(delete::concerns))
        .mapToLong(Manifest.BlockDelete::number)
        .findFirst()
        .orElse(0);
  }

  /** The next compaction by the steps above, given all blocks in manifest order. */
  public static Optional<CompactionPlan> plan(
      List<BlockEntry> manifest,
      BlockLimits limits,
      Predicate<Ulid> isSplittable,
      OverlapPacing pacing) {
    return new CompactionPlanner(manifest, limits, isSplittable).plan(pacing);
  }

  private Optional<CompactionPlan> plan(OverlapPacing pacing) {
    List<BlockEntry> byStart = manifest.stream().sorted(BlockEntry.BY_START).toList();
    List<List<BlockEntry>> runs = overlappingRuns(byStart);
    List<Unit> units = runs.stream().flatMap(run -> unitsOf(run, pacing).stream()).toList();
    int present = presentCount(units, pacing.nowMs());
    List<Unit> olders = units.subList(0, Math.max(0, present - 1));
    return runs.stream()
        .flatMap(run -> ofOverlaps(run, pacing).stream())
        .findFirst()
        .or(() -> firstFullWindow(olders, pacing).map(window -> planOf(Reason.RANGE, window)))
        .or(() -> ofLateBlocks(runs, pacing))
        .or(() -> newestWithTombstones(olders, pacing).map(this::rewrite))
        .or(() -> firstWithTombstones(units.subList(present, units.size())).map(this::rewrite));
  }

  /**
   * Finds a block from the future with tombstones. It needs a rewrite of its own, since no merge
   * will carry out its deletes.
   */
  private static Optional<BlockEntry> firstWithTombstones(List<Unit> future) {
    return future.stream()
        .filter(Unit::isFree)
        .flatMap(unit -> unit.byStart.stream())
        .filter(block -> block.tombstones() > 0)
        .findFirst();
  }

  /**
   * Leaves out what a wrong clock has put beyond the present. Otherwise every window would seem
   * complete, and be written again for each new block.
   */
  private static int presentCount(List<Unit> byStart, long nowMs) {
    for (int i = 1; i < byStart.size(); i++) {
      if (BlockAges.isAhead(byStart.get(i).minMs(), nowMs) && byStart.get(i - 1).minMs() < nowMs) {
        return i;
      }
    }
    return byStart.size();
  }

  /**
   * What counts as one block for the ranges.
   *
   * @param isFree whether it may be merged with others
   */
  private record Unit(List<BlockEntry> byStart, boolean isFree) {
    long minMs() {
      return byStart.getFirst().minMs();
    }

    long endMs() {
      return endMsOf(byStart);
    }

    /** Late blocks mostly repeat the series of the others. */
    long series() {
      return byStart.stream().mapToLong(BlockEntry::series).max().orElseThrow();
    }
  }

  /**
   * Groups a run into units. The step for overlaps has found nothing by now, so ordinary blocks
   * that overlap can't be merged.
   */
  private static List<Unit> unitsOf(List<BlockEntry> run, OverlapPacing pacing) {
    return hasOrdinaryOverlaps(run, pacing)
        ? run.stream().map(block -> new Unit(List.of(block), false)).toList()
        : List.of(new Unit(run, run.stream().noneMatch(BlockEntry::excluded)));
  }

  private static boolean hasOrdinaryOverlaps(List<BlockEntry> run, OverlapPacing pacing) {
    List<BlockEntry> ordinary = pacing.ordinary(run);
    return overlappingRuns(ordinary).size() < ordinary.size();
  }

  /** The merge that removes the most blocks, so that no time range has to wait for ever. */
  private Optional<CompactionPlan> ofLateBlocks(List<List<BlockEntry>> runs, OverlapPacing pacing) {
    long longestMs = limits.rangesMs().getLast();
    List<BlockEntry> most = List.of();
    for (List<BlockEntry> run : runs) {
      List<BlockEntry> ranked = inManifestOrder(run);
      // A run can be longer than a block may be.
      Map<Long, List<BlockEntry>> byWindow = new TreeMap<>();
      for (BlockEntry block : ranked.reversed()) {
        if (!pacing.isLate(block) || block.excluded()) {
          break;
        }
        byWindow
            .computeIfAbsent(Math.floorDiv(block.minMs(), longestMs), _ -> new ArrayList<>())
            .addFirst(block);
      }
      for (List<BlockEntry> late : byWindow.values()) {
        List<BlockEntry> due =
            pacing.lateOnes(late, some -> isPermitted(some) && keepsPrecedence(some, ranked));
        most = due.size() > most.size() ? due : most;
      }
    }
    return most.isEmpty() ? Optional.empty() : Optional.of(planOf(Reason.OVERLAP, most));
  }

  /** Whether no block that overlaps a source comes between them. Both are in manifest order. */
  private static boolean keepsPrecedence(List<BlockEntry> sources, List<BlockEntry> run) {
    long minMs = minMsOf(sources);
    long endMs = endMsOf(sources);
    return run.subList(run.indexOf(sources.getFirst()), run.indexOf(sources.getLast()) + 1).stream()
            .filter(block -> block.minMs() < endMs && minMs < block.endMs())
            .count()
        == sources.size();
  }

  /** Merges a run, or else splits one of its blocks so that the run falls apart in the end. */
  private Optional<CompactionPlan> ofOverlaps(List<BlockEntry> run, OverlapPacing pacing) {
    if (run.size() == 1 || run.stream().anyMatch(BlockEntry::excluded)) {
      return Optional.empty();
    }
    boolean isOnlyForLate = !hasOrdinaryOverlaps(run, pacing);
    if (isOnlyForLate && !pacing.isDueForLate(run)) {
      return Optional.empty();
    }
    if (isPermitted(run)) {
      List<BlockEntry> due = isOnlyForLate ? run : pacing.due(inManifestOrder(run));
      return due.isEmpty() ? Optional.empty() : Optional.of(planOf(Reason.OVERLAP, due));
    }
    long rangeMs = limits.splitRangeMs(run.getFirst().minMs(), endMsOf(run), mergedBytes(run));
    return run.stream()
        .filter(block -> boundariesIn(block, rangeMs) > 0 && isSplittable.test(block.ulid()))
        .flatMap(block -> split(block, rangeMs).stream())
        .findFirst();
  }

  /**
   * Rewrites a block without its deleted samples, in pieces if it exceeds the limits. If it can't
   * be split it is rewritten as one, since deletes must not wait for an upgrade or for room.
   */
  private CompactionPlan rewrite(BlockEntry block) {
    CompactionPlan whole = planOf(Reason.TOMBSTONES, List.of(block));
    return limits.permits(block.minMs(), block.endMs(), block.sizeBytes())
            || !isSplittable.test(block.ulid())
        ? whole
        : split(block, limits.splitRangeMs(block.minMs(), block.endMs(), block.sizeBytes()))
            .orElse(whole);
  }

  /**
   * Splits at the multiples of a range, or of a longer one if that gave too many pieces. Empty if
   * the pieces might make retention drop something: each repeats the labels of its series, so it
   * can be almost as large as the block.
   */
  private Optional<CompactionPlan> split(BlockEntry block, long wantedMs) {
    long rangeMs = wantedMs;
    while (boundariesIn(block, rangeMs) >= BlockSplit.PIECES_MAX) {
      rangeMs *= limits.rangeFactor();
    }
    List<Long> atMs = new ArrayList<>();
    for (long endMs = BlockLimits.pieceEndMs(block.minMs(), block.endMs(), rangeMs);
        endMs < block.endMs();
        endMs = BlockLimits.pieceEndMs(endMs, block.endMs(), rangeMs)) {
      atMs.add(endMs);
    }
    long totalBytes = manifest.stream().mapToLong(BlockEntry::sizeBytes).sum();
    if (!limits.retains(totalBytes + (double) atMs.size() * block.sizeBytes())) {
      return Optional.empty();
    }
    return Optional.of(
        new CompactionPlan(
            Reason.SPLIT, List.of(block.ulid()), block.minMs(), block.endMs(), atMs));
  }

  private static long boundariesIn(BlockEntry block, long rangeMs) {
    return Math.floorDiv(block.endMs() - 1, rangeMs) - Math.floorDiv(block.minMs(), rangeMs);
  }

  private boolean isPermitted(List<BlockEntry> blocks) {
    return limits.permits(minMsOf(blocks), endMsOf(blocks), mergedBytes(blocks));
  }

  private static long mergedBytes(List<BlockEntry> blocks) {
    long bytes = blocks.stream().mapToLong(BlockEntry::sizeBytes).sum();
    return bytes + bytes / GROWTH_DIVISOR;
  }

  private CompactionPlan planOf(Reason reason, List<BlockEntry> blocks) {
    List<Ulid> sources = inManifestOrder(blocks).stream().map(BlockEntry::ulid).toList();
    return new CompactionPlan(reason, sources, minMsOf(blocks), endMsOf(blocks), List.of());
  }

  private List<BlockEntry> inManifestOrder(List<BlockEntry> blocks) {
    return blocks.stream()
        .sorted(Comparator.comparing(block -> ranks.getOrDefault(block.ulid(), 0)))
        .toList();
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

  private Optional<List<BlockEntry>> firstFullWindow(List<Unit> byStart, OverlapPacing pacing) {
    if (byStart.isEmpty()) {
      return Optional.empty();
    }
    long newestMinMs = byStart.getLast().minMs();
    List<Long> rangesMs = limits.rangesMs();
    for (long rangeMs : rangesMs.subList(1, rangesMs.size())) {
      for (List<Unit> window : windowsOf(byStart, rangeMs)) {
        if (window.size() == 1 || !window.stream().allMatch(Unit::isFree)) {
          continue;
        }
        List<BlockEntry> blocks = window.stream().flatMap(unit -> unit.byStart.stream()).toList();
        long endMs = endMsOf(blocks);
        boolean isComplete = endMs - window.getFirst().minMs() == rangeMs || endMs <= newestMinMs;
        // Late samples that fill a gap bit by bit must not have its neighbor rewritten each time.
        if (isComplete
            && (pacing.ordinary(blocks).size() > 1 || pacing.isDueForLate(blocks))
            && isPermitted(blocks)
            && window.stream().mapToLong(Unit::series).sum() <= BlockLimits.MERGED_SERIES_MAX) {
          return Optional.of(blocks);
        }
      }
    }
    return Optional.empty();
  }

  /** Groups blocks by aligned window, leaving out those that cross a window boundary. */
  private static List<List<Unit>> windowsOf(List<Unit> byStart, long rangeMs) {
    List<List<Unit>> windows = new ArrayList<>();
    long present = 0;
    for (Unit unit : byStart) {
      long number = Math.floorDiv(unit.minMs(), rangeMs);
      if (Math.floorDiv(unit.endMs() - 1, rangeMs) != number) {
        continue;
      }
      if (windows.isEmpty() || number != present) {
        windows.add(new ArrayList<>());
        present = number;
      }
      windows.getLast().add(unit);
    }
    return windows;
  }

  private Optional<BlockEntry> newestWithTombstones(List<Unit> byStart, OverlapPacing pacing) {
    List<Long> rangesMs = limits.rangesMs();
    long middleMs = rangesMs.get(rangesMs.size() / 2);
    List<BlockEntry> free =
        byStart.stream().filter(Unit::isFree).flatMap(unit -> unit.byStart.stream()).toList();
    for (BlockEntry block : free.reversed()) {
      // A short late block is no sign that the blocks before it are still to be merged.
      if (block.endMs() - block.minMs() < middleMs && !pacing.isLate(block)) {
        boolean mayBeEmpty = block.tombstones() > 0 && block.tombstones() >= block.series();
        return mayBeEmpty ? Optional.of(block) : Optional.empty();
      }
      if ((double) block.tombstones() / (block.series() + 1) > TOMBSTONES_SHARE) {
        return Optional.of(block);
      }
    }
    return Optional.empty();
  }

  private static long minMsOf(List<BlockEntry> blocks) {
    return blocks.stream().mapToLong(BlockEntry::minMs).min().orElseThrow();
  }

  private static long endMsOf(List<BlockEntry> blocks) {
    return blocks.stream().mapToLong(BlockEntry::endMs).max().orElseThrow();
  }

  /**
   * Blocks to be merged into one of [minMs, endMs), which takes the place of the first in the
   * manifest. The sources are in the manifest's order: on equal timestamps the earlier source wins.
   *
   * @param splitAtMs for a split, the boundaries between the pieces of the only source; else empty
   */
  public record CompactionPlan(
      Reason reason, List<Ulid> sources, long minMs, long endMs, List<Long> splitAtMs) {

    public enum Reason {
      OVERLAP,
      RANGE,
      TOMBSTONES,
      SPLIT,
      ENCODING
    }

    public CompactionPlan {
      sources = List.copyOf(sources);
      splitAtMs = List.copyOf(splitAtMs);
      boolean isMerge = reason == Reason.OVERLAP || reason == Reason.RANGE;
      if (isMerge ? sources.size() < 2 : sources.size() != 1) {
        throw new IllegalArgumentException(reason + " of " + sources.size() + " blocks");
      }
      if (minMs >= endMs) {
        throw new IllegalArgumentException("empty range [" + minMs + ", " + endMs + ")");
      }
    }
  }
}
