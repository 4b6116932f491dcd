package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.ShardDirectory;
import io.rafttsdb.storage.shard.ShardSnapshot;
import io.rafttsdb.storage.shard.compact.PacedDisk.Pace;
import io.rafttsdb.storage.snapshot.BackupDirectory.ShardBackup;
import io.rafttsdb.storage.snapshot.BackupDirectory.ShardBackup.BackupBlock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backup is written later: when the other shards are, and at a bounded rate. */
class ShardSnapshotTest {

  @TempDir private Path root;

  @Test
  void aBlockThatIsRemovedMeanwhileIsInTheBackup() throws Exception {
    Path backup = Files.createDirectory(root.resolve("backup"));
    try (BlockShard shard = BlockShard.open(root.resolve("shard"))) {
      Ulid first = shard.block(0);
      Ulid second = shard.block(1);
      try (ShardSnapshot snapshot = shard.held()) {
        shard.drop(first);
        shard.store.remove(first);
        ShardBackup written =
            snapshot.writeBackup(
                ShardDirectory.DISK, backup, Optional.empty(), Pace.UNBOUNDED, _ -> {});
        assertThat(written.blocks()).extracting(BackupBlock::ulid).containsExactly(first, second);
      }
      try (Block block = Block.open(backup.resolve(first.toString()))) {
        assertThat(block.meta().stats().samples()).isEqualTo(10);
      }
      assertThat(root.resolve("shard").resolve("blocks").resolve(first.toString())).doesNotExist();
    }
  }

  /** Its block is built here while the backup is written; the samples are let go from memory. */
  @Test
  void anImmutableHeadThatIsForgottenMeanwhileIsInTheBackup() throws Exception {
    Path backup = Files.createDirectory(root.resolve("backup"));
    try (BlockShard shard = BlockShard.open(root.resolve("shard"))) {
      Ulid part = shard.cutOff(0);
      shard.built(part, shard.build(part));
      try (ShardSnapshot snapshot = shard.held()) {
        shard.forget(part);
        shard.tick(); // sweeps what nobody needs
        assertThat(shard.tsdb().immutableHeads()).isEmpty();
        ShardBackup written =
            snapshot.writeBackup(
                ShardDirectory.DISK, backup, Optional.empty(), Pace.UNBOUNDED, _ -> {});
        assertThat(written.blocks()).extracting(BackupBlock::ulid).containsExactly(part);
      }
      try (Block block = Block.open(backup.resolve(part.toString()))) {
        assertThat(block.meta().stats().samples()).isEqualTo(10);
      }
    }
  }
}
