package io.rafttsdb.storage.shard.compact;

import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.manifest.ManifestPart.Origin;
import io.rafttsdb.storage.model.Ulid;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides which blocks of a run of overlaps are worth merging now: a pure function. Many imports
 * may go to one time range, one for each tenant, and merging each at once would rewrite all earlier
 * ones. So the whole run is merged only
 *
 * <ul>
 *   <li>if it is tiny, or has a block from the Head, of which a range gets few;
 *   <li>if that about doubles its largest block. All such merges together write about twice the
 *       final size, however slowly the imports come;
 *   <li>or if it has not changed for a while. The more a merge would rewrite for each new byte, the
 *       longer that is.
 * </ul>
 *
 * Meanwhile, small blocks that follow each other in precedence are merged among themselves, so that
 * a query has to read only a few.
 *
 * @param cuts the blocks that were cut from the Head and not merged since
 * @param nowMs compared with the times in the blocks' names. A wrong clock only moves a merge
 */
public record OverlapPacing(Set<Ulid> cuts, long nowMs) {

  /** Rewriting this much costs less than an import's own overhead. */
  private static final long TINY_BYTES = 256 << 10;

  /** Blocks of the same size and kind differ by less than this fraction. */
  private static final int SLACK_DIVISOR = 8;

  /** A merge of part of a run gives a block that is this many times its largest source. */
  private static final int GROWTH_MIN = 8;

  /** So many blocks need only double their largest: those of mixed sizes would pile up. */
  private static final int CROWD_BLOCKS = 32;

  /** The wait for each time that the largest block is as large as the others together. */
  private static final Duration WAIT_UNIT = Duration.ofMinutes(10);

  private static final Duration WAIT_MAX = Duration.ofDays(1);

  static OverlapPacing of(Manifest manifest, long nowMs) {
    return new OverlapPacing(
        manifest.parts().stream()
            .filter(part -> part.origin() == Origin.HEAD || part.origin() == Origin.OUT_OF_ORDER)
            .map(ManifestPart::ulid)
            .collect(Collectors.toSet()),
        nowMs);
  }

  /** Given a run in manifest order, returns all of it, a part without gaps, or nothing. */
  List<BlockEntry> due(List<BlockEntry> run) {
    return isWholeDue(run) ? run : smallOnes(run);
  }

  private boolean isWholeDue(List<BlockEntry> run) {
    long largestBytes = run.stream().mapToLong(BlockEntry::sizeBytes).max().orElseThrow();
    long otherBytes = run.stream().mapToLong(BlockEntry::sizeBytes).sum() - largestBytes;
    if (largestBytes + otherBytes <= TINY_BYTES
        || run.stream().anyMatch(block -> cuts.contains(block.ulid()))
        || largestBytes <= otherBytes + otherBytes / SLACK_DIVISOR) {
      return true;
    }
    double waitMs =
        Math.min(
            (double) WAIT_MAX.toMillis(),
            WAIT_UNIT.toMillis() * (double) largestBytes / otherBytes);
    // A name from the far future must not hold the merge back until then.
    return run.stream().allMatch(block -> Math.abs(nowMs - block.ulid().timeMs()) >= waitMs);
  }

  private static List<BlockEntry> smallOnes(List<BlockEntry> run) {
    for (int from = 0; from < run.size(); from++) {
      long largestBytes = 1;
      long totalBytes = 0;
      int end = from;
      for (int i = from; i < run.size(); i++) {
        largestBytes = Math.max(largestBytes, run.get(i).sizeBytes());
        totalBytes += run.get(i).sizeBytes();
        int growth = i - from + 1 >= CROWD_BLOCKS ? 2 : GROWTH_MIN;
        end = totalBytes >= growth * largestBytes ? i + 1 : end;
      }
      if (end > from) {
        return run.subList(from, end);
      }
    }
    return List.of();
  }
}
