package io.rafttsdb.storage.shard.compact;

import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.BlockLimits;
import io.rafttsdb.storage.model.ClusterVersions;
import io.rafttsdb.storage.shard.compact.CompactionPlanner.CompactionPlan;
import io.rafttsdb.storage.shard.compact.RetentionPlanner.RetentionPlan;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Splits a large block that retention by size is about to drop, so that its newer samples stay.
 * Every piece repeats the labels of its series, so the block is split in two only: what is expected
 * to fit, and the rest. If the estimate was wrong, one of the two is split again.
 */
public record RetentionSplit(Manifest manifest, BlockLimits limits)
    implements RetentionPlanner.Splitter {

  /** The split that retention waits for, unless it is ordered already. It precedes any merge. */
  public Optional<CompactionPlan> due(RetentionPlanner.Limits retention, int clusterVersion) {
    // Drops come first, so pieces do not pile up while the clock holds the drops back.
    if (clusterVersion < ClusterVersions.RECOVERY
        || !(RetentionPlanner.plan(BlockEntry.built(manifest), retention, this, Long.MAX_VALUE)
            instanceof RetentionPlan.WaitsForSplit waits)
        || !waits.blocks().isEmpty()
        || manifest.isBeingSplit(waits.large())) {
      return Optional.empty();
    }
    ManifestPart large = manifest.part(waits.large()).orElseThrow();
    return Optional.of(
        new CompactionPlan(
            CompactionPlan.Reason.SPLIT,
            List.of(large.ulid()),
            large.minMs(),
            large.endMs(),
            List.of(waits.atMs())));
  }

  @Override
  public OptionalLong splitAtMs(BlockEntry block, long fittingBytes) {
    ManifestPart part = manifest.part(block.ulid()).orElseThrow();
    boolean isPiece = part.origin() == ManifestPart.Origin.SPLIT;
    // Dropping a piece of which so little fits costs no more than dropping any permitted block.
    if (!part.isSplittable()
        || !limits.isTooLarge(block.minMs(), block.endMs(), block.sizeBytes())
        || (isPiece && fittingBytes <= limits.largestBytes())) {
      return OptionalLong.empty();
    }
    // Leave some room, or the block would be written again for every new one.
    long keptBytes = Math.max(fittingBytes - limits.largestBytes() / 2, fittingBytes / 2);
    double lengthMs = (double) block.endMs() - (double) block.minMs();
    // A stray sample can stretch a block over years without data; halving crosses them quickly.
    double keptShare =
        isPiece && lengthMs > BlockLimits.LONGEST_MS ? 0.5 : (double) keptBytes / block.sizeBytes();
    long rangeMs = limits.blockRangeMs();
    long boundary = (long) Math.ceil((block.endMs() - keptShare * lengthMs) / rangeMs);
    long first = Math.floorDiv(block.minMs(), rangeMs) + 1;
    long last = Math.floorDiv(block.endMs() - 1, rangeMs);
    return OptionalLong.of(Math.clamp(boundary, first, last) * rangeMs);
  }
}
