package io.rafttsdb.raft;

import static io.rafttsdb.raft.TestCluster.append;
import static io.rafttsdb.raft.TestCluster.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.testing.Slow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A leader gives its word, for a linearizable read or a write, only once it has a majority's. */
@Slow
class ReadIndexQuorumTest {

  /** A leader that hears nobody gives up after this: longer than it takes to stop some nodes. */
  private static final Duration LONG = Duration.ofSeconds(30);

  /** Ratis's hook before a follower replies to an append. */
  private static final String BEFORE_REPLY = "RaftServerImpl.appendEntries.logComplete";

  /** Ratis's hook at the start of the thread that writes the log. */
  private static final String LOG_WORKER = "SegmentedRaftLogWorker.runWorker";

  @TempDir Path root;

  /** What was confirmed of an index once says nothing of the time of the next read. */
  @Test
  void aLeaderThatIsCutOffAnswersNoReadOfAnIndexThatWasConfirmedBefore() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3)) {
      cluster.limits = TestLimits.withElection(cluster.limits, Duration.ofMillis(1500), LONG);
      cluster.startAll();
      cluster.write(batch("a", 0, 1));
      int leader = cluster.leaderIndex();
      for (int i = 0; i < 3; i++) {
        cluster.replica(leader).awaitReadable(TestCluster.PATIENCE);
      }
      cluster.stop((leader + 1) % 3);
      cluster.stop((leader + 2) % 3);
      assertThat(cluster.replica(leader).isReadyLeader()).isTrue(); // as far as it knows
      assertThatThrownBy(() -> cluster.replica(leader).awaitReadable(Duration.ofSeconds(1)))
          .isInstanceOf(Unavailable.class);
    }
  }

  /** Nor does a follower read what such a leader tells it. */
  @Test
  void aFollowerOfALeaderWithoutAMajorityReadsNothing() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 5)) {
      cluster.limits = TestLimits.withElection(cluster.limits, Duration.ofMillis(1500), LONG);
      cluster.startAll();
      cluster.write(batch("a", 0, 1));
      int leader = cluster.leaderIndex();
      ShardReplica follower = cluster.replica((leader + 1) % 5);
      for (int i = 0; i < 3; i++) {
        follower.awaitReadable(TestCluster.PATIENCE);
      }
      assertThat(TestCluster.samples(follower)).isEqualTo(1);
      for (int i = 2; i < 5; i++) {
        cluster.stop((leader + i) % 5);
      }
      assertThat(cluster.replica(leader).isReadyLeader()).isTrue();
      assertThatThrownBy(() -> follower.awaitReadable(Duration.ofSeconds(1)))
          .isInstanceOf(Unavailable.class);
    }
  }

  /** Until it has committed an entry, a restarted voter may not know what it committed before. */
  @Test
  void aListenerGetsNoReadIndexFromASoleVoterThatIsNotReady() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 1).startAll()) {
      cluster.write(batch("a", 0, 1));
      ShardReplica listener = cluster.replica(cluster.startStranger());
      RaftGroupAdmin admin = cluster.leader().membership();
      admin.change(admin.present(), admin.present().voters(), List.of(listener.self()), () -> true);
      listener.awaitReadable(TestCluster.PATIENCE);
      DivisionInfo listening = listener.raft().division().getInfo();
      long term = listening.getCurrentTerm();
      cluster.stop(0);

      CompletableFuture<Boolean> diskWorks = new CompletableFuture<>();
      CodeInjectionForTesting.put(LOG_WORKER, (_, _, _) -> diskWorks.join());
      try {
        cluster.start(0);
        await().atMost(TestCluster.PATIENCE).until(() -> listening.getCurrentTerm() > term);
        await()
            .atMost(TestCluster.PATIENCE)
            .failFast("the listener reads", () -> refusal(listener).isEmpty())
            .until(() -> refusal(listener).contains("not ready"));
      } finally {
        CodeInjectionForTesting.remove(LOG_WORKER);
        diskWorks.complete(true);
      }
      listener.awaitReadable(TestCluster.PATIENCE);
      assertThat(TestCluster.samples(listener)).isEqualTo(1);
    }
  }

  private static String refusal(ShardReplica reader) {
    return reader.raft().barrier().handle((_, error) -> Objects.toString(error, "")).join();
  }

  /** Heartbeats are so rare here that a read that waits for one times out. */
  @Test
  void theSlowerFollowerReadsAWriteWithoutWaitingForAHeartbeat() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3)) {
      cluster.limits = TestLimits.withElection(cluster.limits, LONG, LONG.plusSeconds(10));
      cluster.startAll();
      cluster.write(batch("a", 0, 1));
      ShardReplica leader = cluster.replica(cluster.leaderIndex());
      ShardReplica slower = cluster.replica((cluster.leaderIndex() + 1) % 3);
      CodeInjectionForTesting.put(
          BEFORE_REPLY,
          (node, _, _) -> {
            if (node.toString().contains(slower.self().id())) {
              LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
            }
            return true;
          });
      for (int written = 1; written < 20; written++) {
        append(leader, batch("a", written, 1)).get();
        slower.raft().barrier().get();
        assertThat(TestCluster.samples(slower)).isEqualTo(written + 1);
      }
    } finally {
      CodeInjectionForTesting.remove(BEFORE_REPLY);
    }
  }

  /** What it alone has may be lost with it. */
  @Test
  void aLeaderThatIsCutOffAcknowledgesNoWrite() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3)) {
      cluster.limits = TestLimits.withElection(cluster.limits, Duration.ofMillis(1500), LONG);
      cluster.startAll();
      cluster.write(batch("a", 0, 1));
      int leader = cluster.leaderIndex();
      cluster.stop((leader + 1) % 3);
      cluster.stop((leader + 2) % 3);
      RaftGroupClient log = cluster.replica(leader).raft();
      long last = log.lastLogIndex();
      CompletableFuture<?> write = append(cluster.replica(leader), batch("a", 1, 1));
      await().atMost(TestCluster.PATIENCE).until(() -> log.lastLogIndex() > last);
      cluster.stop(leader);
      assertThatThrownBy(() -> write.get(TestCluster.PATIENCE.toSeconds(), TimeUnit.SECONDS))
          .hasCauseInstanceOf(Unavailable.class);
    }
  }

  /** As one whose disk hangs: nobody has to miss it first. */
  @Test
  void aLeadershipTransferTakesEffectImmediately() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3)) {
      cluster.limits =
          TestLimits.withElection(cluster.limits, Duration.ofDays(1), Duration.ofDays(2));
      cluster.startAll();
      cluster.write(batch("a", 0, 1));
      int leader = cluster.leaderIndex();
      cluster.replica(leader).membership().handOver();
      await()
          .atMost(TestCluster.PATIENCE)
          .until(() -> !cluster.replica(leader).isLeader() && cluster.leaderIndex() != leader);
      cluster.write(batch("a", 1, 1));
    }
  }
}
