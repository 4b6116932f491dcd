package io.rafttsdb.storage;

import io.rafttsdb.storage.api.Settings;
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
 * @param precedence their names, the winner on equal timestamps first; empty in backups of release
 *     0.1.0 and before
 */
public record ShardBackup(
    long term,
    long index,
    @Nullable Settings settings,
    long upToMs,
    long newestMs,
    List<BackupBlock> blocks,
    List<Ulid> precedence) {

  public ShardBackup {
    blocks = List.copyOf(blocks);
    precedence = List.copyOf(precedence);
    if (newestMs > upToMs || (newestMs == upToMs && upToMs != Long.MIN_VALUE)) {
      throw new IllegalArgumentException(
          "newest sample at " + newestMs + ", expected one before " + upToMs);
    }
  }
}
