package io.rafttsdb.raft;

import static io.rafttsdb.raft.TestCluster.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.storage.SnapshotTaker;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node that was away comes back to a leader whose log has gone. */
@Slow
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
  void followersSurviveALeaderCrashDuringSnapshotTransfer() throws Exception {
    cluster.start(0);
    cluster.limits = TestLimits.withSnapshots(cluster.limits, 1L << 40, Duration.ofDays(1));
    cluster.start(1);
    cluster.start(2);
    cluster.awaitReady();
    for (int tries = 1; !isAskingTheFirstForASnapshot(2); tries++) {
      assertThat(tries).as("times that another one became the leader meanwhile").isLessThan(5);
    }
    cluster.stop(0);
    write();
    assertCaughtUp(2);
  }

  /**
   * Leaves a node behind, and holds back the answer when it asks for a snapshot. False if it caught
   * up by the log of another leader: on a busy machine there are elections.
   */
  private boolean isAskingTheFirstForASnapshot(int node) throws Exception {
    write();
    long last = cluster.replica(node).status().appliedIndex();
    cluster.stop(node);
    writeUntilTheLogBeginsAt(0, last + 5);
    if (cluster.leaderIndex() != 0) {
      cluster.leader().membership().transfer(cluster.members.getFirst(), LIMIT);
    }
    long end = cluster.replica(0).status().appliedIndex();

    cluster.answers.acquire();
    ShardReplica back = cluster.start(node);
    await()
        .atMost(TestCluster.PATIENCE)
        .until(() -> cluster.answers.hasQueuedThreads() || back.status().appliedIndex() >= end);
    boolean isAsking = cluster.answers.hasQueuedThreads();
    if (!isAsking) {
      cluster.answers.release();
    }
    return isAsking;
  }

  @Test
  void earlySnapshotsLeaveTheLogThatAnAbsentFollowerNeeds() throws Exception {
    cluster.limits = TestLimits.withSnapshots(cluster.limits, 64 << 20, Duration.ofDays(1));
    cluster.startAll().awaitReady();
    write();
    int absent = (cluster.leaderIndex() + 1) % 3;
    cluster.stop(absent);
    SampleBatch large = SnapshotTest.repeatsOfTheFirstSample();
    SnapshotTaker taker = cluster.leader().loaded().storage.snapshots();
    await()
        .atMost(TestCluster.PATIENCE)
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          cluster.write(large);
          return taker.stats().taken() >= 3;
        });

    ShardReplica back = cluster.start(absent);
    assertCaughtUp(absent);
    assertThat(back.loaded().installer.installed.sum()).isZero();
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

  /**
   * After an exception Ratis replaces a follower's appender, takes the follower for a new node that
   * needs a snapshot, and no longer counts it for a majority.
   */
  @ParameterizedTest(name = "log purged: {0}")
  @ValueSource(booleans = {false, true})
  void aFollowerWhoseAppenderIsRestartedNeedsNoSnapshotAndStillCounts(boolean isPurged)
      throws Exception {
    ReplicaLimits rare = TestLimits.withSnapshots(cluster.limits, 1L << 40, Duration.ofDays(1));
    cluster.limits = isPurged ? cluster.limits : rare;
    cluster.start(0);
    cluster.limits = rare;
    cluster.start(1);
    cluster.start(2);
    cluster.awaitReady();
    writeUntilTheLogBeginsAt(0, isPurged ? 1 : 0);
    cluster.stop(0); // its last snapshot
    cluster.start(0);
    write();
    assertCaughtUp(0);
    await()
        .atMost(TestCluster.PATIENCE)
        .ignoreExceptions()
        .until(() -> {
          if (cluster.leaderIndex() != 0) {
            cluster.leader().membership().transfer(cluster.members.getFirst(), LIMIT);
          }
          write();
          assertCaughtUp(2);
          return restartAppender(0, 2);
        });

    write();
    long last = cluster.replica(0).status().appliedIndex();
    ShardReplica follower = cluster.replica(2);
    await()
        .atMost(TestCluster.PATIENCE)
        .until(() ->
            follower.status().appliedIndex() >= last
                || follower.isReplaced()
                || !cluster.failures.isEmpty());
    assertThat(cluster.failures).isEmpty();
    assertThat(follower.isReplaced()).isFalse();
    cluster.stop(1);
    write();
    assertCaughtUp(2);
    cluster.assertEqualStates();
  }

  /**
   * Does what Ratis does after an exception, which no public method can. False if it does not lead.
   */
  private boolean restartAppender(int leader, int follower) throws ReflectiveOperationException {
    Object role = call(cluster.replica(leader).raft().division(), "getRole");
    if (!(((Optional<?>) call(role, "getLeaderState")).orElse(null) instanceof LeaderState state)) {
      return false;
    }
    String id = cluster.members.get(follower).id();
    for (Object each : ((Stream<?>) call(state, "getLogAppenders")).toList()) {
      if (each instanceof LogAppender appender && appender.getFollowerId().toString().equals(id)) {
        state.restart(appender);
      }
    }
    return true;
  }

  private static Object call(Object target, String name) throws ReflectiveOperationException {
    Method method = target.getClass().getDeclaredMethod(name);
    method.setAccessible(true);
    return method.invoke(target);
  }
}
