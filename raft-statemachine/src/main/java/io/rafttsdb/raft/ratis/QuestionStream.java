package io.rafttsdb.raft.ratis;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * Questions to one peer over a kept gRPC stream, one at a time. Both sides run only on network
 * threads. After a failure, as with a release that lacks the method, it takes no question for a
 * second. Thread-safe.
 */
final class QuestionStream<Q, A> implements AutoCloseable {
  private static final long RETRY_NANOS = 1_000_000_000;

  private final MethodDescriptor<Q, A> method;
  private final ManagedChannel channel;
  private final Supplier<Duration> patience;
  private final Consumer<Optional<A>> listener;

  // Guarded by this.
  private @Nullable Answers stream;
  private @Nullable StreamObserver<Q> questions;
  private boolean isAsked;
  private long askedNanos;
  private boolean isClosed;
  private long retryNanos = System.nanoTime();

  /** {@code listener} gets each answer, or nothing if the stream has ended. */
  QuestionStream(
      MethodDescriptor<Q, A> method,
      ManagedChannel channel,
      Supplier<Duration> patience,
      Consumer<Optional<A>> listener) {
    this.method = method;
    this.channel = channel;
    this.patience = patience;
    this.listener = listener;
  }

  /**
   * Sends a question unless an earlier one is pending. False if no answer is to be expected soon.
   */
  synchronized boolean ask(Supplier<@Nullable Q> question) {
    if (isAsked) {
      return System.nanoTime() - askedNanos < patience.get().toNanos();
    }
    if (isClosed || (stream == null && System.nanoTime() - retryNanos < 0)) {
      return false;
    }
    Q asked = question.get();
    if (asked == null) {
      return false;
    }
    isAsked = true;
    askedNanos = System.nanoTime();
    StreamObserver<Q> open = questions;
    if (stream == null || open == null) {
      Answers answers = new Answers();
      stream = answers;
      channel.resetConnectBackoff(); // gRPC's would grow to two minutes
      open =
          ClientCalls.asyncBidiStreamingCall(channel.newCall(method, CallOptions.DEFAULT), answers);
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
    StreamObserver<Q> given;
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

  private void answered(Answers from, Optional<A> answer) {
    synchronized (this) {
      if (from != stream) {
        return;
      }
      isAsked = false;
      if (answer.isEmpty()) {
        stream = null;
        retryNanos = System.nanoTime() + RETRY_NANOS;
      }
    }
    listener.accept(answer);
  }

  @Override
  public void close() {
    synchronized (this) {
      isClosed = true;
    }
    var _ = channel.shutdownNow();
  }

  private final class Answers implements StreamObserver<A> {
    @Override
    public void onNext(A answer) {
      answered(this, Optional.of(answer));
    }

    @Override
    public void onError(Throwable error) {
      answered(this, Optional.empty());
    }

    @Override
    public void onCompleted() {
      answered(this, Optional.empty());
    }
  }

  /** The peer's side. */
  static <Q, A> ServerCallHandler<Q, A> answering(Function<Q, A> answer) {
    return ServerCalls.asyncBidiStreamingCall(answers -> new Questions<>(answer, answers));
  }

  private record Questions<Q, A>(Function<Q, A> answer, StreamObserver<A> answers)
      implements StreamObserver<Q> {
    @Override
    public void onNext(Q question) {
      answers.onNext(answer.apply(question));
    }

    @Override
    public void onError(Throwable error) { // The asker has given up or is unreachable.
    }

    @Override
    public void onCompleted() {
      answers.onCompleted();
    }
  }
}
