package io.rafttsdb.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.RateLimiter;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.ShardBackup;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.Compactor;
import io.rafttsdb.storage.shard.compact.PacedDisk.Pace;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A backup is written later: when the other shards are, and at a bounded rate. */
class ShardSnapshotTest {

  @TempDir private Path root;
  private final RateLimiter rate = new RateLimiter(Long.MAX_VALUE, System::nanoTime);

  @Test
  void aBlockThatIsRemovedMeanwhileIsInTheBackup() throws Exception {
    Path backup = Files.createDirectory(root.resolve("backup"));
    try (BlockShard shard = BlockShard.open(root.resolve("shard"))) {
      Ulid first = shard.block(0);
      Ulid second = shard.block(1);
      try (ShardSnapshot snapshot = shard.tsdb().snapshotForBackup()) {
        shard.drop(first);
        shard.store.remove(first);
        ShardBackup written = snapshot.writeBackup(1, backup, Optional.empty(), rate, rate);
        assertThat(written.blocks()).extracting(BackupBlock::ulid).containsExactly(first, second);
      }
      try (Block block = Block.open(backup.resolve(first.toString()))) {
        assertThat(block.meta().stats().samples()).isEqualTo(10);
      }
      assertThat(root.resolve("shard").resolve("blocks").resolve(first.toString())).doesNotExist();
    }
  }

  /** The ranges are a block, another, an immutable head, and the Head. */
  @ParameterizedTest
  @CsvSource({"0, 35", "10, 25", "15, 20", "26, 5", "35, 1", "36, 0"})
  void samplesBeforeTheBeginningAreLeftOut(int tenths, int kept) throws Exception {
    Path backup = Files.createDirectory(root.resolve("backup"));
    long fromMs = BlockShard.BASE_MS + tenths * BlockShard.RANGE_MS / 10;
    try (BlockShard shard = BlockShard.open(root.resolve("shard"))) {
      var _ = shard.block(0);
      var _ = shard.block(1);
      var _ = shard.cutOff(2);
      try (ShardSnapshot snapshot = shard.tsdb().snapshotForBackup()) {
        Optional<Ulid> head = Optional.of(BlockShard.ulid(9));
        long samples = 0;
        ShardBackup written = snapshot.writeBackup(1, backup, head, rate, rate);
        for (Ulid early : written.blocksBefore(fromMs)) {
          ShardFiles.backups(root).deleteBefore(backup, early, fromMs);
        }
        assertThat(backup.toFile().list()).hasSameSizeAs(written.from(fromMs).blocks());
        for (BackupBlock each : written.from(fromMs).blocks()) {
          assertThat(each.damageIn(backup)).isEmpty();
          samples += visibleSamples(backup, each);
        }
        assertThat(samples).isEqualTo(kept);
      }
    }
  }

  /** A rewrite carries out the tombstones. */
  private long visibleSamples(Path backup, BackupBlock described) throws Exception {
    try (Block block = Block.open(backup.resolve(described.ulid().toString()))) {
      return new Compactor(new LocalDisk(), root, Pace.UNBOUNDED)
          .build(described.ulid(), block, described.minMs(), described.endMs(), List.of())
          .map(meta -> meta.stats().samples())
          .orElse(0L);
    }
  }

  /** Its block is built here while the backup is written; the samples are let go from memory. */
  @Test
  void anImmutableHeadThatIsForgottenMeanwhileIsInTheBackup() throws Exception {
    Path backup = Files.createDirectory(root.resolve("backup"));
    try (BlockShard shard = BlockShard.open(root.resolve("shard"))) {
      Ulid part = shard.cutOff(0);
      shard.built(part, shard.build(part));
      try (ShardSnapshot snapshot = shard.tsdb().snapshotForBackup()) {
        shard.forget(part);
        shard.tick(); // sweeps what nobody needs
        assertThat(shard.tsdb().hasImmutableHead()).isFalse();
        ShardBackup written = snapshot.writeBackup(1, backup, Optional.empty(), rate, rate);
        assertThat(written.blocks()).extracting(BackupBlock::ulid).containsExactly(part);
      }
      try (Block block = Block.open(backup.resolve(part.toString()))) {
        assertThat(block.meta().stats().samples()).isEqualTo(10);
      }
    }
  }
}
