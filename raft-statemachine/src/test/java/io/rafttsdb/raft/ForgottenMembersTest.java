package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.testing.Slow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
class ForgottenMembersTest {
  @Test
  void aDeposedLeaderLearnsOfAChangeInTheAppendThatTruncatesItsLog(@TempDir Path root)
      throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3)) {
      ReplicaLimits usual = cluster.limits;
      cluster.limits = TestLimits.withElection(usual, usual.electionMin(), Duration.ofSeconds(30));
      cluster.startAll().awaitReady();
      int deposed = cluster.leaderIndex();
      cluster.stopAtOnce((deposed + 1) % 3, (deposed + 2) % 3);
      RaftGroupClient log = cluster.replica(deposed).raft();
      long last = log.lastLogIndex();
      var _ = TestCluster.append(cluster.replica(deposed), TestCluster.batch("uncommitted", 0, 1));
      await().atMost(TestCluster.PATIENCE).until(() -> log.progress().forced() > last);
      cluster.stop(deposed);

      cluster.limits = usual;
      cluster.start((deposed + 1) % 3);
      cluster.start((deposed + 2) % 3);
      Member added = cluster.members.get(cluster.startStranger());
      RaftGroupAdmin leader = cluster.leader().membership();
      leader.change(leader.present(), leader.present().voters(), List.of(added), () -> true);

      ShardReplica returned = cluster.start(deposed);
      returned.awaitMembers(TestCluster.PATIENCE);
      assertThat(returned.membership().present().all()).contains(added);
      await()
          .atMost(TestCluster.PATIENCE)
          .ignoreExceptions()
          .until(() -> {
            if (!returned.isLeader()) {
              cluster.leader().membership().transfer(returned.self(), Duration.ofSeconds(10));
            }
            return returned.isReadyLeader();
          });
      assertThat(returned.membership().present().all()).as("as the next leader").contains(added);
    }
  }
}
