package io.rafttsdb.raft.ratis;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.jspecify.annotations.Nullable;

/**
 * Ratis's gRPC transport, extended to report followers and their heartbeat replies to each group's
 * {@link ReadIndexQuorum} and {@link PeerWatch}. Ratis creates it by reflection.
 */
public final class ReadIndexRpc implements RpcType {
  private static final String QUORUMS = "rafttsdb.read-index.quorums";

  static final class Quorums {
    private final Map<RaftGroupId, ReadIndexQuorum> groups = new ConcurrentHashMap<>();

    static ReadIndexQuorum of(RaftServer.Division division) {
      Factory factory = (Factory) division.getRaftServer().getFactory();
      return factory.quorums.of(division.getMemberId().getGroupId());
    }

    ReadIndexQuorum of(RaftGroupId group) {
      return groups.computeIfAbsent(group, each -> new ReadIndexQuorum());
    }

    /** Those of all groups that this server leads. They share their connections. */
    static Stream<Appender> appendersTo(RaftServer server, RaftPeerId peer) {
      return ((Factory) server.getFactory())
          .quorums.groups.values().stream()
              .flatMap(quorum -> quorum.appenders().stream())
              .filter(appender -> appender.getFollowerId().equals(peer));
    }

    static void forget(RaftServer server, RaftGroupId group) {
      ((Factory) server.getFactory()).quorums.groups.remove(group);
    }

    void putInto(Parameters parameters) {
      parameters.put(QUORUMS, this, Quorums.class);
    }
  }

  private static final class Factory extends GrpcFactory {
    final Quorums quorums;
    final PeerWatch.Reconnects reconnects = new PeerWatch.Reconnects();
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
      dropAppenderOf(follower.getId(), state);
      ReadIndexQuorum quorum = quorums.of(division.getMemberId().getGroupId());
      Appender appender = Appender.of(division, state, follower, quorum);
      quorum.addFollower(state, appender, channelTo(follower.getPeer()));
      return appender;
    }

    /**
     * A leader of Ratis 3.3.0 that is elected while a member changes between listener and voter
     * makes an appender for each role, and fails on the duplicate. So would every later leader. It
     * counts the replies to the second one, and no public method removes the first.
     */
    private static void dropAppenderOf(RaftPeerId follower, LeaderState state) {
      RatisInternals.dropAppenders(state, each -> each.getFollowerId().equals(follower));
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

  static ManagedChannel channelTo(RaftServer server, RaftPeer peer) {
    return ((Factory) server.getFactory()).channelTo(peer);
  }

  static PeerWatch.Reconnects reconnects(RaftServer server) {
    return ((Factory) server.getFactory()).reconnects;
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
