package io.rafttsdb.raft;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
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
import org.apache.ratis.util.AwaitForSignal;
import org.apache.ratis.util.LifeCycle;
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
      Duration limit = PeerWatch.silenceLimit(division);
      Leader leader =
          new Leader(state, quorum, Silence.ofSmallRequests(limit), Silence.ofLargeRequests(limit));
      Appender appender = new Appender(division, leader, follower);
      quorum.addFollower(state, appender, channelTo(follower.getPeer()));
      return appender;
    }

    /**
     * A leader of Ratis 3.3.0 that is elected while a member changes between listener and voter
     * makes an appender for each role, and fails on the duplicate. So would every later leader. It
     * counts the replies to the second one, and no public method removes the first.
     */
    private static void dropAppenderOf(RaftPeerId follower, LeaderState state) {
      Predicate<LogAppender> isEarlier = each -> each.getFollowerId().equals(follower);
      try {
        Method drop = state.getClass().getDeclaredMethod("stopAndRemoveSenders", Predicate.class);
        drop.setAccessible(true);
        drop.invoke(state, isEarlier);
      } catch (ReflectiveOperationException e) {
        throw new LinkageError("this version of Ratis can't remove a log appender", e);
      }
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

  static PeerWatch.Reconnects reconnects(RaftServer server) {
    return ((Factory) server.getFactory()).reconnects;
  }

  /** Sends the leader's log to one follower. */
  static final class Appender extends GrpcLogAppender {
    /** Extra heartbeats for one read. After them it waits for the regular one. */
    private static final int COMMIT_RESENDS_MAX = 3;

    private final ReadIndexQuorum quorum;

    private final AwaitForSignal work = new LastingSignal("appender");

    /** The commit index that a read on the follower may be waiting for. */
    private final AtomicLong awaitedCommit = new AtomicLong();

    private final AtomicInteger resendsLeft = new AtomicInteger();

    // Ratis has a connection for each, and either may go silent alone.
    final Silence heartbeats;
    final Silence entries;

    /** Whether it replaces one that failed in this term. */
    final boolean isRestarted;

    private Appender(RaftServer.Division division, Leader leader, FollowerInfo follower) {
      super(division, leader, follower);
      this.quorum = leader.quorum;
      this.heartbeats = leader.heartbeats;
      this.entries = leader.entries;
      this.isRestarted = isMemberTakenForNewcomer(division, leader, follower);
      if (isRestarted) {
        // Search the follower's log backwards, as a new leader does, instead of sending a snapshot.
        follower.setAttemptedToInstallSnapshot();
        follower.setNextIndex(division.getRaftLog().getNextIndex());
      }
    }

    private static boolean isMemberTakenForNewcomer(
        RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
      RaftPeer member =
          division
              .getRaftConf()
              .getPeer(follower.getId(), RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER);
      return member != null && leader.isFollowerBootstrapping(follower);
    }

    boolean isOfNewcomer() {
      return getLeaderState().isFollowerBootstrapping(getFollower());
    }

    /**
     * Ratis 3.3.0 takes a member that joined as a listener for a newcomer until the term ends, and
     * stops replicating to all newcomers when a later join times out. No public method clears that
     * mark, and a new term after each join would interrupt writes.
     */
    void endJoining() {
      synchronized (getServer()) { // Ratis's lock for checking the progress of newcomers
        if (isMemberTakenForNewcomer(getServer(), getLeaderState(), getFollower())) {
          try {
            Method catchUp = getFollower().getClass().getDeclaredMethod("catchUp");
            catchUp.setAccessible(true);
            catchUp.invoke(getFollower());
          } catch (ReflectiveOperationException e) {
            throw new LinkageError("this version of Ratis can't mark a follower as caught up", e);
          }
        }
      }
    }

    /**
     * A follower whose snapshot ends just before this log needs neither another one nor the entry
     * before the log. Ratis 3.3.0 offers it a snapshot forever (RATIS-2500).
     */
    @Override
    public boolean shouldInstallSnapshot(boolean hasSnapshot) {
      long next = getFollower().getNextIndex();
      boolean should =
          super.shouldInstallSnapshot(hasSnapshot)
              && (next != getRaftLog().getStartIndex()
                  || next != getFollower().getSnapshotIndex() + 1);
      if (should) {
        heartbeats.asked(System.nanoTime()); // the next one waits for the reply to this request
      }
      return should;
    }

    /** Ratis calls this when it has given the follower a read index. */
    @Override
    public void triggerHeartbeat() {
      awaitedCommit.accumulateAndGet(getRaftLog().getLastCommittedIndex(), Math::max);
      resendsLeft.set(COMMIT_RESENDS_MAX);
      super.triggerHeartbeat();
    }

    /**
     * While entries are in flight, a heartbeat names no previous entry, so the follower ignores its
     * commit index. A read on the slower follower would then wait for the next regular heartbeat.
     */
    private void resendCommitIfAwaited() {
      if (getFollower().getCommitIndex() < awaitedCommit.get()
          && !hasPendingDataRequests()
          && resendsLeft.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
        super.triggerHeartbeat();
      }
    }

    @Override
    public AwaitForSignal getEventAwaitForSignal() {
      return work;
    }

    /** Ratis calls this for each reply and each commit too, mostly with nothing to send. */
    @Override
    public void notifyLogAppender() {
      try {
        if (!shouldSendAppendEntries()) {
          return;
        }
      } catch (IllegalStateException e) {
        // The log was closed, which is for the appender's own thread to handle.
      }
      work.signal();
    }

    @Override
    public CompletableFuture<LifeCycle.State> stopAsync() {
      quorum.removeFollower(this);
      return super.stopAsync();
    }
  }

  /**
   * Passes one follower's replies to Ratis's leader of a term and to the quorum, and times them.
   */
  private record Leader(
      LeaderState leader, ReadIndexQuorum quorum, Silence heartbeats, Silence entries)
      implements LeaderState {

    @Override
    public void onAppendEntriesReply(LogAppender appender, AppendEntriesReplyProto reply) {
      (reply.getIsHearbeat() ? heartbeats : entries).answered(System.nanoTime());
      leader.onAppendEntriesReply(appender, reply);
      quorum.onReply(appender, reply);
      if (reply.getServerReply().getSuccess()) {
        ((Appender) appender).resendCommitIfAwaited();
      }
    }

    @Override
    public void restart(LogAppender appender) {
      leader.restart(appender);
    }

    @Override
    public AppendEntriesRequestProto newAppendEntriesRequestProto(
        FollowerInfo follower, List<LogEntryProto> sent, TermIndex previous, long callId) {
      (sent.isEmpty() ? heartbeats : entries).asked(System.nanoTime());
      return leader.newAppendEntriesRequestProto(follower, sent, previous, callId);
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
