package io.rafttsdb.raft;

import static io.rafttsdb.raft.TestCluster.PATIENCE;
import static io.rafttsdb.raft.TestCluster.START_MS;
import static io.rafttsdb.raft.TestCluster.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Replicas whose refs are shifted by a series that the log does not have. The periodic consistency
 * check is off, and no snapshot is due.
 */
@Slow
class DecisionCheckTest {
  @TempDir private Path root;

  @SuppressWarnings("NullAway.Init") // each test starts one
  private TestCluster cluster;

  private void start(int size) throws Exception {
    cluster = new TestCluster(root, size);
    cluster.startAll().awaitReady();
    cluster.write(batch("first", 0, 0));
  }

  private void shiftRefs(int node) {
    cluster.assertEqualStates(); // so that the apply thread is idle
    cluster.replica(node).loaded().storage.append(batch("only_on_" + node, 0, 1));
  }

  private static long refOf(ShardReplica replica, String series) {
    return replica.storage().refOf(Labels.of("__name__", series));
  }

  private static SampleBatch byRef(ShardReplica leader, String series, long offsetMs) {
    return new SampleBatch.Builder()
        .series(refOf(leader, series))
        .sample(START_MS + offsetMs, 1)
        .build();
  }

  private static long newestOffsetMs(ShardReplica replica, String series) {
    return replica.storage().newestMsOf(refOf(replica, series)) - START_MS;
  }

  private static double metric(ShardReplica replica, String name) {
    return replica.metrics().stream()
        .filter(metric -> metric.name().equals(name))
        .findFirst()
        .orElseThrow()
        .value()
        .getAsDouble();
  }

  /** Does what a node does with a replica that has diverged. */
  private void heal(int node) throws Exception {
    ShardReplica wrong = cluster.replica(node);
    await().atMost(PATIENCE).until(wrong::isDiverged);
    assertThat(wrong.status().ready()).isFalse();
    assertThat(wrong.takesWrites()).isFalse();
    assertThat(wrong.whyNotAnswering()).isNotEmpty();
    await().atMost(PATIENCE).until(wrong::isReplaced);
    assertThat(cluster.running()).filteredOn(ShardReplica::isDiverged).containsExactly(wrong);
    assertThat(metric(cluster.leader(), "state_checks_diverged_total")).isPositive();
    cluster.stop(node);
    cluster.start(node);
    cluster.awaitReady();
    cluster.assertEqualStates();
  }

  @Test
  void aFollowerDetectsDivergenceWithoutFurtherEntries() throws Exception {
    start(3);
    int wrong = (cluster.leaderIndex() + 1) % 3;
    shiftRefs(wrong);
    cluster.write(batch("temperature", 0, 20));
    heal(wrong);
    assertThat(refOf(cluster.replica(wrong), "only_on_" + wrong)).isEqualTo(SampleBatch.NO_REF);
  }

  @Test
  void whatALeaderWithShiftedRefsAcknowledgedIsKeptUnderItsOwnLabels() throws Exception {
    start(3);
    int wrong = cluster.leaderIndex();
    ShardReplica leader = cluster.replica(wrong);
    cluster.withholdDigests = true;
    shiftRefs(wrong);
    cluster.write(batch("temperature", 0, 20));
    cluster.write(batch("balance", 0, 5000));
    assertThat(TestCluster.append(leader, byRef(leader, "temperature", 1000)).get())
        .isInstanceOf(AppendResult.Applied.class);

    // The followers have seen the leader's stamp, and can't tell yet who is right.
    ShardReplica follower = cluster.replica((wrong + 1) % 3);
    assertThatThrownBy(() -> follower.awaitReadable(Duration.ofMillis(300)))
        .isInstanceOf(Unavailable.class);
    cluster.withholdDigests = false;
    heal(wrong);
    assertThat(cluster.running())
        .allSatisfy(replica -> {
          assertThat(newestOffsetMs(replica, "temperature")).isEqualTo(1000);
          assertThat(newestOffsetMs(replica, "balance")).isZero();
        });
  }

  @Test
  void aRestartedNodeTakesWritesOnlyOnceAMajorityHasConfirmedItsState() throws Exception {
    start(3);
    ShardReplica first = cluster.leader();
    int restarted = (cluster.leaderIndex() + 1) % 3;
    int other = (restarted + 1) % 3;
    cluster.withholdDigests = true;
    cluster.stop(restarted);
    ShardReplica unverified = cluster.start(restarted);
    unverified.awaitReadable(PATIENCE);
    // If the stop has lost a reply, only another entry tells the leader how far that node is.
    assertThat(cluster.write(batch("b", 0, 0))).isInstanceOf(AppendResult.Applied.class);
    first.membership().transfer(unverified.self(), PATIENCE);
    await().atMost(PATIENCE).until(unverified::isReadyLeader);
    assertThatThrownBy(() -> TestCluster.append(unverified, batch("a", 0, 0)).get())
        .hasMessageContaining("waiting for a majority to confirm");
    Member silent = cluster.members.get(other);
    await()
        .atMost(PATIENCE)
        .untilAsserted(() ->
            assertThat(unverified.status().reason())
                .contains(
                    "can't ask " + silent.name() + " at its HTTP port " + silent.httpAddress()));

    // A node that was verified earlier takes over without asking anybody.
    unverified.membership().transfer(cluster.members.get(other), PATIENCE);
    assertThat(cluster.write(batch("a", 0, 0))).isInstanceOf(AppendResult.Applied.class);

    cluster.withholdDigests = false;
    cluster.awaitReady();
  }

