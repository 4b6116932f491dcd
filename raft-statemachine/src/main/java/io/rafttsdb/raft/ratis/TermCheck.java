package io.rafttsdb.raft.ratis;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.ToLongFunction;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallExecutorSupplier;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.protobuf.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * A leader's question to one follower: has it seen a later term? If not, it has not helped elect a
 * later leader, so its answer is as good as a heartbeat reply. It takes one message each way and
 * runs only on network threads, whereas a heartbeat passes through four more threads.
 *
 * <p>One question is in flight at a time. A follower that is unreachable, or whose release lacks
 * this service, gets heartbeats instead and is asked again a second later. A follower whose answer
 * is late gets heartbeats until it arrives. Thread-safe.
 */
final class TermCheck implements AutoCloseable {
  private static final String SERVICE = "rafttsdb.TermCheck";

  /** This connection may be silent while that of the heartbeats works. */
  private static final Duration PATIENCE = Duration.ofMillis(100);

  private static final MethodDescriptor<AppendEntriesRequestProto, AppendEntriesReplyProto> ASK =
      MethodDescriptor.<AppendEntriesRequestProto, AppendEntriesReplyProto>newBuilder()
          .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
          .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, "ask"))
          .setRequestMarshaller(
              ProtoUtils.marshaller(AppendEntriesRequestProto.getDefaultInstance()))
          .setResponseMarshaller(
              ProtoUtils.marshaller(AppendEntriesReplyProto.getDefaultInstance()))
          .build();

  /** A reader's question about many groups at once; see {@link ReadRounds}. */
  static final MethodDescriptor<GroupsQuestion, GroupsAnswer> ASK_GROUPS =
      MethodDescriptor.newBuilder(GroupsQuestion.CODEC, GroupsAnswer.CODEC)
          .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
          .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, "askGroups"))
          .build();

  /** Reported in place of a round number if no answer will come, or the follower refused. */
  static final long FAILED = -1;

  /** Builds the request of a round. */
  @FunctionalInterface
  interface Question {

    /** Has the leader's term, and the round as call id; null if this node no longer leads. */
    @Nullable AppendEntriesRequestProto of(long round);
  }

  private final Question question;
  private final QuestionStream<AppendEntriesRequestProto, AppendEntriesReplyProto> stream;

  /** {@code listener} gets the round that an answer confirms, or {@link #FAILED}. */
  TermCheck(Question question, ManagedChannel channel, LongConsumer listener) {
    this.question = question;
    this.stream =
        new QuestionStream<>(
            ASK,
            channel,
            () -> PATIENCE,
            reply ->
                listener.accept(
                    reply
                        .map(AppendEntriesReplyProto::getServerReply)
                        .filter(RaftRpcReplyProto::getSuccess)
                        .map(RaftRpcReplyProto::getCallId)
                        .orElse(FAILED)));
  }

  /** Sends a round's question unless an earlier one is pending; false if a heartbeat is needed. */
  boolean ask(long round) {
    return stream.ask(() -> question.of(round));
  }

  void reconnectIfSilent(Duration limit) {
    stream.reconnectIfSilent(limit);
  }

  void reconnect() {
    stream.reconnect();
  }

  @Override
  public void close() {
    stream.close();
  }

  /**
   * Adds the service that answers these questions, directly on the network threads.
   *
   * @param terms this node's current term in each group; negative for an unknown group
   */
  static NettyServerBuilder serve(
      NettyServerBuilder builder,
      ToLongFunction<RaftGroupId> terms,
      Function<GroupsQuestion, GroupsAnswer> groups) {
    return builder
        .addService(
            ServerServiceDefinition.builder(SERVICE)
                .addMethod(ASK, QuestionStream.answering(asked -> answer(asked, terms)))
                .addMethod(ASK_GROUPS, QuestionStream.answering(groups))
                .build())
        .callExecutor(
            new ServerCallExecutorSupplier() {
              @Override
              public <Q, A> @Nullable Executor getExecutor(
                  ServerCall<Q, A> call, Metadata headers) {
                return SERVICE.equals(call.getMethodDescriptor().getServiceName())
                    ? Runnable::run
                    : null;
              }
            });
  }

  private static AppendEntriesReplyProto answer(
      AppendEntriesRequestProto question, ToLongFunction<RaftGroupId> terms) {
    RaftRpcRequestProto asked = question.getServerRequest();
    long term = terms.applyAsLong(RaftGroupId.valueOf(asked.getRaftGroupId().getId()));
    return AppendEntriesReplyProto.newBuilder()
        .setServerReply(
            RaftRpcReplyProto.newBuilder()
                .setRequestorId(asked.getRequestorId())
                .setReplyId(asked.getReplyId())
                .setRaftGroupId(asked.getRaftGroupId())
                .setCallId(asked.getCallId())
                .setSuccess(term >= 0 && term <= question.getLeaderTerm()))
        .setTerm(Math.max(0, term))
        .build();
  }
}
