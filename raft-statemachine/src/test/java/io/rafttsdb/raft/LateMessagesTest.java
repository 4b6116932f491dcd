package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.NotificationProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceStub;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A follower whose leader is this test, which repeats and delays its messages. */
@Slow
class LateMessagesTest {
  private static final long TERM = 100;
  private static final String WITHIN_APPEND = "RaftServerImpl.appendEntries.logComplete";
  private static final String LOG_WORKER = "SegmentedRaftLogWorker.runWorker";

  private TestCluster cluster;
  private RaftServer.Division follower;
  private ManagedChannel channel;
  private RaftServerProtocolServiceStub stub;
  private TermIndex last;
  private int followerPlace;

  @BeforeEach
  void start(@TempDir Path root) throws Exception {
    cluster = new TestCluster(root, 2);
    cluster.startAll().awaitReady();
    cluster.write(TestCluster.batch("a", 0, 1));
    followerPlace = 1 - cluster.leaderIndex();
    cluster.stopAtOnce(1 - followerPlace);
    restartFollower();
    channel = NettyChannelBuilder.forTarget(follower.getPeer().getAddress()).usePlaintext().build();
    stub = RaftServerProtocolServiceGrpc.newStub(channel);
    last = follower.getRaftLog().getLastEntryTermIndex();
  }

  /** The stop takes a snapshot. */
  private void restartFollower() throws Exception {
    cluster.stop(followerPlace);
    follower = cluster.start(followerPlace).raft().division();
  }

  @AfterEach
  void stop() throws IOException {
    CodeInjectionForTesting.remove(LOG_WORKER);
    CodeInjectionForTesting.remove(WITHIN_APPEND);
    channel.shutdownNow();
    cluster.close();
  }

  @Test
  void aRepeatedAppendKeepsLaterMembers() throws Exception {
    append(TERM, members(1, TERM), members(2, TERM));
    append(TERM, members(1, TERM));
    assertMembersAreOfEntry(2);
  }

  @Test
  void anOutdatedOfferOfASnapshotChangesNoMembers() throws Exception {
    append(TERM, members(1, TERM), members(2, TERM));
    offer(TERM - 1, members(1, TERM - 1));
    offer(TERM, members(1, TERM));
    assertMembersAreOfEntry(2);
  }

  @Test
  void theMembersOfAnOfferStayUntilTheLogHasOthers() throws Exception {
    offer(TERM, members(5, TERM));
    LogEntryProto plain = LogProtoUtils.toLogEntryProto(0L, TERM, last.getIndex() + 1);
    append(TERM, plain);
    assertMembersAreOfEntry(0);

    append(TERM, plain, members(2, TERM));
    assertMembersAreOfEntry(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRepeatedAppendIsAcknowledgedOnlyOnceItIsForced(boolean replacesATail) throws Exception {
    if (replacesATail) {
      append(TERM - 1, members(1, TERM - 1), members(2, TERM - 1));
    }
    CompletableFuture<Boolean> diskWorks = new CompletableFuture<>();
    CodeInjectionForTesting.put(LOG_WORKER, (_, _, _) -> diskWorks.join());
    Future<AppendEntriesReplyProto> repeated;
    try {
      restartFollower();
      var _ = send(stub::appendEntries, request(TERM, members(1, TERM)));
      await().until(() -> follower.getRaftLog().getNextIndex() == last.getIndex() + 2);
      repeated = send(stub::appendEntries, request(TERM, members(1, TERM)));
      assertThatThrownBy(() -> repeated.get(1, TimeUnit.SECONDS))
          .isInstanceOf(TimeoutException.class);
    } finally {
      diskWorks.complete(true);
    }
    assertThat(repeated.get().getMatchIndex()).isEqualTo(last.getIndex() + 1);
  }

  @Test
  void aVoteWaitsForAnAppendInProgress() throws Exception {
    CompletableFuture<Boolean> goesOn = new CompletableFuture<>();
    CodeInjectionForTesting.put(WITHIN_APPEND, (_, _, _) -> goesOn.join());
    Future<RequestVoteReplyProto> vote;
    try {
      var _ = send(stub::appendEntries, request(TERM, members(1, TERM)));
      await().until(() -> follower.getRaftLog().getNextIndex() > last.getIndex() + 1);
      vote =
          RaftServerProtocolServiceGrpc.newFutureStub(channel)
              .requestVote(
                  RequestVoteRequestProto.newBuilder()
                      .setServerRequest(header())
                      .setCandidateTerm(TERM + 1)
                      .setCandidateLastEntry(last.toProto())
                      .build());
      assertThatThrownBy(() -> vote.get(500, TimeUnit.MILLISECONDS))
          .isInstanceOf(TimeoutException.class);
    } finally {
      goesOn.complete(true);
    }
    assertThat(vote.get().getServerReply().getSuccess()).isFalse();
  }

  private void assertMembersAreOfEntry(int place) {
    await()
        .atMost(Duration.ofSeconds(5))
        .untilAsserted(() ->
            assertThat(follower.getRaftConf().getLogEntryIndex())
                .isEqualTo(last.getIndex() + place));
  }

  private LogEntryProto members(int place, long term) {
    return LogProtoUtils.toLogEntryProto(follower.getRaftConf(), term, last.getIndex() + place);
  }

  private void append(long term, LogEntryProto... entries) throws Exception {
    assertThat(
            send(stub::appendEntries, request(term, entries)).get().getServerReply().getSuccess())
        .isTrue();
  }

  private AppendEntriesRequestProto request(long term, LogEntryProto... entries) {
    return AppendEntriesRequestProto.newBuilder()
        .setServerRequest(header())
        .setLeaderTerm(term)
        .setPreviousLog(last.toProto())
        .addAllEntries(List.of(entries))
        .build();
  }

  /** Of a snapshot that the follower does not need. */
  private void offer(long term, LogEntryProto members) throws Exception {
    send(
            stub::installSnapshot,
            InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(header())
                .setLeaderTerm(term)
                .setNotification(
                    NotificationProto.newBuilder()
                        .setFirstAvailableTermIndex(TermIndex.valueOf(1, 0).toProto()))
                .setLastRaftConfigurationLogEntryProto(members)
                .build())
        .get();
  }

  private RaftRpcRequestProto.Builder header() {
    RaftPeerId leader =
        follower.getRaftConf().getCurrentPeers().stream()
            .map(RaftPeer::getId)
            .filter(id -> !id.equals(follower.getId()))
            .findFirst()
            .orElseThrow();
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(leader.toByteString())
        .setReplyId(follower.getId().toByteString())
        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(follower.getMemberId().getGroupId()));
  }

  private static <Q, A> Future<A> send(
      Function<StreamObserver<A>, StreamObserver<Q>> method, Q request) {
    CompletableFuture<A> reply = new CompletableFuture<>();
    method
        .apply(
            new StreamObserver<A>() {
              @Override
              public void onNext(A answer) {
                reply.complete(answer);
              }

              @Override
              public void onError(Throwable failure) {
                reply.completeExceptionally(failure);
              }

              @Override
              public void onCompleted() {
                reply.cancel(false);
              }
            })
        .onNext(request);
    return reply.orTimeout(TestCluster.PATIENCE.toSeconds(), TimeUnit.SECONDS);
  }
}
