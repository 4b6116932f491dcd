package io.rafttsdb.raft.ratis;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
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
    // TermCheck has the same kind of replies.
    boolean appends =
        RatisInternals.APPEND_ENTRIES.equals(call.getMethodDescriptor().getFullMethodName());
    return next.startCall(appends ? new HeldCall<>(call) : call, headers);
  }

  /**
   * Keeps the order of the replies, and never blocks its caller, which may hold the group's turn.
   */
  private final class HeldCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    /** The leader's limit on outstanding appends bounds this chain. Guarded by this. */
    private CompletableFuture<?> held = CompletableFuture.completedFuture(null);

    HeldCall(ServerCall<Q, A> call) {
      super(call);
    }

    @Override
    public synchronized void sendMessage(A message) {
      AppendEntriesReplyProto reply = (AppendEntriesReplyProto) message;
      if (held.isDone() && isForced(reply)) {
        super.sendMessage(message);
        return;
      }
      held =
          held.thenRunAsync(
              () -> {
                if (awaitForced(reply, this)) {
                  super.sendMessage(message);
                } else {
                  super.close(
                      Status.UNAVAILABLE.withDescription(
                          "the entries did not reach this node's disk"),
                      new Metadata());
                }
              },
              Thread::startVirtualThread);
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      held = held.whenComplete((_, _) -> super.close(status, trailers));
    }
  }

  private Optional<RaftServer.Division> senderOf(AppendEntriesReplyProto reply) {
    return divisions.apply(RaftGroupId.valueOf(reply.getServerReply().getRaftGroupId().getId()));
  }

  private boolean isForced(AppendEntriesReplyProto reply) {
    return !reply.getServerReply().getSuccess()
        || reply.getIsHearbeat()
        || senderOf(reply)
            .filter(each -> ForcedIndex.of(each) >= reply.getMatchIndex())
            .isPresent();
  }

  /** Waits as long as Ratis would for any other entry: the leader does not ask twice. */
  private boolean awaitForced(AppendEntriesReplyProto reply, ServerCall<?, ?> call) {
    RaftServer.Division division = senderOf(reply).orElse(null);
    if (division == null) {
      return false;
    }
    long term = division.getInfo().getCurrentTerm();
    try {
      while (!isForced(reply)) {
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
    } catch (IllegalStateException e) {
      return false; // the log was closed
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