  @Test
  void aTieReplacesNoStateUntilTheThirdNodeReturns() throws Exception {
    start(3);
    int wrong = (cluster.leaderIndex() + 1) % 3;
    int absent = (wrong + 1) % 3;
    cluster.stop(absent);
    shiftRefs(wrong);
    cluster.write(batch("temperature", 0, 20));
    await()
        .atMost(PATIENCE)
        .until(() -> cluster.running().stream().allMatch(each -> metric(each, "state_split") == 1));
    assertThat(cluster.running()).noneMatch(ShardReplica::isDiverged);
    cluster.write(byRef(cluster.leader(), "temperature", 1000));
    cluster.start(absent);
    heal(wrong);
    assertThat(newestOffsetMs(cluster.replica(wrong), "temperature")).isEqualTo(1000);
    await()
        .atMost(PATIENCE)
        .until(() -> cluster.running().stream().allMatch(each -> metric(each, "state_split") == 0));
  }

  @Test
  void aFollowerThatIsBehindTheMajoritysSnapshotCatchesUpFirst() throws Exception {
    cluster = new TestCluster(root, 3);
    try (Relay first = cluster.putRelayBefore(0);
        Relay second = cluster.putRelayBefore(1)) {
      cluster.startAll().awaitReady();
      int wrong = cluster.leaderIndex() == 0 ? 1 : 0;
      cluster.stop(wrong); // so that it has a snapshot of its own
      ShardReplica follower = cluster.start(wrong);
      cluster.awaitReady();
      cluster.withholdSnapshots = true;
      shiftRefs(wrong);
      cluster.write(batch("temperature", 0, 20));
      await().atMost(PATIENCE).until(follower::isDiverged);
      (wrong == 0 ? first : second).silenceOpenConnections();
      cluster.write(batch("temperature", 1, 20));
      long index = cluster.leader().status().appliedIndex();
      for (ShardReplica other : List.of(cluster.replica(1 - wrong), cluster.replica(2))) {
        await()
            .atMost(PATIENCE)
            .until(() -> {
              other.loaded().storage.snapshots().request(index);
              return other.status().snapshotIndex() >= index;
            });
      }
      cluster.withholdSnapshots = false;
      heal(wrong);
      assertThat(cluster.directory(wrong).resolve("snapshots/diverged/head")).isRegularFile();
    }
  }

  @Test
  void aPollEndsWhenItsVotersChange() throws Exception {
    start(2);
    ShardReplica leader = cluster.leader();
    int other = 1 - cluster.leaderIndex();
    cluster.withholdDigests = true;
    shiftRefs(other);
    cluster.write(batch("temperature", 0, 20));
    cluster.write(batch("temperature", 1, 20));
    ShardReplica follower = cluster.replica(other);
    await().atMost(PATIENCE).until(() -> !follower.whyNotAnswering().isEmpty());
    follower.awaitMembers(PATIENCE);

    // One against one becomes a listener against the only voter.
    RaftGroupAdmin admin = leader.membership();
    admin.change(admin.present(), List.of(leader.self()), List.of(follower.self()), () -> true);
    cluster.withholdDigests = false;
    await().atMost(PATIENCE).until(follower::isReplaced);
  }

  @Test
  void aSingleNodeThatReplaysDifferentlyStoresNothingUnderWrongLabelsAndSaysSo() throws Exception {
    start(1);
    shiftRefs(0);
    cluster.write(batch("temperature", 0, 20));
    cluster.write(batch("balance", 0, 5000));
    cluster.write(byRef(cluster.leader(), "temperature", 1000));
    assertThat(cluster.leader().checks().warning()).isEmpty();
    cluster.stop(0);
    deleteSnapshots(); // as after a kill

    ShardReplica replica = cluster.start(0);
    await()
        .atMost(PATIENCE)
        .until(() -> replica.checks().warning().contains("samples may be missing"));
    cluster.awaitReady();
    assertThat(newestOffsetMs(replica, "balance")).isZero();
    assertThat(metric(replica, "raft_wrong_labels_total")).isOne();
    assertThat(metric(replica, "state_replay_differs")).isOne();
    cluster.write(byRef(replica, "temperature", 2000));
    assertThat(newestOffsetMs(replica, "temperature")).isEqualTo(2000);
  }

  private void deleteSnapshots() throws IOException {
    try (Stream<Path> files = Files.walk(cluster.directory(0).resolve("snapshots"))) {
      for (Path file : files.toList().reversed()) {
        Files.delete(file);
      }
    }
  }

  @AfterEach
  void close() throws IOException {
    cluster.close();
    assertThat(cluster.failures).isEmpty();
  }
}
