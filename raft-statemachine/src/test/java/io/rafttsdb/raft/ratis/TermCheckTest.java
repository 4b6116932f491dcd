package io.rafttsdb.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.raft.Relay;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.junit.jupiter.api.Test;

class TermCheckTest {
  private static final long TERM = 7;

  private final BlockingQueue<Long> answers = new LinkedBlockingQueue<>();

  private record Asked(Server member, TermCheck check) implements AutoCloseable {
    @Override
    public void close() {
      check.close();
      var _ = member.shutdownNow();
    }
  }

  private static NettyServerBuilder serving(ToLongFunction<RaftGroupId> terms) {
    return TermCheck.serve(
        listening(), terms, asked -> new GroupsAnswer(asked.number(), List.of()));
  }

  private static NettyServerBuilder listening() {
    return NettyServerBuilder.forAddress(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
  }

  private Asked ask(NettyServerBuilder builder, long round) throws IOException {
    Server member = builder.build().start();
    return ask(member, member.getListenSockets().getFirst(), round);
  }

  private Asked ask(Server member, SocketAddress address, long round) {
    TermCheck check =
        new TermCheck(
            TermCheckTest::question,
            NettyChannelBuilder.forAddress(address).usePlaintext().build(),
            answers::add);
    assertThat(check.ask(round)).isTrue();
    return new Asked(member, check);
  }

  private static AppendEntriesRequestProto question(long round) {
    return AppendEntriesRequestProto.newBuilder()
        .setServerRequest(
            RaftRpcRequestProto.newBuilder()
                .setCallId(round)
                .setRaftGroupId(
                    RaftGroupIdProto.newBuilder().setId(RaftGroupId.randomId().toByteString())))
        .setLeaderTerm(TERM)
        .build();
  }

  private long answer() throws InterruptedException {
    Long answer = answers.poll(30, TimeUnit.SECONDS);
    assertThat(answer).isNotNull();
    return answer;
  }

  @Test
  void aPeerWithoutALaterTermConfirmsEachRound() throws Exception {
    try (Asked asked = ask(serving(group -> TERM), 1)) {
      assertThat(answer()).isEqualTo(1);
      assertThat(asked.check.ask(2)).isTrue();
      assertThat(answer()).isEqualTo(2);
    }
  }

  @Test
  void aPeerInALaterTermDoesNotConfirm() throws Exception {
    try (Asked _ = ask(serving(group -> TERM + 1), 1)) {
      assertThat(answer()).isEqualTo(TermCheck.FAILED);
    }
  }

  @Test
  void aPeerWithoutTheGroupDoesNotConfirm() throws Exception {
    try (Asked _ = ask(serving(group -> -1), 1)) {
      assertThat(answer()).isEqualTo(TermCheck.FAILED);
    }
  }

  /** A member of an earlier release. */
  @Test
  void aPeerWithoutTheRpcGetsHeartbeats() throws Exception {
    try (Asked asked = ask(listening(), 1)) {
      assertThat(answer()).isEqualTo(TermCheck.FAILED);
      assertThat(asked.check.ask(2)).isFalse();
    }
  }

  /** As after a partition, when TCP waits long before it tries again. */
  @Test
  void aSlowPeerGetsHeartbeats() throws Exception {
    CountDownLatch late = new CountDownLatch(1);
    NettyServerBuilder member = serving(group -> answerAfter(late));
    try (Asked asked = ask(member, 1)) {
      await().until(() -> !asked.check.ask(2));
      late.countDown();
      assertThat(answer()).isEqualTo(1);
      assertThat(asked.check.ask(2)).isTrue();
      assertThat(answer()).isEqualTo(2);
    }
  }

  @Test
  void aSilentConnectionIsReplaced() throws Exception {
    Server member = serving(group -> TERM).build().start();
    InetSocketAddress target = (InetSocketAddress) member.getListenSockets().getFirst();
    try (Relay relay = new Relay(new InetSocketAddress(target.getAddress(), 0), target);
        Asked asked = ask(member, relay.address(), 1)) {
      assertThat(answer()).isEqualTo(1);
      relay.silenceOpenConnections();
      assertThat(asked.check.ask(2)).isTrue();
      asked.check.reconnectIfSilent(Duration.ZERO);
      await().until(() -> asked.check.ask(3));
      assertThat(answer()).isEqualTo(3);
    }
  }

  private static long answerAfter(CountDownLatch latch) {
    try {
      latch.await();
      return TERM;
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
