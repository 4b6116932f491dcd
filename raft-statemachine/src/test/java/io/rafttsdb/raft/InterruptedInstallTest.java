package io.rafttsdb.raft;

import static io.rafttsdb.raft.TestCluster.PATIENCE;
import static io.rafttsdb.raft.TestCluster.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.LogCheck;
import io.rafttsdb.storage.api.RemoteShard;
import io.rafttsdb.testing.Slow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A received snapshot and the log must fit together, whatever interrupts an install. */
@Slow
class InterruptedInstallTest {
  @TempDir private Path root;

  @Test
  void aLogThatEndsBeforeTheSnapshotContinuesAfterIt() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3)) {
      cluster.startAll().awaitReady();
      ShardReplica leader = cluster.leader();
      int behind = (cluster.leaderIndex() + 1) % 3;
      cluster.stop(behind);
      for (int i = 0; i < 3; i++) {
        cluster.write(batch("a", i, i));
      }
      long index = leader.status().appliedIndex();
      leader.loaded().storage.snapshots().request(index);
      await().atMost(PATIENCE).until(() -> leader.status().snapshotIndex() >= index);

      LoadedReplica stopped =
          new LoadedReplica(
              StartupCheck.of(cluster.setup(behind)),
              null,
              TestCluster.names(),
              (reason, cause) -> {},
              () -> {});
      RemoteShard remote = new PeersInProcess(_ -> leader.servedFiles()).of(leader.self());
      stopped.storage.pull(remote, List.of(remote), 0).close();
      stopped.close();

      cluster.start(behind);
      cluster.write(batch("a", 3, 3));
      cluster.awaitReady();
      cluster.assertEqualStates();
      assertThat(cluster.failures).isEmpty();
    }
  }

  @Test
  void aLogWhoseTermConflictsWithTheSnapshotIsDiscarded() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 1)) {
      cluster.startAll().awaitReady();
      cluster.write(batch("a", 0, 0));
      long term = cluster.leader().status().term();
      cluster.stop(0);
      assertThat(check(cluster, TermIndex.valueOf(term, 2)).repairs()).isEmpty();
      assertThat(check(cluster, TermIndex.valueOf(term + 1, 2)).repairs()).isNotEmpty();
      assertThat(cluster.log(0)).isDirectoryNotContaining("glob:**/log_*");
    }
  }

  @Test
  void aRepairDoesNotGoBackBehindAnInstalledSnapshot() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3)) {
      cluster.limits =
          TestLimits.withSnapshots(SnapshotTest.smallLimits(), 2000, Duration.ofDays(1));
      cluster.startAll().awaitReady();
      ShardReplica leader = cluster.leader();
      int behind = (cluster.leaderIndex() + 1) % 3;
      ShardReplica other = cluster.replica((behind + 1) % 3);
      long stoppedAt = leader.status().appliedIndex();
      cluster.stop(behind);
      int written = 0;
      while (leader.raft().firstLogIndex() < stoppedAt + 5 || other.status().snapshotIndex() < 0) {
        cluster.write(batch("a", ++written, 1));
      }
      other.loaded().storage.snapshots().end();
      cluster.write(batch("a", ++written, 1));
      cluster.write(batch("a", ++written, 1));
      long last = leader.status().appliedIndex();
      await()
          .atMost(PATIENCE)
          .until(() -> {
            leader.loaded().storage.snapshots().request(last);
            return leader.status().snapshotIndex() >= last;
          });
      ShardReplica replica = cluster.start(behind);
      await().atMost(PATIENCE).until(() -> replica.status().appliedIndex() >= last);

      LoadedReplica parts = replica.loaded();
      StateReplacement repair =
          new StateReplacement(
              parts.storage, replica.raft(), parts.setup.source(), parts.installer);
      assertThat(repair.step(List.of(other.self()), stoppedAt)).isFalse();
      assertThat(replica.status().snapshotIndex()).isGreaterThanOrEqualTo(last);
    }
  }

  private static LogCheck.Checked check(TestCluster cluster, TermIndex snapshot) throws Exception {
    return LogCheck.judge(
            cluster.log(0), CommitMark.NONE, snapshot, RatisProperties.ENTRY_BYTES_MAX)
        .repair();
  }
}
