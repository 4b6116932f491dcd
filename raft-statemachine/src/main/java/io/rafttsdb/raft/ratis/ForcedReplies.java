package io.rafttsdb.raft.ratis;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Holds a follower's acknowledgement back until the entries are on its disk. Ratis 3.3.0 does not
 * wait for those of a repeated append, nor for all that replace a truncated tail.
 *
 * @param divisions this node's replica of a group, if it has one
 */
record ForcedReplies(Function<RaftGroupId, Optional<RaftServer.Division>> divisions)
    implements ServerInterceptor {
  /** The leader has sent the entries again by then. */
  private static final Duration LIMIT = Duration.ofSeconds(10);

  private static final long POLL_MS = 2;

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(A message) {
            if (message instanceof AppendEntriesReplyProto reply
                && reply.getServerReply().getSuccess()
                && !reply.getIsHearbeat()
                && !awaitForced(reply)) {
              close(
                  Status.UNAVAILABLE.withDescription("the entries are not on this node's disk yet"),
                  new Metadata());
            } else {
              super.sendMessage(message);
            }
          }
        },
        headers);
  }

  private boolean awaitForced(AppendEntriesReplyProto reply) {
    RaftServer.Division division =
        divisions
            .apply(RaftGroupId.valueOf(reply.getServerReply().getRaftGroupId().getId()))
            .orElse(null);
    if (division == null) {
      return false;
    }
    long endNanos = System.nanoTime() + LIMIT.toNanos();
    try {
      while (division.getRaftLog().getFlushIndex() < reply.getMatchIndex()) {
        TimeUnit.MILLISECONDS.sleep(POLL_MS);
        // In a later term, other entries may have taken their places.
        if (division.getInfo().getCurrentTerm() > reply.getTerm()
            || !division.getInfo().isAlive()
            || System.nanoTime() - endNanos > 0) {
          return false;
        }
      }
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
