package io.rafttsdb.storage.shard.compact;

import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * Chooses where the Head is cut: a pure function. It is cut at the end of the aligned range that
 * its oldest sample is in, so that an immutable head becomes one block of the ladder's first range,
 * and only once no sample before that end would still be accepted. Samples that come out of order
 * after that are cut separately.
 */
public final class CutPlanner {

  /** The most ranges in one cut of out-of-order samples, far below what fits in a log entry. */
  static final int RANGES_MAX = 10_000;

  private CutPlanner() {}

  /**
   * The oldest and the newest sample of the Head; the end, exclusive, of what was cut before, or
   * {@link Long#MIN_VALUE}; and how many cut parts wait for their blocks.
   */
  public record HeadSpan(long minMs, long maxMs, long cutUpToMs, int immutableHeads) {
    public HeadSpan {
      if (minMs > maxMs) {
        throw new IllegalArgumentException(
            "invalid Head time range from " + minMs + " to " + maxMs);
      }
      if (immutableHeads < 0) {
        throw new IllegalArgumentException(immutableHeads + " immutable heads");
      }
    }
  }

  /**
   * The end, exclusive, of what to cut next, a multiple of the block range. The Head keeps at least
   * {@code keptMs} before its newest sample. No cut while {@link Manifest#WAITING_MAX} parts wait.
   */
  public static OptionalLong upToMs(HeadSpan head, long blockRangeMs, long keptMs) {
    if (blockRangeMs <= 0 || keptMs < 0) {
      throw new IllegalArgumentException(
          "invalid block range of " + blockRangeMs + " ms, " + keptMs + " ms kept");
    }
    long oldestMs = Math.max(head.minMs, head.cutUpToMs);
    if (head.immutableHeads >= Manifest.WAITING_MAX || oldestMs > head.maxMs) {
      return OptionalLong.empty();
    }
    long rangeStartMs = oldestMs - Math.floorMod(oldestMs, blockRangeMs);
    long spanMs = head.maxMs - rangeStartMs;
    boolean isBeyondLong = spanMs < 0;
    return isBeyondLong || spanMs - blockRangeMs >= keptMs
        ? OptionalLong.of(rangeStartMs + blockRangeMs)
        : OptionalLong.empty();
  }

  /**
   * The ranges whose out-of-order samples are to be cut: those already cut from the Head, once
   * their window has passed.
   *
   * @param startsMs of the block ranges that have such samples, ascending
   * @param endMaxMs ranges that end after this time stay
   */
  public static List<ImmutableHeadRange> outOfOrder(
      Manifest manifest,
      List<Long> startsMs,
      long blockRangeMs,
      long endMaxMs,
      Supplier<Ulid> names) {
    List<ImmutableHeadRange> ranges = new ArrayList<>();
    for (long fromMs : startsMs) {
      long upToMs = fromMs + blockRangeMs;
      if (ranges.size() < RANGES_MAX && upToMs <= endMaxMs && mayBeCut(manifest, fromMs, upToMs)) {
        ranges.add(
            new ImmutableHeadRange(
                names.get(), ImmutableHeadRange.Kind.OUT_OF_ORDER, fromMs, upToMs));
      }
    }
    return ranges;
  }

  /** Whether no unbuilt block is out-of-order or overlaps the range. */
  private static boolean mayBeCut(Manifest manifest, long fromMs, long upToMs) {
    return manifest.parts().stream()
        .filter(part -> !part.isBuilt())
        .noneMatch(part ->
            part.origin() == ManifestPart.Origin.OUT_OF_ORDER || part.overlaps(fromMs, upToMs));
  }
}
