package io.rafttsdb.storage.shard.compact;

import io.rafttsdb.storage.manifest.Manifest;
import java.util.OptionalLong;

/**
 * Chooses where the Head is cut: a pure function. It is cut at the end of the aligned range that
 * its oldest sample is in, so that an immutable head becomes one block of the ladder's first range,
 * and only once no sample before that end would still be accepted.
 */
public final class CutPlanner {

  private CutPlanner() {}

  /**
   * The oldest and the newest sample of the Head; the end, exclusive, of what was cut before, or
   * {@link Long#MIN_VALUE}; and how many cut parts wait for their blocks.
   */
  public record HeadSpan(long minMs, long maxMs, long cutUpToMs, int immutableHeads) {
    public HeadSpan {
      if (minMs > maxMs) {
        throw new IllegalArgumentException("Head from " + minMs + " to " + maxMs);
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
          "block range of " + blockRangeMs + " ms, " + keptMs + " ms kept");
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
}
