package io.rafttsdb.raft;

import static io.rafttsdb.raft.TestCluster.PATIENCE;
import static io.rafttsdb.raft.TestCluster.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.rafttsdb.command.LogCommand;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** A follower is sent a snapshot that ends after what it has applied, but before its log ends. */
@Slow
class LogBeyondSnapshotTest {
  @TempDir private Path root;
  private TestCluster cluster;

  @BeforeEach
  void makeCluster() throws IOException {
    cluster = new TestCluster(root, 3);
  }

  @AfterEach
  void close() throws IOException {
    cluster.close();
    assertThat(cluster.failures).isEmpty();
  }

  /** Appends entries that change nothing, and does not wait for a majority. */
  private static void propose(ShardReplica leader, int count) {
    long last = leader.raft().lastLogIndex();
    for (int i = 0; i < count; i++) {
      var _ = leader.raft().propose(new LogCommand.ClusterVersion(ClusterVersions.KNOWN));
    }
    await().atMost(PATIENCE).until(() -> leader.raft().lastLogIndex() >= last + count);
  }

  /** With a snapshot after each write, and a leader that goes on for a while without a majority. */
  private void start() throws Exception {
    cluster.limits =
        TestLimits.withElection(
            TestLimits.withSnapshots(SnapshotTest.smallLimits(), 1, Duration.ofMillis(1)),
            Duration.ofSeconds(1),
            Duration.ofSeconds(8));
    cluster.startAll().awaitReady();
  }

  private void writeAndAwaitSnapshot(String series) {
    cluster.write(batch(series, 0, 0));
    long index = cluster.leader().status().appliedIndex();
    await().atMost(PATIENCE).until(() -> cluster.leader().status().snapshotIndex() >= index);
  }

  /**
   * A stopped former leader, whose log goes on after {@code common} with entries of {@code term},
   * and the number of samples that the others have stored and purged from their logs since.
   */
  private record Deposed(int place, long common, long term, int samples) {}

  private Deposed deposeLeader() throws Exception {
    start();
    int deposed = cluster.leaderIndex();
    ShardReplica first = cluster.replica(deposed);
    cluster.stopAtOnce((deposed + 1) % 3, (deposed + 2) % 3);
    long common = first.raft().lastLogIndex();
    long term = first.status().term();
    propose(first, 60);
    cluster.stop(deposed);

    cluster.start((deposed + 1) % 3);
    cluster.start((deposed + 2) % 3);
    int written = 0;
    while (cluster.leader().raft().firstLogIndex() <= common + 2) {
      writeAndAwaitSnapshot("a".repeat(400) + written++);
    }
    assertThat(cluster.leader().raft().lastLogIndex()).isLessThan(common + 60);
    return new Deposed(deposed, common, term, written);
  }

  @Test
  void aPullThatIsAbortedAfterItHasPublishedItsSnapshotEndsInARestart() throws Exception {
    Deposed deposed = deposeLeader();
    Logger logger = (Logger) LoggerFactory.getLogger(SnapshotInstaller.class);
    var interrupter =
        new AppenderBase<ILoggingEvent>() {
          @Override
          protected void append(ILoggingEvent event) {
            if (event.getMessage().startsWith("dropping uncommitted")) {
              Thread.currentThread().interrupt(); // as a change of the leader does
            }
          }
        };
    interrupter.start();
    logger.setLevel(Level.INFO);
    logger.addAppender(interrupter);
    try {
      await().atMost(PATIENCE).until(cluster.start(deposed.place)::isReplaced);
    } finally {
      logger.detachAppender(interrupter);
      logger.setLevel(null);
    }
    cluster.stop(deposed.place);
    cluster.start(deposed.place);
    cluster.assertEqualStates();
  }

  @Test
  void theUncommittedEntriesOfADeposedLeaderAreDropped() throws Exception {
    Deposed former = deposeLeader();
    int deposed = former.place;
    long common = former.common;
    // While the pull lasts, the leader learns where this log ends, and no longer asks for a result.
    cluster.answers.acquire();
    ShardReplica pulling = cluster.start(deposed);
    await().atMost(PATIENCE).until(cluster.answers::hasQueuedThreads);
    await().atMost(PATIENCE).until(() -> isSentEntriesAfter(common + 2));
    cluster.answers.release();
    long samples = former.samples;
    await()
        .atMost(PATIENCE)
        .until(() -> pulling.isReplaced() || TestCluster.samples(pulling) == samples);
    cluster.stop(deposed);

    ShardReplica back = cluster.start(deposed);
    cluster.write(batch("b", 0, 0));
    await().atMost(PATIENCE).until(() -> TestCluster.samples(back) == samples + 1);
    RaftLog log = back.raft().division().getRaftLog();
    assertThat(LongStream.rangeClosed(common + 1, common + 60).mapToObj(log::getTermIndex))
        .as("entries that it would send to others as their leader")
        .noneMatch(entry -> entry != null && entry.getTerm() == former.term);
    cluster.assertEqualStates();
  }

  /** Whether the leader takes every follower's log to reach beyond an index. */
  private boolean isSentEntriesAfter(long index) {
    long[] next = cluster.leader().raft().division().getInfo().getFollowerNextIndices();
    return LongStream.of(next).allMatch(each -> each > index);
  }

  /** The leader may have counted them for a majority. */
  @Test
  void entriesThatContinueTheSnapshotAreKept() throws Exception {
    cluster = new TestCluster(root, 4);
    start();
    writeAndAwaitSnapshot("a");
    int leading = cluster.leaderIndex();
    int following = (leading + 1) % 4;
    ShardReplica leader = cluster.replica(leading);
    ShardReplica follower = cluster.replica(following);
    cluster.stopAtOnce((leading + 2) % 4, (leading + 3) % 4);
    propose(leader, 1);
    long last = leader.raft().lastLogIndex();
    await().atMost(PATIENCE).until(() -> follower.raft().lastLogIndex() >= last);
    RaftServer.Division division = follower.raft().division();
    var role = division.getInfo().getRoleInfoProto();

    // What a leader of an earlier release causes when it restarts its appender.
    CompletableFuture<TermIndex> installed =
        division
            .getStateMachine()
            .followerEvent()
            .notifyInstallSnapshotFromLeader(role, TermIndex.valueOf(1, 1));
    await().atMost(PATIENCE).until(() -> installed.isDone() || follower.isReplaced());
    assertThat(installed).isNotDone();
    cluster.stop(following);
    assertThat(cluster.start(following).raft().lastLogIndex()).isGreaterThanOrEqualTo(last);
  }
}
