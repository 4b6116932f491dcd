package io.rafttsdb.raft.ratis;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import java.util.function.ToLongFunction;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallExecutorSupplier;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.protobuf.ProtoUtils;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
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
  private static final long RETRY_NANOS = 1_000_000_000;

  /** This connection may be silent while that of the heartbeats works. */
  private static final long ANSWER_NANOS_MAX = 100_000_000;

  private static final MethodDescriptor<AppendEntriesRequestProto, AppendEntriesReplyProto> ASK =
      MethodDescriptor.<AppendEntriesRequestProto, AppendEntriesReplyProto>newBuilder()
          .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
          .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, "ask"))
          .setRequestMarshaller(
              ProtoUtils.marshaller(AppendEntriesRequestProto.getDefaultInstance()))
          .setResponseMarshaller(
              ProtoUtils.marshaller(AppendEntriesReplyProto.getDefaultInstance()))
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
  private final ManagedChannel channel;
  private final LongConsumer listener;

  // Guarded by this.
  private @Nullable Answers stream;
  private @Nullable StreamObserver<AppendEntriesRequestProto> questions;
  private boolean isAsked;
  private long askedNanos;
  private boolean isClosed;
  private long retryNanos = System.nanoTime();

  /** {@code listener} gets the round that an answer confirms, or {@link #FAILED}. */
  TermCheck(Question question, ManagedChannel channel, LongConsumer listener) {
    this.question = question;
    this.channel = channel;
    this.listener = listener;
  }

  /** Sends a round's question unless an earlier one is pending; false if a heartbeat is needed. */
  synchronized boolean ask(long round) {
    if (isAsked) {
      return System.nanoTime() - askedNanos < ANSWER_NANOS_MAX;
    }
    if (isClosed || (stream == null && System.nanoTime() - retryNanos < 0)) {
      return false;
    }
    AppendEntriesRequestProto asked = question.of(round);
    if (asked == null) {
      return false;
    }
    isAsked = true;
    askedNanos = System.nanoTime();
    StreamObserver<AppendEntriesRequestProto> open = questions;
    if (stream == null || open == null) {
      Answers answers = new Answers();
      stream = answers;
      open = ClientCalls.asyncBidiStreamingCall(channel.newCall(ASK, CallOptions.DEFAULT), answers);
      questions = open;
    }
    open.onNext(asked);
    return true;
  }

  /** If a question has had no answer for so long, the next one goes over a new connection. */
  void reconnectIfSilent(Duration limit) {
    synchronized (this) {
      if (questions == null || !isAsked || System.nanoTime() - askedNanos < limit.toNanos()) {
        return;
      }
    }
    reconnect();
  }

  void reconnect() {
    StreamObserver<AppendEntriesRequestProto> given;
    synchronized (this) {
      given = questions;
      stream = null;
      isAsked = false;
      retryNanos = System.nanoTime() + RETRY_NANOS;
    }
    if (given != null) {
      given.onError(new IOException("reconnecting"));
    }
    channel.enterIdle();
  }

  private synchronized boolean answered(Answers from, boolean isOver) {
    if (from != stream) {
      return false;
    }
    isAsked = false;
    if (isOver) {
      stream = null;
      retryNanos = System.nanoTime() + RETRY_NANOS;
    }
    return true;
  }

  @Override
  public void close() {
    synchronized (this) {
      isClosed = true;
    }
    var _ = channel.shutdownNow();
  }

  private final class Answers implements StreamObserver<AppendEntriesReplyProto> {

    @Override
    public void onNext(AppendEntriesReplyProto reply) {
      if (answered(this, false)) {
        RaftRpcReplyProto answer = reply.getServerReply();
        listener.accept(answer.getSuccess() ? answer.getCallId() : FAILED);
      }
    }

    @Override
    public void onError(Throwable error) {
      if (answered(this, true)) {
        listener.accept(FAILED);
      }
    }

    @Override
    public void onCompleted() {
      if (answered(this, true)) {
        listener.accept(FAILED);
      }
    }
  }

  /**
   * Adds the service that answers these questions, directly on the network threads.
   *
   * @param terms this node's current term in each group; negative for an unknown group
   */
  static NettyServerBuilder serve(NettyServerBuilder builder, ToLongFunction<RaftGroupId> terms) {
    return builder
        .addService(
            ServerServiceDefinition.builder(SERVICE)
                .addMethod(
                    ASK,
                    ServerCalls.asyncBidiStreamingCall(answers -> new Questions(terms, answers)))
                .build())
        .callExecutor(
            new ServerCallExecutorSupplier() {
              @Override
              public <Q, A> @Nullable Executor getExecutor(
                  ServerCall<Q, A> call, Metadata headers) {
                return call.getMethodDescriptor() == ASK ? Runnable::run : null;
              }
            });
  }

  private record Questions(
      ToLongFunction<RaftGroupId> terms, StreamObserver<AppendEntriesReplyProto> answers)
      implements StreamObserver<AppendEntriesRequestProto> {

    @Override
    public void onNext(AppendEntriesRequestProto question) {
      RaftRpcRequestProto asked = question.getServerRequest();
      long term = terms.applyAsLong(RaftGroupId.valueOf(asked.getRaftGroupId().getId()));
      answers.onNext(
          AppendEntriesReplyProto.newBuilder()
              .setServerReply(
                  RaftRpcReplyProto.newBuilder()
                      .setRequestorId(asked.getRequestorId())
                      .setReplyId(asked.getReplyId())
                      .setRaftGroupId(asked.getRaftGroupId())
                      .setCallId(asked.getCallId())
                      .setSuccess(term >= 0 && term <= question.getLeaderTerm()))
              .setTerm(Math.max(0, term))
              .build());
    }

    @Override
    public void onError(Throwable error) {
      // The leader has stepped down or is unreachable.
    }

    @Override
    public void onCompleted() {
      answers.onCompleted();
    }
  }
}
