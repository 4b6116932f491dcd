package io.rafttsdb.storage.head;

import io.rafttsdb.storage.api.HeadStats;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.LateStats;
import io.rafttsdb.storage.api.SampleChanges;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.compat.ApplyRules;
import io.rafttsdb.storage.head.ExemplarBuffer.ExemplarSlice;
import io.rafttsdb.storage.head.HeadSeriesView.OutOfOrderSamples;
import io.rafttsdb.storage.manifest.Manifest;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The Head after a log entry, as published by the apply thread.
 *
 * @param index that entry, or {@link Head#NOTHING_PUBLISHED}
 * @param changes the oldest timestamps that recent entries changed
 * @param settings null before the first Configure
 * @param digest of the {@link DecisionDigest}
 * @param nextRef series from this ref on were created later
 * @param ringPosition {@link Isolation} notes from this position on were written later
 * @param cutUpToMs chunks before this time are in immutable heads or blocks
 * @param restoredMaxMs no start zero is made up to this time
 * @param floorMs chunks before this time are in no part in memory
 * @param forgottenCount parts forgotten, and deletes that dropped series, so far; if a later state
 *     has more, data read from this state may be incomplete
 * @param waiting immutable heads without a block in the manifest, in cut order
 * @param parts in-order immutable heads in this node's memory, oldest first
 * @param outOfOrderParts out-of-order immutable heads, in cut order
 * @param outOfOrderRanges starts of the block ranges in which the Head has out-of-order samples
 * @param deletes tombstones of in-order samples
 * @param senders indexed by the ids that {@link Ownership} uses
 */
record HeadState(
    long index,
    SampleChanges changes,
    @Nullable Settings settings,
    ApplyRules rules,
    long digest,
    long nextRef,
    long ringPosition,
    HeadStats stats,
    LateStats late,
    long cutUpToMs,
    long restoredMaxMs,
    long floorMs,
    long forgottenCount,
    Manifest manifest,
    List<ImmutableHeadRange> waiting,
    List<ImmutableInOrderHead> parts,
    List<ImmutableOutOfOrderHead> outOfOrderParts,
    List<Long> outOfOrderRanges,
    HeadDeletes deletes,
    ExemplarSlice exemplars,
    MetadataTable metadata,
    List<HaSenders.Owner> senders,
    PastDeliveries pastDeliveries,
    PastTurns pastTurns,
    KeyValueTable keyValues,
    Phase phase) {

  int clusterVersion() {
    return rules.version();
  }

  /** The block range; meaningful once the state has samples. */
  long rangeMs() {
    return settings == null ? Settings.BLOCK_RANGE_DEFAULT_MS : settings.blockRangeMs();
  }

  /** Returns a series' out-of-order data that overlaps [minMs, maxMs]: immutable heads first. */
  List<OutOfOrderSamples> outOfOrderOf(
      long ref, @Nullable OutOfOrder mutable, long minMs, long maxMs) {
    if (mutable == null && outOfOrderParts.isEmpty()) {
      return List.of();
    }
    List<OutOfOrderSamples> found = new ArrayList<>();
    for (ImmutableOutOfOrderHead part : outOfOrderParts) {
      OutOfOrder immutable = part.samplesOf(ref);
      if (immutable != null) {
        OutOfOrder samples = immutable.without(part.later().of(ref));
        if (samples.reaches(minMs, maxMs)) {
          found.add(new OutOfOrderSamples(part.range().ulid(), samples));
        }
      }
    }
    if (mutable != null && mutable.reaches(minMs, maxMs)) {
      found.add(new OutOfOrderSamples(null, mutable));
    }
    return List.copyOf(found);
  }

  /** A series' in-order samples that are deleted, or replaced by its out-of-order ones. */
  Intervals hidden(long ref, OutOfOrder others) {
    Intervals replaced = others.replaced(cutUpToMs, Long.MAX_VALUE);
    return replaced.isEmpty() ? deletes.of(ref) : deletes.of(ref).with(replaced);
  }

  List<ImmutableHead> immutableHeads() {
    return Stream.<ImmutableHead>concat(parts.stream(), outOfOrderParts.stream()).toList();
  }

  /** Whether all samples in memory are certainly after this time, so that only blocks matter. */
  boolean beginsAfter(long timeMs) {
    long oldestMs = stats.minMs() == Long.MAX_VALUE ? cutUpToMs : stats.minMs();
    return timeMs < oldestMs
        && (outOfOrderRanges.isEmpty() || timeMs < outOfOrderRanges.getFirst())
        && immutableHeads().stream().allMatch(part -> timeMs < part.range().fromMs());
  }

  /** Whether a chunk that begins at this time belongs to the Head or to one of the parts. */
  boolean holds(long chunkMinMs) {
    if (chunkMinMs >= cutUpToMs) {
      return true;
    }
    for (ImmutableInOrderHead part : parts) {
      if (part.range().holds(chunkMinMs)) {
        return true;
      }
    }
    return false;
  }
}
