package io.rafttsdb.storage.manifest;

import io.rafttsdb.storage.api.BlockLimits;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.manifest.Beginning.Step;
import io.rafttsdb.storage.manifest.ShardHistory.Span;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongPredicate;

/**
 * What the limits on time and size ask of a cluster with several shards: a pure function of the
 * shards that answered. Leaving one out never deletes more, so any leader may plan with those that
 * it reaches. A step goes to the end of a block:
 *
 * <ul>
 *   <li>by time, of the latest that is older than the retention, by the {@link BlockAges} of its
 *       own shard. So an idle shard causes no step, but follows the others;
 *   <li>by size, of the one that takes the sum over all shards above the limit, newest first. If
 *       that would leave over a tenth of the limit unused, large blocks are split first.
 * </ul>
 *
 * <p>No step goes into a Head that may be in use, and none is due if only blocks from the future
 * would stay.
 */
public final class ClusterRetention {
  private static final double KEPT_SHARE_MIN = 0.9;

  /** A split leaves some room, or the block would be written again for every new one. */
  private static final double KEPT_SHARE_OF_SPLIT = 0.95;

  private static final long NEVER = Long.MIN_VALUE;

  private final List<ShardHistory> shards;
  private final long rangeMs;
  private final List<Step> taken;

  /** Without those that a step has already given up. */
  private final List<Span> newestFirst = new ArrayList<>();

  private final long freeBytes;
  private final long upToMs;
  private final long splitAtMs;
  private final Optional<Span> heldBackBy;

  /** Without a trusted time, shards only catch up on the steps of others. */
  public ClusterRetention(List<ShardHistory> shards, long blockRangeMs, OptionalLong trustedNowMs) {
    this.shards = List.copyOf(shards);
    this.rangeMs = blockRangeMs;
    this.taken = Beginning.stepsOfAny(shards.stream().map(ShardHistory::beginning).toList());
    // While a change of the settings spreads, the higher limit counts.
    long limitMs =
        shards.stream().mapToLong(ShardHistory::retentionMs).max().orElse(Settings.UNLIMITED);
    long limitBytes =
        shards.stream().mapToLong(ShardHistory::retentionBytes).max().orElse(Settings.UNLIMITED);
    long nowMs = trustedNowMs.orElse(Long.MAX_VALUE);
    long byTimeMs = NEVER;
    for (ShardHistory shard : shards) {
      long dueMs = shard.beginning().dueUpToMs(taken);
      List<Span> left = shard.blocks().stream().filter(block -> block.endMs() > dueMs).toList();
      long keptFromMs = BlockAges.keptFromMs(left.stream(), limitMs, nowMs);
      byTimeMs = Math.max(byTimeMs, latestEndMs(left, endMs -> endMs <= keptFromMs));
      newestFirst.addAll(left);
    }
    newestFirst.sort(Comparator.comparingLong(Span::endMs).reversed());
    this.freeBytes = limitBytes - newestFirst.stream().mapToLong(Span::sizeBytes).sum();
    long bySizeMs = fitsFromMs(limitBytes);

    boolean isDue = trustedNowMs.isPresent() && Math.max(byTimeMs, bySizeMs) != NEVER;
    this.heldBackBy =
        newestFirst.stream()
            .findFirst()
            .filter(newest -> isDue && BlockAges.isAhead(newest.endMs(), nowMs))
            .filter(_ -> bySizeMs != NEVER && !hasPresentAfter(bySizeMs, nowMs));
    boolean mayAct = isDue && heldBackBy.isEmpty();
    this.splitAtMs = mayAct && bySizeMs > byTimeMs ? splitAtMs(bySizeMs, limitBytes) : NEVER;
    long wantedMs =
        Math.max(byTimeMs, toSplit().stream().mapToLong(Span::minMs).reduce(bySizeMs, Math::min));
    this.upToMs =
        mayAct ? latestEndMs(newestFirst, endMs -> endMs <= wantedMs && sparesHeads(endMs)) : NEVER;
  }

  /** Subtracts without overflow. */
  static long before(long timeMs, long ageMs) {
    return ageMs == Settings.UNLIMITED || timeMs < Long.MIN_VALUE + ageMs ? NEVER : timeMs - ageMs;
  }

  private static long latestEndMs(List<Span> blocks, LongPredicate isAllowed) {
    return blocks.stream().mapToLong(Span::endMs).filter(isAllowed).max().orElse(NEVER);
  }

