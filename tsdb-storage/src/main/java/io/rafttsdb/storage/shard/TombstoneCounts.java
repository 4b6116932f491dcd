package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.Manifest.BlockDelete;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.Blocks;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the deleted intervals of each block for the compaction planner. Counting reads every
 * matching series, so each delete is counted only once. Not thread-safe.
 */
public final class TombstoneCounts {

  private static final Logger LOG = LoggerFactory.getLogger(TombstoneCounts.class);

  private final Blocks blocks;
  private final Map<Ulid, Counted> counts = new HashMap<>();

  private record Counted(long lastDelete, long intervals) {}

  public TombstoneCounts(Blocks blocks) {
    this.blocks = blocks;
  }

  /** Deleted intervals of a block's series; 0 while it is not here. */
  public long of(Manifest manifest, Ulid ulid) {
    ManifestPart part = manifest.part(ulid).orElse(null);
    // Counting those of retention filters would rewrite a block at every step of a mark.
    // In an inherited block the series of siblings count, as they do in its number of series.
    List<BlockDelete> deletes =
        part == null
            ? List.of()
            : manifest.deletesOf(part).stream()
                .filter(each -> each.cause() == BlockDelete.Cause.USER)
                .toList();
    if (deletes.isEmpty()) {
      counts.remove(ulid);
      return 0;
    }
    Counted counted = counts.getOrDefault(ulid, new Counted(0, 0));
    if (counted.lastDelete == deletes.getLast().number()) {
      return counted.intervals;
    }
    Optional<Lease> acquired = blocks.acquire(ulid);
    if (acquired.isEmpty()) {
      return 0;
    }
    try (Lease lease = acquired.get()) {
      long intervals = counted.intervals;
      for (BlockDelete delete : deletes) {
        if (delete.number() > counted.lastDelete) {
          Intervals range = Intervals.NONE.with(delete.minMs(), delete.maxMs());
          intervals += lease.block().countSeries(delete.matchers(), range);
        }
      }
      counts
          .keySet()
          .retainAll(manifest.parts().stream().map(ManifestPart::ulid).collect(Collectors.toSet()));
      counts.put(ulid, new Counted(deletes.getLast().number(), intervals));
      return intervals;
    } catch (IOException e) {
      LOG.warn(
          "failed to count the tombstones of block {}; its deleted samples may stay on"
              + " disk longer",
          ulid,
          e);
      return 0;
    }
  }
}
