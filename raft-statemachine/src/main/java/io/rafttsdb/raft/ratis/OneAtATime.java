package io.rafttsdb.raft.ratis;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.jspecify.annotations.Nullable;

/**
 * Hands a group one append, offer of a snapshot or vote at a time. Ratis 3.3.0 checks an append's
 * term under its lock, but writes the entries after it. In between, the follower could vote for a
 * candidate that lacks them, and still acknowledge them.
 */
final class OneAtATime implements ServerInterceptor {
  /** Behind a stalled disk, waiting threads must not pile up. */
  private static final Duration WAIT_MAX = Duration.ofSeconds(5);

  /** Only groups that have run on this node get here. */
  private final Map<RaftGroupIdProto, Lock> locks = new ConcurrentHashMap<>();

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      private @Nullable Q vote;
      private boolean isClosed;

      @Override
      public void onMessage(Q message) {
        switch (message) {
          case AppendEntriesRequestProto append when append.getEntriesCount() > 0 ->
              inTurn(append.getServerRequest(), () -> super.onMessage(message));
          case InstallSnapshotRequestProto offer ->
              inTurn(offer.getServerRequest(), () -> super.onMessage(message));
          case RequestVoteRequestProto request when !request.getPreVote() -> vote = message;
          default -> super.onMessage(message);
        }
      }

      // A call with a single message runs only now.
      @Override
      public void onHalfClose() {
        Q held = vote;
        if (held instanceof RequestVoteRequestProto request) {
          inTurn(
              request.getServerRequest(),
              () -> {
                super.onMessage(held);
                super.onHalfClose();
              });
        } else if (!isClosed) {
          super.onHalfClose();
        }
      }

      private void inTurn(RaftRpcRequestProto request, Runnable delivery) {
        if (!isClosed && !deliver(request, delivery)) {
          isClosed = true;
          // The id in the trailers makes a leader send the entries again.
          var refusal =
              GrpcUtil.wrapException(
                  new IOException("the replica is busy with an earlier message"),
                  request.getCallId(),
                  false);
          call.close(refusal.getStatus(), refusal.getTrailers());
        }
      }
    };
  }

  private boolean deliver(RaftRpcRequestProto request, Runnable delivery) {
    Lock lock = locks.computeIfAbsent(request.getRaftGroupId(), _ -> new ReentrantLock(true));
    try {
      if (!lock.tryLock(WAIT_MAX.toNanos(), TimeUnit.NANOSECONDS)) {
        return false;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
    try {
      delivery.run();
      return true;
    } finally {
      lock.unlock();
    }
  }
}
