package io.rafttsdb.raft;

import static io.rafttsdb.raft.TestCluster.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that was away comes back to a leader whose log has gone. */
class CatchUpTest {
  private static final Duration LIMIT = Duration.ofSeconds(10);

  @TempDir private Path root;
  private TestCluster cluster;
  private int written;

  @BeforeEach
  void makeCluster() throws Exception {
    cluster = new TestCluster(root, 3);
    cluster.limits =
        TestLimits.withElection(
            SnapshotTest.smallLimits(), Duration.ofMillis(600), Duration.ofMillis(1200));
  }

  @AfterEach
  void close() throws IOException {
    cluster.close();
    assertThat(cluster.failures).isEmpty();
  }

  private void write() {
    cluster.write(batch("a", written, written));
    written++;
  }

  private long logStart(int node) {
    return cluster.replica(node).raft().division().getRaftLog().getStartIndex();
  }

  private void writeUntilTheLogBeginsAt(int node, long index) {
    await()
        .atMost(TestCluster.PATIENCE)
        .until(() -> {
          write();
          return logStart(node) >= index;
        });
  }

  private void assertCaughtUp(int node) throws Exception {
    cluster.replica(node).awaitReadable(TestCluster.PATIENCE);
    assertThat(TestCluster.samples(cluster.replica(node))).isEqualTo(written);
  }

  /**
   * The next leader's log has all that the node needs, and so asks it to receive nothing: with the
   * first leader the only other node would be lost to the majority.
   */
  @Test
  void aLeaderThatDiesWhileItGivesASnapshotTakesNobodyWithIt() throws Exception {
    cluster.start(0);
    cluster.limits = TestLimits.withSnapshots(cluster.limits, 1L << 40, Duration.ofDays(1));
    cluster.start(1);
    cluster.start(2);
    cluster.awaitReady();
    if (cluster.leaderIndex() != 0) {
      cluster.leader().membership().transfer(cluster.members.getFirst(), LIMIT);
    }
    write();
    long last = cluster.replica(2).status().appliedIndex();
    cluster.stop(2);
    writeUntilTheLogBeginsAt(0, last + 5);

    cluster.answers.acquire();
    cluster.start(2);
    await().atMost(TestCluster.PATIENCE).until(cluster.answers::hasQueuedThreads);
    cluster.stop(0);
    write();
    assertCaughtUp(2);
  }

  /** Its snapshot, taken when it stopped, ends just before the next leader's log. */
  @Test
  void aLeaderThatWasStoppedNeedsNoSnapshotWhereTheLogBeginsWithTheNextOne() throws Exception {
    ReplicaLimits small = cluster.limits;
    cluster.limits =
        TestLimits.withSnapshots(
            TestLimits.withElection(
                ReplicaLimits.DEFAULT, small.electionMin(), small.electionMax()),
            small.snapshotLogBytes(),
            small.snapshotInterval());
    cluster.startAll().awaitReady();
    write();
    int stopped = cluster.leaderIndex();
    cluster.assertEqualStates();
    long last = cluster.leader().status().appliedIndex();
    cluster.stop(stopped);
    int next = cluster.leaderIndex();
    writeUntilTheLogBeginsAt(next, last + 1);
    assertThat(logStart(next)).isEqualTo(last + 1);

    cluster.start(stopped);
    assertCaughtUp(stopped);
  }
}
