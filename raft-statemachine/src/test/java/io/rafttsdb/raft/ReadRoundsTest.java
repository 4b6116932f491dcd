package io.rafttsdb.raft;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.testing.Slow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads that are confirmed by one question to each peer. */
@Slow
class ReadRoundsTest {
  @TempDir Path root;

  private static boolean confirms(ShardReplica replica) throws InterruptedException {
    return ShardReplica.confirmTogether(List.of(replica), TestCluster.PATIENCE).contains(replica);
  }

  private static void awaitConfirmed(ShardReplica replica) {
    await().pollDelay(Duration.ZERO).atMost(TestCluster.PATIENCE).until(() -> confirms(replica));
  }

  /** Nobody misses anybody, and a follower learns of a commit only because it reads. */
  private TestCluster withoutHeartbeats(int size) throws Exception {
    TestCluster cluster = new TestCluster(root, size);
    cluster.limits =
        TestLimits.withElection(cluster.limits, Duration.ofDays(1), Duration.ofDays(2));
    return cluster;
  }

  private static boolean elects(TestCluster cluster) {
    try {
      await()
          .atMost(Duration.ofSeconds(15))
          .until(() ->
              cluster.running().stream()
                  .anyMatch(each -> each.status().ready() && each.takesWrites()));
      return true;
    } catch (ConditionTimeoutException e) {
      return false;
    }
  }

  /** Repeats one sample, since a follower asks nobody before it has heard of any commit. */
  private static void startWith(TestCluster cluster, int time) throws Exception {
    // After a split vote, the next election would be tomorrow.
    for (int starts = 1; !elects(cluster.startAll()); starts++) {
      assertThat(starts).as("starts without a leader").isLessThan(5);
      cluster.stopAtOnce(0, 1, 2);
    }
    await()
        .atMost(TestCluster.PATIENCE)
        .until(() -> {
          cluster.write(TestCluster.batch("a", time, 1));
          return cluster.running().stream().allMatch(each -> each.status().commitIndex() >= 0);
        });
  }

  @Test
  void aMajorityConfirmsAndAMinorityDoesNot() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 5)) {
      cluster.limits =
          TestLimits.withElection(cluster.limits, Duration.ofMillis(1500), Duration.ofSeconds(30));
      cluster.startAll().awaitReady();
      int leader = cluster.leaderIndex();
      cluster.stopAtOnce((leader + 1) % 5, (leader + 2) % 5);
      cluster.running().forEach(ReadRoundsTest::awaitConfirmed);
      cluster.stop((leader + 3) % 5);
      assertThat(cluster.replica(leader).isReadyLeader()).isTrue(); // as far as it knows
      for (ShardReplica replica : cluster.running()) {
        assertThat(confirms(replica)).isFalse();
      }
    }
  }

  @Test
  void everyNodeSeesTheLastWrite() throws Exception {
    try (TestCluster cluster = withoutHeartbeats(3)) {
      startWith(cluster, 1);
      for (int written = 1; written <= 20; written++) {
        cluster.write(TestCluster.batch("a", written, 1));
        for (ShardReplica replica : cluster.running()) {
          awaitConfirmed(replica);
          assertThat(TestCluster.samples(replica)).isEqualTo(written);
        }
      }
    }
  }

  @Test
  void aMajorityConfirmsWhileAPeerIsSilent() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3);
        Relay first = cluster.putRelayBefore(0);
        Relay second = cluster.putRelayBefore(1)) {
      cluster.startAll().awaitReady();
      ShardReplica leader = cluster.leader();
      awaitConfirmed(leader);
      Relay ofFollower = cluster.leaderIndex() == 0 ? second : first;
      ofFollower.silenceAllConnections();
      for (int i = 0; i < 3; i++) {
        awaitConfirmed(leader);
      }
      assertThat(ofFollower.silenced()).isPositive();
    }
  }

  @Test
  void oneReadFindsAllReplicasThatLag() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 2)) {
      cluster.startAll().awaitReady();
      List<ShardReplica> replicas = List.of(cluster.replica(0), cluster.replica(1));
      assertThat(replicas).allMatch(ShardReplica::keepsUp);
      CompletableFuture<Long> farAhead = CompletableFuture.completedFuture(Long.MAX_VALUE);
      long deadline = System.nanoTime() + Duration.ofSeconds(2).toNanos();

      assertThat(ShardReplica.reaching(replicas, List.of(farAhead, farAhead), deadline)).isEmpty();

      assertThat(replicas).noneMatch(ShardReplica::keepsUp);
    }
  }

  /** Blocks the apply thread of a follower, after one more entry, until the future completes. */
  private static void holdApply(
      TestCluster cluster, ShardReplica follower, CompletableFuture<Boolean> until)
      throws Exception {
    cluster.onPlacementChange.put(follower.self(), until::join);
    Transaction.Change change = new Transaction.Change(KeyValue.PLACEMENT_KEY, "table");
    var _ =
        cluster
            .leader()
            .proposals()
            .commit(new Transaction(List.of(), List.of(change), null))
            .get();
  }

  @Test
  void aNodeThatIsShortOfCpuWaitsForItsSlowApply() throws Exception {
    try (TestCluster cluster = withoutHeartbeats(3)) {
      startWith(cluster, 0);
      cluster.isShortOfCpu = true;
      ShardReplica follower = cluster.replica((cluster.leaderIndex() + 1) % 3);
      awaitConfirmed(follower);
      CompletableFuture<Boolean> mayApply = new CompletableFuture<>();
      try {
        holdApply(cluster, follower, mayApply);
        cluster.write(TestCluster.batch("a", 1, 1));
        await("a brief read finds the lag")
            .atMost(TestCluster.PATIENCE)
            .until(() ->
                ShardReplica.confirmTogether(List.of(follower), Duration.ofSeconds(1)).isEmpty()
                    && !follower.keepsUp());
        assertThatThrownBy(() -> follower.awaitReadable(Duration.ZERO))
            .hasMessageContaining("behind in applying");
        var _ = mayApply.completeOnTimeout(true, 4000, MILLISECONDS);

        assertThat(confirms(follower)).isTrue();
        assertThat(TestCluster.samples(follower)).isEqualTo(2);
      } finally {
        mayApply.complete(true);
      }
    }
  }

  @Test
  void aHurriedReadDoesNotSendOthersToTheBarrier() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3)) {
      cluster.startAll().awaitReady();
      ShardReplica follower = cluster.replica((cluster.leaderIndex() + 1) % 3);
      CompletableFuture<Boolean> mayApply = new CompletableFuture<>();
      try {
        holdApply(cluster, follower, mayApply);
        cluster.write(TestCluster.batch("a", 1, 1));
        for (int i = 0; i < 20; i++) {
          assertThat(ShardReplica.confirmTogether(List.of(follower), Duration.ofMillis(60)))
              .isEmpty();
        }
        assertThat(follower.keepsUp()).isTrue();

        long deadline = System.nanoTime() + Duration.ofMillis(500).toNanos();
        CompletableFuture<Long> lateIndex =
            new CompletableFuture<Long>().completeOnTimeout(Long.MAX_VALUE, 400, MILLISECONDS);
        assertThat(ShardReplica.reaching(List.of(follower), List.of(lateIndex), deadline))
            .isEmpty();
        assertThat(follower.keepsUp()).as("after a late answer of the leader").isTrue();

        await("a patient read finds the lag")
            .atMost(TestCluster.PATIENCE)
            .until(() -> !confirms(follower) && !follower.keepsUp());
      } finally {
        mayApply.complete(true);
      }
    }
  }
}
