package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.raft.apply.SnapshotRequests;
import io.rafttsdb.storage.BlockImport;
import io.rafttsdb.storage.BlockImport.Staged;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.ShardBackup;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.LiveFiles;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Blocks of another shard come into three replicas, and a state of these goes out. */
@Slow
class ImportClusterTest {
  private static final int BLOCKS = 3;
  private static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;
  private static final long BASE_MS = TestCluster.START_MS / RANGE_MS * RANGE_MS;
  private static final long END_MS = BASE_MS + BLOCKS * RANGE_MS;

  @TempDir private Path root;
  private Path foreign;
  private TestCluster cluster;

  @BeforeEach
  void start() throws Exception {
    foreign = Files.createDirectory(root.resolve("foreign"));
    for (int i = 0; i < BLOCKS; i++) {
      writeForeignBlock(i);
    }
    cluster = new TestCluster(root.resolve("cluster"), 3);
    cluster.startAll().awaitReady();
  }

  @AfterEach
  void close() throws IOException {
    cluster.close();
    assertThat(cluster.failures).isEmpty();
  }

  private static Ulid ulid(int number) {
    return new Ulid(7, number);
  }

  /** Ten samples, from the first to the last moment of a block range. */
  private void writeForeignBlock(int number) throws Exception {
    SampleBatch.Builder batch = new SampleBatch.Builder().series(Labels.of("__name__", "a"));
    for (int i = 0; i < 10; i++) {
      batch.sample(BASE_MS + number * RANGE_MS + i * (RANGE_MS - 1) / 9, i);
    }
    try (Shard shard = new Shard()) {
      shard.configure(TestCluster.SETTINGS);
      var _ = shard.append(batch.build());
      shard.publish(0);
      try (ShardSnapshot snapshot = shard.snapshot()) {
        assertThat(snapshot.writeBlocks(foreign, ulid(number))).containsExactly(ulid(number));
      }
    }
  }

  private Path foreignBlock(int number) {
    return foreign.resolve(ulid(number).toString());
  }

  private static CommandResult result(CompletableFuture<CommandResult> future)
      throws InterruptedException, ExecutionException, TimeoutException {
    return future.get(TestCluster.PATIENCE.toSeconds(), TimeUnit.SECONDS);
  }

  private void restore() throws Exception {
    assertThat(result(cluster.leader().proposals().restore(END_MS, END_MS - 1, "")))
        .isEqualTo(new CommandResult.Done());
    await()
        .atMost(TestCluster.PATIENCE)
        .until(() ->
            cluster.running().stream().allMatch(r -> r.storage().cutUpToMs() > Long.MIN_VALUE));
  }

  private BackupBlock rewritten(ShardReplica replica, int number) throws Exception {
    List<BackupBlock> pieces = rewrite(replica, foreignBlock(number)).pieces();
    assertThat(pieces).hasSize(1);
    return pieces.getFirst();
  }

  private static Staged rewrite(ShardReplica replica, Path block) throws Exception {
    try (BlockImport begun = begin(replica, block)) {
      return begun.stage(0, replica::newUlid);
    }
  }

  private static BlockImport begin(ShardReplica replica, Path block) throws IOException {
    return ShardFiles.beginImport(block, BlockLabels.NONE, List.of(replica.files()));
  }

  private static long samples(ShardReplica replica) {
    Matcher all = new Matcher(Matcher.Type.EQUAL, "__name__", "a");
    Selection selection = new Selection(List.of(all), Long.MIN_VALUE, Long.MAX_VALUE);
    long count = 0;
    try (SelectedSeries selected = replica.loaded().storage.select(List.of(selection), 10)) {
      for (SeriesView series : selected.series().getFirst()) {
        for (SampleCursor cursor = series.samples(); cursor.next(); ) {
          count++;
        }
      }
    }
    return count;
  }

  @Test
  void aBlockStagedOnAMajorityIsCommittedAndTheThirdNodeFetchesIt() throws Exception {
    int asked = (cluster.leaderIndex() + 1) % 3;
    int other = (asked + 1) % 3;
    ShardReplica here = cluster.replica(asked);
    BackupBlock block = rewritten(here, 0);
    cluster
        .replica(other)
        .files()
        .stageBlock(block.ulid(), block.facts(), cluster.replica(other).on(here.self()));
    cluster
        .replica(other)
        .files()
        .stageBlock(block.ulid(), block.facts(), cluster.replica(other).on(here.self())); // again
    assertThat(cluster.replica(other).hasBlock(block.ulid())).isTrue();
    assertThat(samples(here)).isZero();
    assertThat(result(cluster.leader().proposals().importBlock(block)))
        .isEqualTo(new CommandResult.Done());
    await()
        .atMost(TestCluster.PATIENCE)
        .untilAsserted(() ->
            assertThat(cluster.running())
                .allSatisfy(each -> {
                  assertThat(each.hasBlock(block.ulid())).isTrue();
                  assertThat(samples(each)).isEqualTo(10);
                }));
    assertThat(result(cluster.leader().proposals().importBlock(block)))
        .isEqualTo(new CommandResult.Done());
    assertThat(rewrite(here, foreignBlock(0)).pieces()).isEmpty();
    BlockFacts wrong = new BlockFacts(block.facts().checksum(), 1, 1, 1, 1);
    assertThat(
            result(
                cluster
                    .leader()
                    .proposals()
                    .importBlock(
                        new BackupBlock(block.ulid(), block.minMs(), block.endMs(), wrong))))
        .isInstanceOf(CommandResult.Refused.class);
    assertThatThrownBy(() -> here.files().stageBlock(block.ulid(), wrong, here.on(here.self())))
        .isInstanceOf(IOException.class);
    cluster.assertEqualStates();
  }

