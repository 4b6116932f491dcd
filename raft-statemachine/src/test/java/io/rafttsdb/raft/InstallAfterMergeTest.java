package io.rafttsdb.raft;

import static io.rafttsdb.raft.TestCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.storage.BlockWork;
import io.rafttsdb.storage.api.BlockFile;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.snapshot.SnapshotManifest;
import io.rafttsdb.testing.Slow;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node is replaced while the leader's newest snapshot has the sources of a finished merge. */
@Slow
class InstallAfterMergeTest {
  private static final long RANGE_MS = 60_000;
  private static final long START_MS = TestCluster.START_MS / (2 * RANGE_MS) * (2 * RANGE_MS);
  private static final long STEP_MS = 20_000;

  @TempDir private Path root;
  private long writtenMs;

  @Test
  void theSuccessorDownloadsEachBlockOnceAndMergesNothing() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3)) {
      cluster.settings = new Settings(RANGE_MS, 0, Settings.UNLIMITED, Settings.UNLIMITED, 2);
      cluster.startAll().awaitReady();
      writeRanges(cluster, 4);
      awaitBlocksOfRanges(cluster, 1, 1);
      ShardReplica leader = cluster.leader();
      long index = leader.awaitReadable(PATIENCE);
      leader.loaded().storage.snapshots().request(index);
      await().atMost(PATIENCE).until(() -> leader.status().snapshotIndex() >= index);
      writeRanges(cluster, 2);
      awaitBlocksOfRanges(cluster, 2, 1, 1);

      int lost = (cluster.leaderIndex() + 1) % 3;
      cluster.stop(lost);
      ShardReplica successor = cluster.replica(cluster.startWiped(lost));
      Membership before = leader.membership().present();
      leader.membership().change(before, before.voters(), List.of(successor.self()), () -> true);
      awaitBlocksOfRanges(cluster, 2, 1, 1);

      long bytes =
          SnapshotManifest.decode(successor.servedFiles().snapshotManifest().orElseThrow())
              .files()
              .stream()
              .mapToLong(SnapshotManifest.SnapshotFile::sizeBytes)
              .sum();
      for (Ulid block : parts(leader).stream().map(ManifestPart::ulid).toList()) {
        bytes +=
            leader.servedFiles().blockFiles(block).stream().mapToLong(BlockFile::sizeBytes).sum();
      }
      BlockWork.Stats work = successor.loaded().storage.blocks().stats();
      assertThat(work.pulledBytes()).isEqualTo(bytes);
      assertThat(work.built()).isZero();
      assertThat(cluster.failures).isEmpty();
    }
  }

  private void writeRanges(TestCluster cluster, int ranges) {
    for (long endMs = writtenMs + ranges * RANGE_MS; writtenMs < endMs; writtenMs += STEP_MS) {
      cluster.write(
          new SampleBatch.Builder()
              .series(Labels.of("__name__", "m"))
              .sample(START_MS + writtenMs, writtenMs)
              .build());
    }
  }

  private static List<ManifestPart> parts(ShardReplica replica) {
    return replica.storage().manifest().parts();
  }

  /** Until every running node has certified blocks of these lengths. */
  private static void awaitBlocksOfRanges(TestCluster cluster, long... ranges) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> {
          for (ShardReplica replica : cluster.running()) {
            List<ManifestPart> parts = parts(replica);
            assertThat(
                    parts.stream()
                        .mapToLong(part -> Math.ceilDiv(part.endMs() - part.minMs(), RANGE_MS))
                        .toArray())
                .containsExactlyInAnyOrder(ranges);
            for (ManifestPart part : parts) {
              assertThat(part.isBuilt()).isTrue();
              assertThat(replica.servedFiles().blockFiles(part.ulid())).isNotEmpty();
            }
          }
        });
  }
}
