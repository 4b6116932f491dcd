package io.rafttsdb.raft;

import static io.rafttsdb.raft.TestCluster.PATIENCE;
import static io.rafttsdb.raft.TestCluster.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.raft.ratis.Elections;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The rules of a vote. {@link MembershipTest} has the elections that need it. */
@Slow
class OutdatedVoterTest {
  private static final TermIndex OLDER = TermIndex.valueOf(1, 0);
  private static final TermIndex NEWER = TermIndex.valueOf(90, 1_000);

  @Test
  void anUnknownCandidateGetsAVoteOnlyByTheRulesOfRaft(@TempDir Path root) throws Exception {
    try (TestCluster cluster = new TestCluster(root, 2)) {
      cluster.startAll().awaitReady();
      cluster.write(batch("a", 0, 1));
      int leader = cluster.leaderIndex();
      ShardReplica voter = cluster.replica(1 - leader);
      assertThat(grants(cluster.replica(leader), ask("x", 100, NEWER))).as("as leader").isFalse();
      assertThat(grants(voter, ask("x", 100, NEWER))).as("under a leader").isFalse();

      cluster.stop(leader);
      await().atMost(PATIENCE).until(() -> grants(voter, ask("y", 100, NEWER).setPreVote(true)));
      assertThat(grants(voter, ask("y", 100, OLDER))).as("for an older log").isFalse();
      assertThat(voter.status().term()).isLessThan(100);
      assertThat(grants(voter, ask("x", 100, NEWER))).isTrue();

      cluster.stop(1 - leader);
      cluster.start(1 - leader);
      ShardReplica restarted = cluster.replica(1 - leader);
      assertThat(grants(restarted, ask("y", 100, NEWER))).as("twice in a term").isFalse();
      assertThat(grants(restarted, ask("x", 99, NEWER))).as("in a past term").isFalse();
      assertThat(grants(restarted, ask("x", 100, NEWER))).isTrue();
      assertThat(grants(restarted, ask("y", 101, NEWER))).isTrue();

      // Otherwise its election thread, which takes no lock, could vote for itself in the same term.
      RaftServer.Division division = restarted.raft().division();
      synchronized (division) {
        if (division.getInfo().isFollower()) {
          Method stand = division.getClass().getDeclaredMethod("changeToCandidate", boolean.class);
          stand.setAccessible(true);
          stand.invoke(division, false);
        }
        assertThat(grants(restarted, ask("y", 101, NEWER))).isTrue();
        assertThat(division.getInfo().isCandidate()).as("a candidate after its vote").isFalse();
      }
    }
  }

  @Test
  void aListenerNoticesTheSilenceOfALeaderThatItDoesNotKnow(@TempDir Path root) throws Exception {
    try (TestCluster cluster = new TestCluster(root, 1)) {
      cluster.startAll().awaitReady();
      int place = cluster.startStranger();
      RaftGroupAdmin admin = cluster.leader().membership();
      List<Member> listeners = List.of(cluster.members.get(place));
      await()
          .atMost(PATIENCE)
          .ignoreException(ReplicaFailure.Unavailable.class)
          .untilAsserted(
              () -> admin.change(admin.present(), admin.present().voters(), listeners, () -> true));
      cluster.replica(place).awaitReadable(PATIENCE);
      cluster.stop(0);
      ShardReplica listener = cluster.replica(place);

      sendHeartbeat(listener.raft().division(), "x", 99);
      await("a vote").atMost(PATIENCE).until(() -> grants(listener, ask("y", 100, NEWER)));

      cluster.stop(place);
      RaftGroupAdmin restarted = cluster.start(place).membership();
      await("silence").atMost(PATIENCE).until(() -> restarted.leaderSilenceMs() > 0);
    }
  }

  private static void sendHeartbeat(RaftServer.Division to, String leader, long term)
      throws IOException {
    to.getRaftServer()
        .appendEntries(
            AppendEntriesRequestProto.newBuilder()
                .setServerRequest(
                    RaftRpcRequestProto.newBuilder()
                        .setRequestorId(RaftPeerId.valueOf(leader).toByteString())
                        .setRaftGroupId(
                            ProtoUtils.toRaftGroupIdProtoBuilder(to.getMemberId().getGroupId())))
                .setLeaderTerm(term)
                .build());
  }

  private static RequestVoteRequestProto.Builder ask(String candidate, long term, TermIndex last) {
    return RequestVoteRequestProto.newBuilder()
        .setServerRequest(
            RaftRpcRequestProto.newBuilder()
                .setRequestorId(RaftPeerId.valueOf(candidate).toByteString()))
        .setCandidateTerm(term)
        .setCandidateLastEntry(last.toProto());
  }

  private static boolean grants(ShardReplica voter, RequestVoteRequestProto.Builder request)
      throws IOException {
    return Elections.grants(voter.raft().division(), request.build());
  }
}
