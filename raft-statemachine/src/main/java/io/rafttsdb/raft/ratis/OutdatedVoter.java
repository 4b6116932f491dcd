package io.rafttsdb.raft.ratis;

import java.io.IOException;
import java.util.Optional;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a replica vote although it has missed a membership change. Ratis 3.3.0 refuses unless both
 * the candidate and the replica vote in the replica's own configuration, so a running majority may
 * elect nobody. In Raft only the candidate's configuration counts (dissertation, section 4.1).
 *
 * <p>The usual rules hold: one vote in a term, on disk before the reply, and only for a log that is
 * at least as new. The last one also keeps a copied replica from voting for a candidate that still
 * counts on the node's earlier replica. All other requests are left to Ratis.
 *
 * @param divisions this node's replica of a group, if it has one
 */
record OutdatedVoter(Function<RaftGroupId, Optional<RaftServer.Division>> divisions)
    implements ServerInterceptor {
  private static final Logger log = LoggerFactory.getLogger(OutdatedVoter.class);

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      private boolean isAnswered;

      @Override
      public void onMessage(Q message) {
        isAnswered = message instanceof RequestVoteRequestProto request && answer(request, call);
        if (!isAnswered) {
          super.onMessage(message);
        }
      }

      @Override
      public void onHalfClose() {
        if (!isAnswered) {
          super.onHalfClose();
        }
      }
    };
  }

  @SuppressWarnings("unchecked") // the type of the request determines that of the reply
  private <A> boolean answer(RequestVoteRequestProto request, ServerCall<?, A> call) {
    RaftGroupId group = RaftGroupId.valueOf(request.getServerRequest().getRaftGroupId().getId());
    Optional<RaftServer.Division> division = divisions.apply(group);
    try {
      Optional<RequestVoteReplyProto> vote =
          division.isEmpty() ? Optional.empty() : vote(division.get(), request);
      if (vote.isEmpty()) {
        return false;
      }
      call.sendHeaders(new Metadata());
      call.sendMessage((A) vote.get());
      call.close(Status.OK, new Metadata());
    } catch (IOException e) {
      log.warn("failed to store a vote in {}", group, e);
      call.close(Status.UNAVAILABLE.withDescription("failed to store the vote"), new Metadata());
    }
    return true;
  }

  /** Empty unless this class grants the vote. */
  static Optional<RequestVoteReplyProto> vote(
      RaftServer.Division division, RequestVoteRequestProto request) throws IOException {
    RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
    synchronized (division) { // Ratis's lock for votes and changes of role
      if (!LifeCycle.States.STARTING_OR_RUNNING.contains(division.getInfo().getLifeCycleState())
          || !isOutdated(division, candidate)
          || hasOtherLeader(division, candidate)) {
        return Optional.empty();
      }
      TermIndex last = RatisInternals.lastEntry(division);
      if (last != null
          && last.compareTo(TermIndex.valueOf(request.getCandidateLastEntry())) <= 0
          && (request.getPreVote() || store(division, candidate, request.getCandidateTerm()))) {
        return Optional.of(
            granted(request.getServerRequest(), division.getInfo().getCurrentTerm(), last));
      }
      return Optional.empty();
    }
  }

  /** A replica that starts halfway through its promotion stays STARTING until it has a leader. */
  private static boolean isOutdated(RaftServer.Division division, RaftPeerId candidate) {
    return division.getInfo().isListener()
        || division.getInfo().getLifeCycleState() == LifeCycle.State.STARTING
        || division.getRaftConf().getCurrentPeers().stream()
            .noneMatch(voter -> voter.getId().equals(candidate));
  }

  private static boolean hasOtherLeader(RaftServer.Division division, RaftPeerId candidate) {
    DivisionInfo info = division.getInfo();
    RaftPeerId leader = info.getLeaderId();
    if (info.isLeader()) {
      return true;
    }
    return leader != null
        && !leader.equals(candidate)
        && RatisInternals.leaderSilenceMs(division).orElse(Long.MAX_VALUE)
            < division.properties().minRpcTimeoutMs();
  }

  /** Returns false if the term is over, or its vote has gone to another candidate. */
  private static boolean store(RaftServer.Division division, RaftPeerId candidate, long term)
      throws IOException {
    // A candidate raises its term and votes for itself without the lock, so it must give up first.
    if (term >= division.getInfo().getCurrentTerm()) {
      RatisInternals.follow(division, term, "candidate:" + candidate);
    }
    RaftPeerId earlier = RatisInternals.votedFor(division);
    if (term != division.getInfo().getCurrentTerm()
        || (earlier != null && !earlier.equals(candidate))) {
      return false;
    }
    RatisInternals.storeVote(division, candidate);
    log.info(
        "{} voted for {} in term {}, which has a newer list of voters",
        division.getMemberId(),
        candidate,
        term);
    return true;
  }

  private static RequestVoteReplyProto granted(
      RaftRpcRequestProto asked, long term, TermIndex last) {
    return RequestVoteReplyProto.newBuilder()
        .setServerReply(
            RaftRpcReplyProto.newBuilder()
                .setRequestorId(asked.getRequestorId())
                .setReplyId(asked.getReplyId())
                .setRaftGroupId(asked.getRaftGroupId())
                .setCallId(asked.getCallId())
                .setSuccess(true))
        .setTerm(term)
        .setLastEntry(last.toProto())
        .build();
  }
}
