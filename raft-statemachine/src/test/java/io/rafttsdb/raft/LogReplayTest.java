package io.rafttsdb.raft;

import static io.rafttsdb.raft.TestCluster.PATIENCE;
import static io.rafttsdb.raft.TestCluster.batch;
import static io.rafttsdb.raft.TestCluster.samples;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.LogCheck;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.testing.Integration;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a start applies before Ratis does. */
@Integration
class LogReplayTest {
  private static final int WRITES = 20;

  @TempDir private Path root;

  @Test
  void committedEntriesAreReplayedOnceWithoutALeader() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3).startAll()) {
      for (int i = 0; i < WRITES; i++) {
        cluster.write(batch("a", i, i));
      }
      cluster.assertEqualStates();
      for (int i = 0; i < 3; i++) {
        cluster.stop(i);
        new LocalDisk().delete(cluster.directory(i).resolve("snapshots"));
      }

      long committed = CommitMark.read(cluster.directory(0)).orElseThrow().index();
      ShardReplica alone = cluster.start(0);
      assertThat(alone.status().commitIndex()).as("how far the replay goes").isEqualTo(committed);
      await().atMost(PATIENCE).until(() -> samples(alone) == WRITES);
      assertThat(alone.leader()).isNull();

      cluster.start(1);
      cluster.start(2);
      cluster.write(batch("a", WRITES, WRITES));
      cluster.assertEqualStates();
      assertThat(samples(alone)).isEqualTo(WRITES + 1);
      assertThat(alone.storage().stats().seriesCount()).isEqualTo(1);
      assertThat(cluster.failures).isEmpty();
    }
  }

  @Test
  void startupFindsAllPastVoters() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3).startAll()) {
      cluster.write(batch("a", 0, 0));
      cluster.assertEqualStates();
      cluster.stop(0);
      assertThat(check(cluster).voters())
          .containsExactlyInAnyOrderElementsOf(cluster.members.stream().map(Member::id).toList());

      Files.writeString(cluster.log(0).resolve("raft-meta.conf"), "no entry");
      assertThat(check(cluster).voters()).hasSize(4);
    }
  }

  private static LogCheck.Checked check(TestCluster cluster) throws Exception {
    CommitMark mark = CommitMark.read(cluster.directory(0)).orElseThrow();
    return LogCheck.judge(
            cluster.log(0), mark, TermIndex.valueOf(0, -1), RatisProperties.ENTRY_BYTES_MAX)
        .repair();
  }
}
