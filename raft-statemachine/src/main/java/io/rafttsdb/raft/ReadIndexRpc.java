package io.rafttsdb.raft;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/**
 * Ratis's gRPC transport, extended to report followers and their heartbeat replies to each group's
 * {@link ReadIndexQuorum}. Ratis creates it by reflection.
 */
public final class ReadIndexRpc implements RpcType {
  private static final String QUORUMS = "rafttsdb.read-index.quorums";

  static final class Quorums {
    private final Map<RaftGroupId, ReadIndexQuorum> groups = new ConcurrentHashMap<>();

    static Quorums of(RaftServer server) {
      return ((Factory) server.getFactory()).quorums;
    }

    ReadIndexQuorum of(RaftGroupId group) {
      return groups.computeIfAbsent(group, each -> new ReadIndexQuorum());
    }

    void putInto(Parameters parameters) {
      parameters.put(QUORUMS, this, Quorums.class);
    }
  }

  private static final class Factory extends GrpcFactory {
    final Quorums quorums;
    private final @Nullable SslContext tls;

    Factory(Parameters parameters) {
      super(parameters);
      this.quorums = parameters.getNonNull(QUORUMS, Quorums.class);
      GrpcTlsConfig security = GrpcConfigKeys.TLS.conf(parameters);
      this.tls = security == null ? null : GrpcUtil.buildSslContextForClient(security);
    }

    private ManagedChannel channelTo(RaftPeer peer) {
      NettyChannelBuilder builder =
          NettyChannelBuilder.forTarget(peer.getAddress()).directExecutor();
      return (tls == null ? builder.usePlaintext() : builder.sslContext(tls)).build();
    }

    @Override
    public LogAppender newLogAppender(
        RaftServer.Division division, LeaderState state, FollowerInfo follower) {
      ReadIndexQuorum quorum = quorums.of(division.getGroup().getGroupId());
      return new Leader(state, quorum).appender(division, follower, channelTo(follower.getPeer()));
    }
  }

  @Override
  public String name() {
    return getClass().getName();
  }

  @Override
  public RpcFactory newFactory(Parameters parameters) {
    return new Factory(parameters);
  }

  /** Passes the followers' replies to Ratis's leader of one term, and to the quorum. */
  record Leader(LeaderState leader, ReadIndexQuorum quorum) implements LeaderState {

    private static final class Appender extends GrpcLogAppender {
      private final ReadIndexQuorum quorum;

      Appender(RaftServer.Division division, Leader leader, FollowerInfo follower) {
        super(division, leader, follower);
        this.quorum = leader.quorum;
      }

      /**
       * A follower whose snapshot ends just before this log needs neither another one nor the entry
       * before the log. Ratis 3.3.0 offers it a snapshot forever (RATIS-2500).
       */
      @Override
      public boolean shouldInstallSnapshot(boolean hasSnapshot) {
        long next = getFollower().getNextIndex();
        return super.shouldInstallSnapshot(hasSnapshot)
            && (next != getRaftLog().getStartIndex()
                || next != getFollower().getSnapshotIndex() + 1);
      }

      @Override
      public CompletableFuture<LifeCycle.State> stopAsync() {
        quorum.removeFollower(this);
        return super.stopAsync();
      }
    }

    LogAppender appender(
        RaftServer.Division division, FollowerInfo follower, ManagedChannel channel) {
      LogAppender appender = new Appender(division, this, follower);
      quorum.addFollower(leader, appender, channel);
      return appender;
    }

    @Override
    public void onAppendEntriesReply(LogAppender appender, AppendEntriesReplyProto reply) {
      leader.onAppendEntriesReply(appender, reply);
      quorum.onReply(appender, reply);
    }

    @Override
    public void restart(LogAppender appender) {
      leader.restart(appender);
    }

    @Override
    public AppendEntriesRequestProto newAppendEntriesRequestProto(
        FollowerInfo follower, List<LogEntryProto> entries, TermIndex previous, long callId) {
      return leader.newAppendEntriesRequestProto(follower, entries, previous, callId);
    }

    @Override
    public void checkHealth(FollowerInfo follower) {
      leader.checkHealth(follower);
    }

    @Override
    public boolean onFollowerTerm(FollowerInfo follower, long followerTerm) {
      return leader.onFollowerTerm(follower, followerTerm);
    }

    @Override
    public void onFollowerCommitIndex(FollowerInfo follower, long commitIndex) {
      leader.onFollowerCommitIndex(follower, commitIndex);
    }

    @Override
    public void onFollowerSuccessAppendEntries(FollowerInfo follower) {
      leader.onFollowerSuccessAppendEntries(follower);
    }

    @Override
    public boolean isFollowerBootstrapping(FollowerInfo follower) {
      return leader.isFollowerBootstrapping(follower);
    }
  }

  /** Holds a follower's request back until a majority has confirmed this node as leader. */
  record Interceptor(Quorums quorums) implements ServerInterceptor {

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      return new HeldCall<>(call, next.startCall(call, headers));
    }

    /** Delays the half-close together with the only message. */
    private final class HeldCall<Q, A> extends SimpleForwardingServerCallListener<Q> {
      private final ServerCall<Q, A> call;
      private boolean holds; // guarded by this
      private boolean ended; // guarded by this

      HeldCall(ServerCall<Q, A> call, ServerCall.Listener<Q> next) {
        super(next);
        this.call = call;
      }

      @Override
      public void onMessage(Q message) {
        if (message instanceof ReadIndexRequestProto read) {
          synchronized (this) {
            holds = true;
          }
          RaftGroupId group = RaftGroupId.valueOf(read.getServerRequest().getRaftGroupId().getId());
          var _ =
              quorums.of(group).confirm().whenComplete((nothing, error) -> pass(message, error));
        } else {
          super.onMessage(message);
        }
      }

      private void pass(Q message, @Nullable Throwable error) {
        if (error != null) {
          call.close(Status.UNAVAILABLE.withDescription(error.getMessage()), new Metadata());
          return; // later events stay held
        }
        super.onMessage(message);
        boolean isOver;
        synchronized (this) {
          holds = false;
          isOver = ended;
        }
        if (isOver) {
          super.onHalfClose();
        }
      }

      @Override
      public void onHalfClose() {
        synchronized (this) {
          ended = true;
          if (holds) {
            return;
          }
        }
        super.onHalfClose();
      }
    }
  }
}