  @Test
  void onlyAbandonedBlocksAreDeleted() throws Exception {
    restore();
    ShardReplica here = cluster.leader();
    BackupBlock kept = rewritten(here, 0);
    BackupBlock givenUp;
    try (BlockImport begun = begin(here, foreignBlock(1))) {
      givenUp = begun.stage(0, here::newUlid).pieces().getFirst();
      assertThat(here.hasBlock(givenUp.ulid())).isTrue();
      begun.release();
    }
    await().atMost(TestCluster.PATIENCE).until(() -> !here.hasBlock(givenUp.ulid()));
    assertThat(here.hasBlock(kept.ulid())).isTrue();
    assertThat(rewritten(here, 1).ulid()).isNotEqualTo(givenUp.ulid());
  }

  @Test
  void aNodeThatLostWhatItHadStagedGetsItAgain() throws Exception {
    restore();
    int lost = (cluster.leaderIndex() + 1) % 3;
    int other = 3 - lost - cluster.leaderIndex();
    BackupBlock block = rewritten(cluster.replica(lost), 2);
    cluster
        .leader()
        .files()
        .stageBlock(block.ulid(), block.facts(), cluster.leader().on(cluster.members.get(lost)));
    cluster
        .replica(other)
        .files()
        .stageBlock(
            block.ulid(), block.facts(), cluster.replica(other).on(cluster.members.get(lost)));
    cluster.stop(lost);
    cluster.start(lost);
    await()
        .atMost(TestCluster.PATIENCE)
        .until(() -> !cluster.replica(lost).hasBlock(block.ulid())); // nobody's
    assertThat(result(cluster.leader().proposals().importBlock(block)))
        .isEqualTo(new CommandResult.Done());
    await()
        .atMost(TestCluster.PATIENCE)
        .until(() ->
            cluster.replica(lost).hasBlock(block.ulid()) && samples(cluster.replica(lost)) == 10);
  }

  @Test
  void aDamagedForeignBlockIsRefusedAndLeavesNothing() throws Exception {
    restore();
    Path chunks = foreignBlock(0).resolve("chunks").resolve("000001");
    byte[] bytes = Files.readAllBytes(chunks);
    bytes[bytes.length / 2] ^= 1;
    Files.write(chunks, bytes);
    ShardReplica here = cluster.leader();
    assertThatThrownBy(() -> rewrite(here, foreignBlock(0))).isInstanceOf(IOException.class);
    assertThat(LiveFiles.below(root.resolve("cluster")))
        .noneMatch(file -> file.endsWith("meta.json"));
    assertThatThrownBy(() -> rewrite(here, foreign)).isInstanceOf(IOException.class);
  }

  @Test
  void aTicketGetsTheStateAfterItsEntryOnceItIsApplied() throws Exception {
    cluster.write(TestCluster.batch("a", 0, 1));
    ShardReplica follower = cluster.replica((cluster.leaderIndex() + 1) % 3);
    try (SnapshotRequests.Ticket ticket = follower.requestSnapshot()) {
      assertThatThrownBy(follower::requestSnapshot).isInstanceOf(IllegalStateException.class);
      assertThat(result(cluster.leader().proposals().freeze(new Ulid(1, 1)))) // another's
          .isEqualTo(new CommandResult.Done());
      assertThatThrownBy(() -> ticket.await(Duration.ofMillis(10)))
          .isInstanceOf(TimeoutException.class);
      assertThat(result(cluster.leader().proposals().freeze(ticket.name())))
          .isEqualTo(new CommandResult.Done());
      ticket.await(TestCluster.PATIENCE);
      long index = cluster.leader().storage().publishedIndex();
      cluster.write(TestCluster.batch("a", 1, 2)); // not in it
      Path directory = Files.createDirectory(root.resolve("backup"));
      ShardBackup backup = ticket.write(directory, Optional.of(new Ulid(2, 2)));
      assertThat(backup.blocks()).singleElement().matches(b -> b.facts().samples() == 1);
      assertThat(backup.upToMs()).isEqualTo(TestCluster.START_MS + 1);
      assertThat(backup.index()).isPositive().isLessThanOrEqualTo(index);
    }
    try (SnapshotRequests.Ticket again = follower.requestSnapshot()) {
      assertThat(again.name()).isNotNull();
    }
  }
}
