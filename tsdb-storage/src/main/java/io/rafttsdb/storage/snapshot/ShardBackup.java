package io.rafttsdb.storage.snapshot;

import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.model.Settings;
import io.rafttsdb.storage.model.Ulid;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a backup has of one shard: its state after one entry.
 *
 * @param settings null if the shard has none yet
 * @param upToMs exclusive upper bound of the blocks' samples; {@link Long#MIN_VALUE} without any
 * @param newestMs time of the newest sample, before {@code upToMs}; {@link Long#MIN_VALUE} without
 *     any
 * @param blocks oldest first
 */
public record ShardBackup(
    long term,
    long index,
    @Nullable Settings settings,
    long upToMs,
    long newestMs,
    List<BackupBlock> blocks) {

  public ShardBackup {
    blocks = List.copyOf(blocks);
    if (newestMs > upToMs || (newestMs == upToMs && upToMs != Long.MIN_VALUE)) {
      throw new IllegalArgumentException(
          "newest sample at " + newestMs + ", expected one before " + upToMs);
    }
  }

  /** A block of a backup, or one that is to be imported, with samples in [minMs, endMs). */
  public record BackupBlock(Ulid ulid, long minMs, long endMs, BlockFacts facts) {}
}
