package io.rafttsdb.raft;

import static io.rafttsdb.raft.TestCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.storage.api.RateLimiter;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
class ReplicaCopyTest {
  @TempDir Path root;

  @Test
  void aReturningReplicaGivesNoVoteToAMemberWithTheOldConfiguration() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3).startAll()) {
      cluster.write(TestCluster.batch("a", 1, 1));
      cluster.awaitReady();
      int first = cluster.leaderIndex();
      int returning = (first + 1) % 3;
      int stale = (first + 2) % 3;
      ShardReplica leader = cluster.replica(first);
      Member back = cluster.members.get(returning);
      ReplicaCopy.Offer beforeRemoval = awaitSnapshot(leader, "another-node");
      assertThat(ReplicaCopy.offer(leader, back.id(), PATIENCE).isMember()).isTrue();
      cluster.stop(stale);
      change(leader, List.of(leader.self()), List.of());
      cluster.stop(returning);
      DurableFiles.delete(cluster.directory(returning));
      Files.createDirectory(cluster.directory(returning));
      cluster.copied.add(returning);
      cluster.write(TestCluster.batch("a", 2, 2));

      // What a cancelled move has left is not enough, nor is the leader's old snapshot.
      pull(cluster.setup(returning), leader, beforeRemoval.index());
      long removal = leader.membership().present().index();
      assertThatThrownBy(() -> pull(cluster.setup(returning), leader, removal))
          .hasMessageContaining("too old");
      pull(cluster.setup(returning), leader, awaitSnapshot(leader, back.id()).index());

      cluster.stop(first);
      ShardReplica copy = cluster.start(returning);
      ShardReplica cutOff = cluster.start(stale);
      assertThat(copy.storage().publishedIndex()).isGreaterThanOrEqualTo(removal);
      assertThat(cutOff.membership().present().isVoter(back)).isTrue();
      assertThatThrownBy(() -> cutOff.awaitMembers(Duration.ofSeconds(4)))
          .isInstanceOf(ReplicaFailure.Unavailable.class);
      assertThat(cutOff.leader()).isNull();
      assertThat(copy.status().role()).isEqualTo(ReplicaStatus.Role.LISTENER);

      cluster.stop(stale);
      cluster.start(first);
      cluster.write(TestCluster.batch("a", 3, 3));
      change(cluster.leader(), List.of(leader.self()), List.of(back));
      long _ = copy.awaitReadable(PATIENCE);
      assertThat(TestCluster.samples(copy)).isEqualTo(3);
    }
  }

  /** A leaving voter hands over first, but may be elected again during the change. */
  @Test
  void aLeaderThatCommitsItsOwnRemovalIsDismissedAndDoesNotFail() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3).startAll()) {
      cluster.awaitReady();
      ShardReplica leader = cluster.leader();
      change(
          leader,
          cluster.members.stream().filter(each -> !each.equals(leader.self())).toList(),
          List.of());

      await().atMost(PATIENCE).until(() -> leader.isDismissed() || !cluster.failures.isEmpty());
      assertThat(cluster.failures).isEmpty();
    }
  }

  @Test
  void aCopyWaitsForItsRateAndResumesAfterAnInterrupt() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 1).startAll()) {
      long index = takeLargeSnapshot(cluster);
      ShardReplica leader = cluster.leader();
      cluster.members.add(
          new Member("receiver", "abc", TestCluster.HOST + ":0", TestCluster.HOST + ":0"));
      Files.createDirectory(cluster.directory(1));
      ReplicaSetup target = cluster.setup(1);

      FutureTask<Boolean> slow =
          new FutureTask<>(() -> {
            ReplicaCopy.pull(
                target, leader.self(), index, List.of(leader.self()), () -> 1, () -> false);
            return true;
          });
      Thread thread = Thread.startVirtualThread(slow);
      await()
          .atMost(PATIENCE)
          .until(() -> slow.isDone() || LockSupport.getBlocker(thread) instanceof RateLimiter);
      thread.interrupt();
      assertThatThrownBy(slow::get).hasCauseInstanceOf(InterruptedException.class);

      pull(target, leader, index);
    }
  }

  @Test
  void theSuccessorOfALostVoterInstallsItsSnapshotAtFullSpeed() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3).startAll()) {
      long index = takeLargeSnapshot(cluster);
      ShardReplica leader = cluster.leader();
      Membership before = leader.membership().present();
      assertThat(ReplicaCopy.lacksVoter(leader, 3)).isFalse();
      assertThat(before.awaits(new Member("added", "abc", "host:1", "host:2"))).isFalse();
      int lost = (cluster.leaderIndex() + 1) % 3;
      cluster.stop(lost);
      await().atMost(PATIENCE).until(() -> ReplicaCopy.lacksVoter(leader, 3));

      cluster.limits = TestLimits.withPullRate(cluster.limits, 1);
      int place = cluster.startWiped(lost);
      ShardReplica successor = cluster.replica(place);
      // A piece that came before Ratis has told it of the members would be paid for for hours.
      cluster.answers.acquire();
      FutureTask<Boolean> joining =
          new FutureTask<>(() -> {
            change(leader, before.voters(), List.of(successor.self()));
            return true;
          });
      var _ = Thread.startVirtualThread(joining);
      try {
        await().atMost(PATIENCE).until(() -> successor.loaded().handle.awaitsSelf());
      } finally {
        cluster.answers.release();
      }

      assertThat(joining).succeedsWithin(PATIENCE);
      assertThat(successor.loaded().installer.installedIndex()).isGreaterThanOrEqualTo(index);
    }
  }

  /** Returns its index. */
  private static long takeLargeSnapshot(TestCluster cluster) throws Exception {
    // Incompressible, and several pieces long, since the first piece never waits.
    Random random = new Random(1);
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (int i = 0; i < 10_000; i++) {
      batch
          .series(Labels.of("__name__", "m" + Long.toHexString(random.nextLong())))
          .sample(TestCluster.START_MS, Double.doubleToRawLongBits(random.nextDouble()));
    }
    cluster.write(batch.build());
    ShardReplica leader = cluster.leader();
    long index = leader.awaitReadable(PATIENCE);
    leader.loaded().storage.snapshots().request(index);
    leader.wakeLoops();
    await().atMost(PATIENCE).until(() -> leader.status().snapshotIndex() >= index);
    return index;
  }

  private static ReplicaCopy.Offer awaitSnapshot(ShardReplica leader, String receiver) {
    return await()
        .atMost(PATIENCE)
        .until(() -> ReplicaCopy.offer(leader, receiver, PATIENCE), ReplicaCopy.Offer::hasSnapshot);
  }

  /** At a byte a second this would never end, were the copy not awaited. */
  private static void pull(ReplicaSetup target, ShardReplica leader, long index) throws Exception {
    ReplicaCopy.pull(target, leader.self(), index, List.of(leader.self()), () -> 1, () -> true);
  }

  private static void change(ShardReplica leader, List<Member> voters, List<Member> listeners)
      throws Exception {
    leader.membership().change(leader.membership().present(), voters, listeners, () -> true);
  }
}
