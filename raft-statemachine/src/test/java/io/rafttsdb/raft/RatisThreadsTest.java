package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.Daemon;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RatisThreadsTest {
  @TempDir private Path root;

  @ParameterizedTest
  @CsvSource({"LeaderStateImpl, LeaderStateImpl", "SegmentedRaftLogWorker, writes the log"})
  void theDeathOfAThreadIsFatal(String name, String reason) throws Exception {
    try (TestCluster cluster = new TestCluster(root, 1)) {
      cluster.startAll().awaitReady();
      String prefix = cluster.leader().raft().division().getMemberId() + "-" + name;
      List<Thread> threads =
          Thread.getAllStackTraces().keySet().stream()
              .filter(each -> each.getName().startsWith(prefix))
              .toList();
      assertThat(threads).isNotEmpty();

      threads.forEach(Thread::interrupt); // neither survives that

      await().atMost(TestCluster.PATIENCE).until(() -> !cluster.failures.isEmpty());
      assertThat(cluster.failures.toString()).contains(reason);
    }
  }

  @Test
  void otherThreadsAndThoseOfAStoppedReplicaMayDie() throws Exception {
    Runnable overflow =
        () -> {
          throw new StackOverflowError();
        };
    try (TestCluster cluster = new TestCluster(root, 1)) {
      cluster.startAll().awaitReady();
      RaftServer.Division division = cluster.leader().raft().division();
      ThreadGroup group = division.getThreadGroup();
      Thread.ofPlatform().group(group).start(overflow).join();
      cluster.stop(0);
      Thread late =
          Daemon.newBuilder().setName("late").setThreadGroup(group).setRunnable(overflow).build();
      late.start();
      late.join();
      assertThat(cluster.failures).isEmpty();
    }
  }
}
