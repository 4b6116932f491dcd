package io.rafttsdb.storage.backup;

import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.head.HeadSnapshot;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
 * @param turns which copy of a sender wrote which counter, encoded; empty if there are none. In a
 *     backup, the first shard has those of all
 */
public record ShardBackup(
    long term,
    long index,
    @Nullable Settings settings,
    long upToMs,
    long newestMs,
    List<BackupBlock> blocks,
    List<Ulid> precedence,
    String turns) {

  public ShardBackup {
    blocks = List.copyOf(blocks);
    precedence = List.copyOf(precedence);
    if (newestMs > upToMs || (newestMs == upToMs && upToMs != Long.MIN_VALUE)) {
      throw new IllegalArgumentException(
          "newest sample at " + newestMs + ", expected one before " + upToMs);
    }
  }

  /** A backup in which no counter has had more than one writer. */
  public ShardBackup(
      long term,
      long index,
      @Nullable Settings settings,
      long upToMs,
      long newestMs,
      List<BackupBlock> blocks,
      List<Ulid> precedence) {
    this(term, index, settings, upToMs, newestMs, blocks, precedence, "");
  }

  public ShardBackup withoutTurns() {
    return withTurns("");
  }

  private ShardBackup withTurns(String others) {
    return new ShardBackup(term, index, settings, upToMs, newestMs, blocks, precedence, others);
  }

  /**
   * Moves the turns of all into the first, so that their size does not grow with the number of
   * shards. A restore loses nothing by that, since each of its shards merges them in the same way.
   */
  public static List<ShardBackup> withTurnsInFirst(List<ShardBackup> shards) throws IOException {
    List<ShardBackup> moved = new ArrayList<>();
    String all = "";
    for (ShardBackup shard : shards) {
      all = HeadSnapshot.mergedTurns(all, shard.turns);
      moved.add(shard.withoutTurns());
    }
    if (!moved.isEmpty()) {
      moved.set(0, moved.getFirst().withTurns(all));
    }
    return moved;
  }

  /** The shard's block range, or the default one if it has no settings yet. */
  public long blockRangeMs() {
    return settings == null ? Settings.BLOCK_RANGE_DEFAULT_MS : settings.blockRangeMs();
  }

  /** The names of the blocks that begin before a time. */
  public List<Ulid> blocksBefore(long timeMs) {
    return blocks.stream().filter(block -> block.minMs() < timeMs).map(BackupBlock::ulid).toList();
  }

  /** Without the blocks that end by this time. */
  public ShardBackup from(long timeMs) {
    return withBlocks(
        blocks.stream()
            .filter(block -> block.endMs() > timeMs)
            .collect(Collectors.toMap(BackupBlock::ulid, block -> block)));
  }

  /** Replaces each block by the one of its name, and drops those that have none. */
  public ShardBackup withBlocks(Map<Ulid, BackupBlock> replacements) {
    return new ShardBackup(
        term,
        index,
        settings,
        upToMs,
        newestMs,
        blocks.stream()
            .flatMap(block -> Stream.ofNullable(replacements.get(block.ulid())))
            .toList(),
        precedence.stream().filter(replacements::containsKey).toList(),
        turns);
  }
}
