package io.rafttsdb.raft.ratis;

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

  private static final long POLL_MS = 2;

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (!"appendEntries".equals(call.getMethodDescriptor().getBareMethodName())) {
      return next.startCall(
          call, headers); // TermCheck has the same replies, on the network's thread
    }
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(A message) {
            if (message instanceof AppendEntriesReplyProto reply
                && reply.getServerReply().getSuccess()
                && !reply.getIsHearbeat()
                && !awaitForced(reply, call)) {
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

  /** Waits as long as Ratis would for any other entry: the leader does not ask twice. */
  private boolean awaitForced(AppendEntriesReplyProto reply, ServerCall<?, ?> call) {
    RaftServer.Division division =
        divisions
            .apply(RaftGroupId.valueOf(reply.getServerReply().getRaftGroupId().getId()))
            .orElse(null);
    if (division == null) {
      return false;
    }
    long term = division.getInfo().getCurrentTerm();
    try {
      while (division.getRaftLog().getFlushIndex() < reply.getMatchIndex()) {
        TimeUnit.MILLISECONDS.sleep(POLL_MS);
        // In a later term, other entries may have taken their places.
        if (division.getInfo().getCurrentTerm() > term
            || !division.getInfo().isAlive()
            || call.isCancelled()
            || division.getRaftLog().getNextIndex() <= reply.getMatchIndex()) {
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
