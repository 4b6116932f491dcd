package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.testing.Slow;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
class ShortOfCpuTest {
  @Test
  void aLeaderOutlastsSilentFollowersAndIsReplacedWhenItEnds(@TempDir Path root) throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3)) {
      cluster.startAll().awaitReady();
      cluster.isShortOfCpu = true;
      int first = cluster.leaderIndex();
      ShardReplica leader = cluster.replica(first);
      cluster.stopAtOnce((first + 1) % 3, (first + 2) % 3);
      long usualMaxMs = cluster.limits.electionMax().toMillis();
      await("the leader reports the real silence")
          .atMost(TestCluster.PATIENCE)
          .until(() ->
              leader.membership().contacts().values().stream()
                  .allMatch(each -> each.silentMs() > 2 * usualMaxMs));
      assertThat(leader.isLeader()).isTrue();
      await("the grace ends").atMost(TestCluster.PATIENCE).until(() -> !leader.isLeader());
      cluster.start((first + 1) % 3);
      cluster.start((first + 2) % 3);
      cluster.awaitReady();
      cluster.stop(cluster.leaderIndex());
      assertThat(cluster.write(TestCluster.batch("a", 0, 1)))
          .isInstanceOf(AppendResult.Applied.class);
    }
  }
}
