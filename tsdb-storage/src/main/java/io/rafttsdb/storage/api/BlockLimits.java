package io.rafttsdb.storage.api;

import java.util.ArrayList;
import java.util.List;

/**
 * How long and how large a block of a shard may be, and where to split one that exceeds that.
 * Retention drops whole blocks, so each must be a small part of what is kept. A block of at most
 * one block range is always permitted, since nothing is split more finely.
 *
 * @param longestMs a tenth of the retention time and at most 31 days, but at least one block range
 * @param largestBytes a tenth of the shard's share of the retention size, or {@link
 *     Settings#UNLIMITED}
 * @param retainedBytes up to this total size of its blocks, the shard makes retention drop nothing
 */
public record BlockLimits(
    long blockRangeMs, int rangeFactor, long longestMs, long largestBytes, long retainedBytes) {

  /** As in Prometheus: 31 days. */
  public static final long LONGEST_MS = 31L * 24 * 60 * 60 * 1000;

  /**
   * Whatever the retention size: a larger block takes hours to merge or copy, all of which a
   * restart discards, and its index could pass the format's 64 GiB.
   */
  public static final long BYTES_MAX = 32L << 30;

  /** Of all sources of a merge that only makes blocks longer. Its time grows with the series. */
  public static final long MERGED_SERIES_MAX = 10_000_000;

  private static final int RETENTION_DIVISOR = 10;

  public BlockLimits {
    if (blockRangeMs <= 0 || rangeFactor < 2 || longestMs < blockRangeMs || largestBytes < 0) {
      throw new IllegalArgumentException(
          "invalid block limits " + List.of(blockRangeMs, rangeFactor, longestMs, largestBytes));
    }
  }

  /** For a shard that may fill its share of the retention size. */
  public BlockLimits(long blockRangeMs, int rangeFactor, long longestMs, long largestBytes) {
    this(
        blockRangeMs,
        rangeFactor,
        longestMs,
        largestBytes,
        (long) ((double) largestBytes * RETENTION_DIVISOR));
  }

  public BlockLimits retaining(long bytes) {
    return new BlockLimits(blockRangeMs, rangeFactor, longestMs, largestBytes, bytes);
  }

  /** The limits in each of the given number of shards, which share the retention size evenly. */
  public static BlockLimits of(Settings settings, int shards) {
    long longestMs = Math.min(LONGEST_MS, settings.retentionMs() / RETENTION_DIVISOR);
    long bytes = settings.retentionBytes();
    return new BlockLimits(
        settings.blockRangeMs(),
        settings.rangeFactor(),
        Math.max(settings.blockRangeMs(), longestMs),
        bytes == Settings.UNLIMITED ? bytes : bytes / shards / RETENTION_DIVISOR);
  }

  /** Whether blocks of this total size are sure to fit the retention size. */
  public boolean retains(double totalBytes) {
    return largestBytes == Settings.UNLIMITED || totalBytes <= (double) retainedBytes;
  }

  /** The lengths that compaction aims at, ascending from the block range. */
  public List<Long> rangesMs() {
    List<Long> ranges = new ArrayList<>(List.of(blockRangeMs));
    while (ranges.getLast() <= longestMs / rangeFactor) {
      ranges.add(ranges.getLast() * rangeFactor);
    }
    return ranges;
  }

  /** Whether a block of [minMs, endMs) with this size of index and chunks is within the limits. */
  public boolean permits(long minMs, long endMs, long sizeBytes) {
    return !isLonger(minMs, endMs, longestMs)
        && (sizeBytes <= newBytesMax() || !isLonger(minMs, endMs, blockRangeMs));
  }

  /** The size limit of a block that is written now. */
  public long newBytesMax() {
    return Math.min(largestBytes, BYTES_MAX);
  }

  /** Whether a block is too large for retention to drop it whole, and long enough to be split. */
  public boolean isTooLarge(long minMs, long endMs, long sizeBytes) {
    return sizeBytes > largestBytes && isLonger(minMs, endMs, blockRangeMs);
  }

  /**
   * The range at whose multiples to split a block: the longest of {@link #rangesMs} that is shorter
   * than the block, and whose pieces are small enough if the samples are spread evenly. They may
   * not be, so check each piece with {@link #permits} and split it again if needed.
   */
  public long splitRangeMs(long minMs, long endMs, long sizeBytes) {
    double bytesPerMs = sizeBytes / ((double) endMs - (double) minMs);
    return rangesMs().reversed().stream()
        .filter(rangeMs -> isLonger(minMs, endMs, rangeMs) && bytesPerMs * rangeMs <= newBytesMax())
        .findFirst()
        .orElse(blockRangeMs);
  }

  /**
   * The end of the piece that begins at {@code fromMs}: the next multiple of the range, or the end
   * of the block. Pieces are found one by one so that the caller can skip gaps: a single stray
   * sample can stretch a block over millions of ranges.
   */
  public static long pieceEndMs(long fromMs, long endMs, long rangeMs) {
    long toBoundaryMs = rangeMs - Math.floorMod(fromMs, rangeMs);
    return isLonger(fromMs, endMs, toBoundaryMs) ? fromMs + toBoundaryMs : endMs;
  }

  /** Unsigned, since the length of a block may not fit in a long. */
  private static boolean isLonger(long minMs, long endMs, long lengthMs) {
    return Long.compareUnsigned(endMs - minMs, lengthMs) > 0;
  }
}