  private boolean hasPresentAfter(long timeMs, long nowMs) {
    return latestEndMs(newestFirst, endMs -> !BlockAges.isAhead(endMs, nowMs)) > timeMs;
  }

  /** An idle shard never cuts its last samples off, so a Head that is left behind loses them. */
  private boolean sparesHeads(long timeMs) {
    return shards.stream()
        .noneMatch(
            shard -> shard.headMinMs() < timeMs && shard.headMaxMs() >= before(timeMs, rangeMs));
  }

  private long fitsFromMs(long limitBytes) {
    long leftBytes = limitBytes;
    for (Span block : newestFirst) {
      leftBytes -= block.sizeBytes();
      if (leftBytes < 0) {
        return block.endMs();
      }
    }
    return NEVER;
  }

  /**
   * An earlier time from which the samples should fit. Only the pieces' real sizes cause a step.
   */
  private long splitAtMs(long fitsFromMs, long limitBytes) {
    if (bytesFrom((double) fitsFromMs) >= KEPT_SHARE_MIN * limitBytes) {
      return NEVER;
    }
    // Shards split at different moments, and the later ones should choose the time of the first.
    long knownMs =
        latestEndMs(newestFirst, endMs -> bytesFrom((double) endMs) >= KEPT_SHARE_MIN * limitBytes);
    if (knownMs != NEVER && bytesFrom((double) knownMs) <= limitBytes) {
      return knownMs;
    }
    long tooEarly = Long.MIN_VALUE / rangeMs;
    long fits = Math.ceilDiv(fitsFromMs, rangeMs);
    while (tooEarly + 1 < fits) {
      long middle = tooEarly + (fits - tooEarly) / 2;
      if (bytesFrom((double) middle * rangeMs) > KEPT_SHARE_OF_SPLIT * limitBytes) {
        tooEarly = middle;
      } else {
        fits = middle;
      }
    }
    return fits * rangeMs;
  }

  /** What would stay if the large blocks were split at a time, and their samples spread evenly. */
  private double bytesFrom(double fromMs) {
    double bytes = 0;
    for (Span block : newestFirst) {
      double lengthMs = Math.max(1, (double) block.endMs() - (double) block.minMs());
      double share = Math.clamp((block.endMs() - fromMs) / lengthMs, 0, 1);
      bytes += block.sizeBytes() * (block.isLarge() ? share : Math.ceil(share));
    }
    return bytes;
  }

  /** The blocks of all shards that must be split before their oldest samples can go. */
  public List<Span> toSplit() {
    return newestFirst.stream()
        .filter(block -> block.isLarge() && block.minMs() < splitAtMs && splitAtMs < block.endMs())
        .toList();
  }

  /**
   * Where to split one of {@link #toSplit}, ascending. A stray sample can stretch a block over
   * years without data, which pieces of growing length cross at once; empty ones vanish.
   */
  public List<Long> boundariesMs(Span block) {
    List<Long> boundaries = new ArrayList<>();
    for (long ranges = Math.ceilDiv(BlockLimits.LONGEST_MS, rangeMs); ; ranges *= 4) {
      long boundary = Math.floorDiv(block.endMs(), rangeMs) - ranges;
      if (boundary <= Math.floorDiv(splitAtMs, rangeMs)) {
        boundaries.addFirst(splitAtMs);
        return boundaries;
      }
      boundaries.addFirst(boundary * rangeMs);
    }
  }

  /**
   * What the blocks leave of the retention size; negative if they exceed it. Empty unless all so
   * many shards have answered and know their size.
   */
  public OptionalLong freeBytes(int shardCount) {
    return shards.size() < shardCount
            || newestFirst.stream().anyMatch(block -> block.sizeBytes() == 0)
        ? OptionalLong.empty()
        : OptionalLong.of(freeBytes);
  }

  /** The newest block, if nothing is deleted because those from the future fill the limit. */
  public Optional<Span> heldBackBy() {
    return heldBackBy;
  }

  /** What a shard has to apply, in order: the steps that others have taken, and a new one. */
  public List<RetentionStep> stepsFor(Beginning shard) {
    List<RetentionStep> steps =
        new ArrayList<>(
            Beginning.stepsToFollow(shards.stream().map(ShardHistory::beginning).toList()));
    if (upToMs != NEVER) {
      long number = taken.isEmpty() ? 1 : taken.getLast().number() + 1;
      steps.add(new RetentionStep(new Step(number, upToMs), upToMs));
    }
    return steps.stream().filter(each -> !shard.has(each.step())).toList();
  }
}
