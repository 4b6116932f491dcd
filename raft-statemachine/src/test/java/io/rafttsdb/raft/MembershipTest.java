package io.rafttsdb.raft;

import static io.rafttsdb.raft.TestCluster.PATIENCE;
import static io.rafttsdb.raft.TestCluster.batch;
import static io.rafttsdb.raft.TestCluster.samples;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.ratis.Elections;
import io.rafttsdb.testing.Slow;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members come and go while a writer writes; what was acknowledged is on each of them. */
@Slow
class MembershipTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  @TempDir Path root;
  private TestCluster cluster;

  @AfterEach
  void close() throws Exception {
    cluster.close();
  }

  @BeforeEach
  void makeCluster() throws Exception {
    cluster = new TestCluster(root, 3);
  }

  /** Writes one sample after the other by the present leader, each until it is acknowledged. */
  private final class Writer implements AutoCloseable {
    private final AtomicInteger acknowledged = new AtomicInteger();
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private volatile boolean stopped;

    Writer() {
      Thread.ofVirtual()
          .start(() -> {
            try {
              while (!stopped) {
                cluster.write(batch("written", acknowledged.get(), acknowledged.get()));
                acknowledged.incrementAndGet();
              }
              done.complete(null);
            } catch (RuntimeException | Error e) {
              done.completeExceptionally(e);
            }
          });
    }

    void awaitMore(int count) {
      int before = acknowledged.get();
      await().atMost(PATIENCE).until(() -> done.isDone() || acknowledged.get() >= before + count);
      assertThat(done).isNotDone();
    }

    /** Stops, and compares what every member has with what was acknowledged. */
    void stopAndCheck() {
      close();
      cluster.assertEqualStates();
      assertThat(cluster.running())
          .allSatisfy(r -> assertThat(samples(r)).isEqualTo(acknowledged.get()));
      assertThat(cluster.failures).isEmpty();
    }

    @Override
    public void close() {
      stopped = true;
      done.join();
    }
  }

  private static ReplicaLimits quickElections(ReplicaLimits limits) {
    return TestLimits.withElection(limits, Duration.ofMillis(600), Duration.ofMillis(1200));
  }

  private void change(List<Member> voters, List<Member> listeners) throws Exception {
    RaftGroupAdmin admin = cluster.leader().membership();
    admin.change(admin.present(), voters, listeners, () -> true);
  }

  private List<Member> votersWith(int place) {
    List<Member> voters = new ArrayList<>(cluster.leader().membership().present().voters());
    voters.add(cluster.members.get(place));
    return voters;
  }

  private List<Member> votersWithout(int place) {
    List<Member> voters = new ArrayList<>(cluster.leader().membership().present().voters());
    voters.removeIf(voter -> voter.id().equals(cluster.members.get(place).id()));
    return voters;
  }

  private void makeListener(int place) throws Exception {
    change(cluster.leader().membership().present().voters(), List.of(cluster.members.get(place)));
    long commit = cluster.leader().status().commitIndex();
    await().atMost(PATIENCE).until(() -> cluster.replica(place).status().appliedIndex() >= commit);
  }

  private void makeVoter(int place) throws Exception {
    makeListener(place);
    change(votersWith(place), List.of());
    await()
        .atMost(PATIENCE)
        .until(() -> cluster.replica(place).status().role() == ReplicaStatus.Role.FOLLOWER);
  }

  /**
   * Stops followers, and begins a change that can't commit without them. On a busy machine the
   * leader may step down first; then they run again, for another attempt.
   */
  private boolean beginsChange(int attempt, List<Member> voters, int... stopped) throws Exception {
    assertThat(attempt).as("attempts to begin a change").isLessThan(10);
    RaftGroupAdmin admin = cluster.leader().membership();
    for (int place : stopped) {
      cluster.stop(place);
    }
    assertThatThrownBy(() -> admin.change(admin.present(), voters, List.of(), () -> true))
        .isInstanceOf(ReplicaFailure.class);
    if (!admin.present().settled()) {
      return true;
    }
    for (int place : stopped) {
      cluster.start(place);
    }
    cluster.write(batch("attempts", attempt, 1));
    return false;
  }

  private void handOver(int to) throws Exception {
    cluster.leader().membership().transfer(cluster.members.get(to), LIMIT);
    await().atMost(PATIENCE).until(() -> cluster.leaderIndex() == to);
  }

  @Test
  void aLeaderElectedDuringARemovalStopsReplicatingToTheRemovedMember() throws Exception {
    cluster.startAll().awaitReady();
    int staying;
    int leaving;
    int attempt = 0;
    do {
      int leader = cluster.leaderIndex();
      staying = (leader + 1) % 3;
      leaving = (leader + 2) % 3;
    } while (!beginsChange(++attempt, votersWithout(leaving), leaving, staying));

    cluster.start(staying);

    await()
        .atMost(LIMIT.multipliedBy(2))
        .untilAsserted(() -> assertThat(cluster.leader().membership().contacts()).hasSize(1));
  }

  @Test
  void aLeaderCanBeElectedDuringAPromotion() throws Exception {
    cluster = new TestCluster(root, 2);
    cluster.startAll().awaitReady();
    int third = cluster.startStranger();
    makeListener(third);
    int follower;
    int attempt = 0;
    do {
      follower = 1 - cluster.leaderIndex();
    } while (!beginsChange(++attempt, votersWith(third), follower));

    cluster.start(follower);

    await()
        .atMost(LIMIT)
        .until(() -> cluster.replica(third).status().role() == ReplicaStatus.Role.FOLLOWER);
    cluster.stop(1 - cluster.leaderIndex()); // so that the new voter must be counted
    cluster.write(batch("written", 1, 1));
  }

  @Test
  void aChangingMemberIsNeverAheadOfTheOnlyStayingFollowerThatRuns() throws Exception {
    cluster.startAll().awaitReady();
    int fourth = cluster.startStranger();
    makeListener(fourth);
    List<Member> three = votersWithout(fourth);
    ShardReplica staying = cluster.replica((cluster.leaderIndex() + 1) % 3);
    cluster.stop((cluster.leaderIndex() + 2) % 3);
    List<Long> leads = new CopyOnWriteArrayList<>();
    String changing = cluster.members.get(fourth).id();
    CodeInjectionForTesting.put(
        GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST,
        (_, _, sent) -> {
          if (sent[0] instanceof AppendEntriesRequestProto request
              && request.getServerRequest().getReplyId().toStringUtf8().equals(changing)) {
            long stored = staying.raft().division().getRaftLog().getFlushIndex();
            request.getEntriesList().stream()
                .filter(LogEntryProto::hasConfigurationEntry)
                .forEach(entry -> leads.add(entry.getIndex() - stored));
          }
          return true;
        });
    try (Writer writer = new Writer()) {
      change(votersWith(fourth), List.of());
      writer.awaitMore(10);
      change(three, List.of(cluster.members.get(fourth)));
      writer.stopAndCheck();
    } finally {
      CodeInjectionForTesting.remove(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST);
    }
    assertThat(leads).hasSizeGreaterThanOrEqualTo(4).allMatch(lead -> lead <= 0);
  }

  @Test
  void aVoterThatMissedAMoveElectsTheNewVoter() throws Exception {
    cluster.limits = SnapshotTest.smallLimits();
    cluster.startAll().awaitReady();
    int leader = cluster.leaderIndex();
    int absent = (leader + 1) % 3;
    int leaving = (leader + 2) % 3;
    try (Writer writer = new Writer()) {
      writer.awaitMore(10);
      cluster.stop(absent);
      int arriving = cluster.startStranger();
      makeVoter(arriving);
      change(votersWithout(leaving), List.of());
      cluster.stop(leaving);
      long moved = cluster.leader().status().commitIndex();
      await("the absent voter to need a snapshot")
          .atMost(PATIENCE)
          .until(() ->
              cluster.replica(arriving).raft().division().getRaftLog().getStartIndex() > moved);
      cluster.stop(leader);

      cluster.start(absent);

      writer.awaitMore(10);
      writer.stopAndCheck();
    }
  }

  @Test
  void aListenerThatMissedItsPromotionVotes() throws Exception {
    cluster.startAll().awaitReady();
    int fourth = cluster.startStranger();
    makeListener(fourth);
    cluster.stop(fourth);
    change(votersWith(fourth), List.of());
    cluster.write(batch("written", 0, 0));
    cluster.stop(cluster.leaderIndex());

    cluster.start(fourth);

    cluster.write(batch("written", 1, 1));
    cluster.assertEqualStates();
  }

  /** The deadlock itself needs the timer to wake up within the append that promotes the node. */
  @Test
  void aListenerDoesNotWaitForItsTimerWhenItBecomesAVoter() throws Exception {
    cluster = new TestCluster(root, 1);
    cluster.startAll().awaitReady();
    int second = cluster.startStranger();
    makeListener(second);
    var division = cluster.replica(second).raft().division();
    await()
        .atMost(PATIENCE)
        .until(() -> Elections.timerEnd(division).filter(CompletableFuture::isDone).isPresent());
    makeVoter(second);
    await()
        .atMost(PATIENCE)
        .until(() -> Elections.timerEnd(division).filter(end -> !end.isDone()).isPresent());
  }

  @Test
  void aClusterGrowsFromOneToThreeNodesDuringWrites() throws Exception {
    cluster = new TestCluster(root, 1);
    cluster.startAll().awaitReady();
    try (Writer writer = new Writer()) {
      writer.awaitMore(10);
      int second = cluster.startStranger();
      makeListener(second);
      assertThat(cluster.replica(second).status().role()).isEqualTo(ReplicaStatus.Role.LISTENER);
      cluster.replica(second).awaitReadable(PATIENCE);
      makeVoter(second);
      int third = cluster.startStranger();
      makeVoter(third);
      writer.awaitMore(10);

      Membership seen = cluster.replica(third).membership().present();
      assertThat(seen.settled()).isTrue();
      assertThat(seen.voters()).containsExactlyElementsOf(cluster.members); // addresses too
      assertThat(seen.listeners()).isEmpty();
      handOver(third);
      writer.awaitMore(10);
      writer.stopAndCheck();
    }
    cluster.stop(0);
    cluster.write(batch("afterwards", 0, 0)); // two of three are a majority now
    cluster.stop(1);
    cluster.start(1); // and know each other after a restart
    cluster.write(batch("afterwards", 1, 0));
    assertThat(cluster.replica(1).membership().present().voters())
        .containsExactlyElementsOf(cluster.members);
  }

  @Test
  void aJoinThatStallsLeavesAnEarlierNewcomerConnected() throws Exception {
    cluster = new TestCluster(root, 1);
    cluster.startAll().awaitReady();
    int second = cluster.startStranger();
    // On a busy machine the first connection may take longer than Ratis waits.
    await()
        .atMost(PATIENCE)
        .ignoreException(Unavailable.class)
        .untilAsserted(() -> makeListener(second));
    change(votersWith(second), List.of());
    ShardReplica leader = cluster.leader();
    try (ServerSocket mute = new ServerSocket(0, 50, InetAddress.ofLiteral(TestCluster.HOST))) {
      String address = TestCluster.HOST + ":" + mute.getLocalPort();
      List<Member> stalled = List.of(new Member("stalled", "abc", address, address));
      assertThatThrownBy(() -> change(leader.membership().present().voters(), stalled))
          .hasMessageContaining("NOPROGRESS");
    }
    assertThat(leader.membership().contacts()).containsOnlyKeys(cluster.members.get(second).id());
    cluster.write(batch("afterwards", 0, 0));
  }

  @Test
  void lastingListenersKeepUpAfterAFailedJoinAndADeadOneFailsNoJoin() throws Exception {
    cluster = new TestCluster(root, 1);
    cluster.startAll().awaitReady();
    int dead = addListener();
    cluster.stop(dead);
    int alive = addListener();
    Membership before = cluster.leader().membership().present();
    try (ServerSocket mute = new ServerSocket(0, 50, InetAddress.ofLiteral(TestCluster.HOST))) {
      String address = TestCluster.HOST + ":" + mute.getLocalPort();
      List<Member> listeners = new ArrayList<>(before.listeners());
      listeners.add(new Member("stalled", "abc", address, address));
      assertThatThrownBy(() -> change(before.voters(), listeners))
          .hasMessageContaining("NOPROGRESS");
    }
    cluster.start(dead);
    cluster.write(batch("afterwards", 0, 0));
    long written = cluster.leader().storage().publishedIndex();
    for (int place : List.of(alive, dead)) {
      assertThat(cluster.replica(place).awaitReadable(PATIENCE)).isGreaterThanOrEqualTo(written);
      await().atMost(PATIENCE).until(() -> cluster.replica(place).status().ready());
    }
    assertThat(cluster.leader().membership().present().listeners()).hasSize(2);
  }

  private int addListener() throws Exception {
    int place = cluster.startStranger();
    Membership now = cluster.leader().membership().present();
    List<Member> listeners = new ArrayList<>(now.listeners());
    listeners.add(cluster.members.get(place));
    await()
        .atMost(PATIENCE)
        .ignoreException(Unavailable.class)
        .untilAsserted(() -> change(now.voters(), listeners));
    cluster.replica(place).awaitReadable(PATIENCE);
    return place;
  }

  @Test
  void aNewMemberBeginsWithASnapshotWhereTheLogIsGone() throws Exception {
    cluster.limits = SnapshotTest.smallLimits();
    cluster.startAll().awaitReady();
    try (Writer writer = new Writer()) {
      await()
          .atMost(PATIENCE)
          .until(() ->
              cluster.running().stream()
                  .allMatch(r -> r.raft().division().getRaftLog().getStartIndex() > 40));
      int fourth = cluster.startStranger();
      makeVoter(fourth);
      writer.awaitMore(10);
      cluster.stop(fourth);
      cluster.start(fourth);
      cluster.replica(fourth).awaitReadable(PATIENCE);
      assertThat(cluster.replica(fourth).membership().present().voters()).hasSize(4);
      writer.stopAndCheck();
    }
  }

  /** Its first membership is under way when it restarts: it knows the others and not itself. */
  @Test
  void aNodeRestartedWhileJoiningFinishesAfterAnotherRestart() throws Exception {
    cluster.limits = quickElections(SnapshotTest.smallLimits());
    cluster.startAll().awaitReady();
    try (Writer writer = new Writer()) {
      await()
          .atMost(PATIENCE)
          .until(() ->
              cluster.running().stream()
                  .allMatch(r -> r.raft().division().getRaftLog().getStartIndex() > 40));
      cluster.withholdSnapshots = true;
      int fourth = cluster.startStranger();
      Member node = cluster.members.get(fourth);
      RaftGroupAdmin admin = cluster.leader().membership();
      Membership three = admin.present();
      AtomicBoolean gone = new AtomicBoolean();
      AtomicReference<Exception> failure = new AtomicReference<>();
      Thread change =
          Thread.ofVirtual()
              .start(() -> {
                try {
                  admin.change(three, three.voters(), List.of(node), () -> !gone.get());
                } catch (ReplicaFailure | InterruptedException e) {
                  failure.set(e);
                }
              });
      await()
          .atMost(PATIENCE)
          .until(() -> !cluster.replica(fourth).membership().present().contains(node.id()));
      cluster.stop(fourth);
      gone.set(true);
      change.join();
      assertThat(failure.get()).isInstanceOf(Unavailable.class).hasMessageContaining("timed out");
      cluster.withholdSnapshots = false;
      cluster.start(fourth);
      assertThat(cluster.replica(fourth).isWaitingToBegin()).isTrue();
      makeListener(fourth);
      assertThat(cluster.replica(fourth).isWaitingToBegin()).isTrue();
      assertThat(cluster.replica(fourth).membership().present().contains(node.id())).isTrue();
      cluster.stop(fourth);
      cluster.start(fourth);
      makeVoter(fourth);
      handOver(fourth);
      writer.awaitMore(10);
      writer.stopAndCheck();
    }
  }

  @Test
  void aLeaderHandsOverAndLeavesWithoutDisruption() throws Exception {
    cluster.startAll().awaitReady();
    try (Writer writer = new Writer()) {
      writer.awaitMore(10);
      int first = cluster.leaderIndex();
      ShardReplica leaving = cluster.replica(first);
      handOver((first + 1) % 3);
      long term = cluster.leader().status().term();
      change(votersWithout(first), List.of());
      await().atMost(PATIENCE).until(leaving::isDismissed);
      assertThat(leaving.status().reason()).contains("this node is not a member");
      cluster.stop(first);
      writer.awaitMore(10);
      assertThat(cluster.leader().status().term()).isEqualTo(term);
      writer.stopAndCheck();
    }
  }

  @Test
  void aWipedVoterCountsForNothingUntilItsNewIncarnationIsAVoter() throws Exception {
    cluster.startAll().awaitReady();
    int leader = cluster.leaderIndex();
    int wiped = (leader + 1) % 3;
    int other = (leader + 2) % 3;
    cluster.write(batch("before", 0, 0));
    cluster.stop(wiped);
    cluster.stop(other);
    int incarnation = cluster.startWiped(wiped);

    // Its address and name are those of a voter, whose acknowledgement would be a majority.
    CompletableFuture<?> write = TestCluster.append(cluster.replica(leader), batch("lost", 0, 0));
    await().atMost(PATIENCE).until(() -> write.isDone() || !cluster.replica(leader).isLeader());
    assertThatThrownBy(write::get)
        .isInstanceOf(ExecutionException.class)
        .hasCauseInstanceOf(Unavailable.class);
    assertThat(cluster.replica(incarnation).status().appliedIndex()).isEqualTo(-1);
    assertThat(cluster.replica(incarnation).status().term()).isZero();

    cluster.start(other);
    try (Writer writer = new Writer()) {
      writer.awaitMore(10);
      makeListener(incarnation);
      change(votersWithout(wiped), List.of(cluster.members.get(incarnation)));
      change(votersWith(incarnation), List.of());
      writer.awaitMore(10);
    }
    cluster.stop(other);
    cluster.write(batch("afterwards", 0, 0));
    cluster.assertEqualStates();
    assertThat(cluster.failures).isEmpty();
  }

  @Test
  void aChangeThatWasDecidedByAnOlderMembershipIsRefused() throws Exception {
    cluster.startAll().awaitReady();
    RaftGroupAdmin admin = cluster.leader().membership();
    Membership three = admin.present();
    int leader = cluster.leaderIndex();
    change(votersWithout((leader + 1) % 3), List.of());
    assertThatThrownBy(() -> admin.change(three, three.voters(), List.of(), () -> true))
        .isInstanceOf(Unavailable.class);
    assertThat(admin.present().voters()).hasSize(2);
  }
}
