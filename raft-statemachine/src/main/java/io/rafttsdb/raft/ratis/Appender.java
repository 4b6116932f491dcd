package io.rafttsdb.raft.ratis;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.AwaitForSignal;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/** Sends the leader's log to one follower. */
final class Appender extends GrpcLogAppender {
  /** Extra heartbeats for one read. After them it waits for the regular one. */
  private static final int COMMIT_RESENDS_MAX = 3;

  private final ReadIndexQuorum quorum;
  private final ChangeOrder order;

  private final AwaitForSignal work = new LastingSignal("appender");

  /** The commit index that a read on the follower may be waiting for. */
  private final AtomicLong awaitedCommit = new AtomicLong();

  private final AtomicInteger resendsLeft = new AtomicInteger();

  // Ratis has a connection for each, and either may go silent alone.
  final Silence heartbeats;
  final Silence entries;

  /** Whether it replaces one that failed in this term. */
  final boolean isRestarted;

  static Appender of(
      RaftServer.Division division,
      LeaderState state,
      FollowerInfo follower,
      ReadIndexQuorum quorum) {
    Duration limit = PeerWatch.silenceLimit(division);
    ChangeOrder order =
        new ChangeOrder(division.getId(), follower.getId(), id -> matchIndex(quorum, id));
    order.note(division.getRaftConf()); // a new leader is about to replace a joint one
    Leader leader =
        new Leader(
            division,
            state,
            quorum,
            order,
            Silence.ofSmallRequests(limit),
            Silence.ofLargeRequests(limit));
    return new Appender(division, leader, follower);
  }

  private static long matchIndex(ReadIndexQuorum quorum, RaftPeerId follower) {
    return quorum.appenders().stream()
        .filter(each -> each.getFollowerId().equals(follower))
        .mapToLong(each -> each.getFollower().getMatchIndex())
        .max()
        .orElse(-1);
  }

  private Appender(RaftServer.Division division, Leader leader, FollowerInfo follower) {
    super(division, leader, follower);
    this.quorum = leader.quorum;
    this.order = leader.order;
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
        RatisInternals.markCaughtUp(getFollower());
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

  @Override
  public boolean hasAppendEntries() {
    return super.hasAppendEntries()
        && getFollower().getNextIndex() <= order.limit(getServer().getRaftConf());
  }

  /** Ratis calls this for each configuration, reply and commit too, mostly with nothing to send. */
  @Override
  public void notifyLogAppender() {
    order.note(getServer().getRaftConf());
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

  /**
   * Passes one follower's replies to Ratis's leader of a term and to the quorum, and times them.
   */
  private record Leader(
      RaftServer.Division division,
      LeaderState leader,
      ReadIndexQuorum quorum,
      ChangeOrder order,
      Silence heartbeats,
      Silence entries)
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

    /** Null, for which Ratis sends nothing, if all the entries are held back. */
    @Override
    public @Nullable AppendEntriesRequestProto newAppendEntriesRequestProto(
        FollowerInfo follower, List<LogEntryProto> next, TermIndex previous, long callId) {
      List<LogEntryProto> sent = order.allowed(next, division.getRaftConf());
      if (sent.isEmpty() && !next.isEmpty()) {
        return null;
      }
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
      if (division.getRaftLog().getLastCommittedIndex()
          < division.getRaftConf().getLogEntryIndex()) {
        // The commit may need the member from which these entries were held back.
        quorum.appenders().forEach(Appender::notifyLogAppender);
      }
    }

    @Override
    public boolean isFollowerBootstrapping(FollowerInfo follower) {
      return leader.isFollowerBootstrapping(follower);
    }
  }
}
