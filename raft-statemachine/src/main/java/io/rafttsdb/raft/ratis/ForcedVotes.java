package io.rafttsdb.raft.ratis;

import io.rafttsdb.raft.log.DurableFiles;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a vote leave only once it survives a power loss. Ratis 3.3.0 renames the file of term and
 * vote into place, but does not force the directory.
 *
 * @param divisions this node's replica of a group, if it has one
 */
record ForcedVotes(Function<RaftGroupId, Optional<RaftServer.Division>> divisions)
    implements ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(ForcedVotes.class);

  /** A candidate calls this for its own vote, before it asks for others. */
  static void force(RaftServer.Division division) throws IOException {
    DurableFiles.force(division.getRaftStorage().getStorageDir().getCurrentDir().toPath());
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (!"requestVote".equals(call.getMethodDescriptor().getBareMethodName())) {
      return next.startCall(call, headers);
    }
    VoteCall<Q, A> vote = new VoteCall<>(call);
    return new SimpleForwardingServerCallListener<>(next.startCall(vote, headers)) {
      @Override
      public void onMessage(Q message) {
        vote.isPreVote = ((RequestVoteRequestProto) message).getPreVote();
        super.onMessage(message);
      }
    };
  }

  private final class VoteCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    volatile boolean isPreVote;

    VoteCall(ServerCall<Q, A> call) {
      super(call);
    }

    @Override
    @SuppressWarnings("unchecked") // a copy of the message
    public void sendMessage(A message) {
      RequestVoteReplyProto reply = (RequestVoteReplyProto) message;
      RaftRpcReplyProto header = reply.getServerReply();
      boolean stands =
          isPreVote
              || !header.getSuccess()
              || tryForce(RaftGroupId.valueOf(header.getRaftGroupId().getId()));
      super.sendMessage(
          stands
              ? message
              : (A) reply.toBuilder().setServerReply(header.toBuilder().setSuccess(false)).build());
    }
  }

  private boolean tryForce(RaftGroupId group) {
    try {
      force(divisions.apply(group).orElseThrow(() -> new IOException("the replica has stopped")));
      return true;
    } catch (IOException e) {
      LOG.warn("{}: a vote could not be stored, and was not given; check the disk", group, e);
      return false;
    }
  }
}
