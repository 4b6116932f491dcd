package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.RetentionFilter;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.manifest.Expiry;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.Manifest.BlockDelete;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.Blocks;
import io.rafttsdb.storage.shard.part.PartDeletes;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Searches the indexes of this node's blocks for what a retention filter would delete. */
public record ExpiryScan(Blocks blocks, Manifest manifest, RetentionFilter filter) {

  private static final Logger LOG = LoggerFactory.getLogger(ExpiryScan.class);

  /** Limit on the blocks that one step names, far below what fits in a log entry. */
  static final int UNAFFECTED_MAX = 10_000;

  /** The step from the filter's mark to a later time. */
  public Expiry upTo(long upToMs) {
    long fromMs = manifest.markMs(filter.matchers());
    List<Ulid> unaffected =
        manifest.parts().stream()
            .filter(part -> part.isBuilt() && part.overlaps(fromMs, upToMs))
            .filter(part ->
                !isAffected(part, Math.max(fromMs, part.minMs()), Math.min(upToMs, part.endMs())))
            .limit(UNAFFECTED_MAX)
            .map(ManifestPart::ulid)
            .toList();
    return new Expiry(filter, fromMs, upToMs, unaffected);
  }

  /** True in case of doubt, which costs only a rewrite. */
  private boolean isAffected(ManifestPart part, long fromMs, long upToMs) {
    Optional<Lease> acquired = blocks.acquire(part.ulid());
    if (acquired.isEmpty()) {
      return true;
    }
    Piece kept = new PartDeletes(manifest.deletesOf(part)).kept();
    try (Lease lease = acquired.get()) {
      // After a mark has moved back, only the gaps between the filter's earlier deletes count.
      long gapMs = fromMs;
      for (BlockDelete earlier : earlierDeletes(part)) {
        if (hasMatch(lease.block(), kept, gapMs, Math.min(earlier.minMs(), upToMs))) {
          return true;
        }
        gapMs = Math.max(gapMs, earlier.maxMs() + 1);
      }
      return hasMatch(lease.block(), kept, gapMs, upToMs);
    } catch (IOException e) {
      LOG.warn("failed to search block {} for {}", part.ulid(), filter.selector(), e);
      return true;
    }
  }

  private List<BlockDelete> earlierDeletes(ManifestPart part) {
    return manifest.deletesOf(part).stream()
        .filter(each -> each.isByFilter() && each.matchers().equals(filter.matchers()))
        .sorted(Comparator.comparingLong(BlockDelete::minMs))
        .toList();
  }

  private boolean hasMatch(Block block, Piece kept, long fromMs, long upToMs) throws IOException {
    return fromMs < upToMs
        && block.hasChunks(filter.matchers(), kept, Intervals.NONE.with(fromMs, upToMs - 1));
  }
}
