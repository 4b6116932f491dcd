package io.rafttsdb.raft.ratis;

import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.jspecify.annotations.Nullable;

/**
 * Confirms that this node still leads a group, as a read index requires (Raft dissertation, section
 * 6.4): a majority has answered a {@link TermCheck} or a heartbeat that was sent after the read
 * arrived. Ratis 3.3 asks only once for each commit index, so that a leader that was cut off would
 * go on reading.
 *
 * <p>Concurrent callers share a round. Thread-safe.
 */
public final class ReadIndexQuorum {
  /** Longest wait for a majority. */
  public static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final ReadBarrier rounds = new ReadBarrier(this::begin);

  /** Empty on a node that does not lead, or leads alone. */
  private final Map<LogAppender, TermCheck> appenders = new HashMap<>(); // guarded by this

  private @Nullable LeaderState leader; // guarded by this
  private long lastRound; // guarded by this
  private volatile @Nullable Round round;

  /** A round of questions; replies to earlier ones don't count. */
  private static final class Round {
    final long number;
    final RaftServer.Division division;
    final Map<LogAppender, Long> firstCallIds = new HashMap<>();
    final Set<RaftPeerId> answered = new HashSet<>();
    final CompletableFuture<Void> done = new CompletableFuture<>();

    Round(long number, Collection<LogAppender> appenders) {
      this.number = number;
      this.division = appenders.iterator().next().getServer();
      for (LogAppender appender : appenders) {
        firstCallIds.put(appender, appender.getCallId());
      }
    }

    boolean hasMajority() {
      RaftConfiguration present = division.getRaftConf();
      Collection<RaftPeer> previous = present.getPreviousPeers();
      return isMajority(present.getCurrentPeers()) && (previous.isEmpty() || isMajority(previous));
    }

    private boolean isMajority(Collection<RaftPeer> voters) {
      long yes =
          voters.stream()
              .map(RaftPeer::getId)
              .filter(id -> answered.contains(id) || id.equals(division.getId()))
              .count();
      return yes > voters.size() / 2;
    }
  }

  ReadIndexQuorum() {}

  public static ReadIndexQuorum of(RaftServer.Division division) {
    return ReadIndexRpc.Quorums.of(division);
  }

  /** Completes once a majority confirms this leader after the call, or fails with the reason. */
  public CompletableFuture<Void> confirm() {
    return rounds.join();
  }

  private CompletableFuture<Void> begin() {
    Round begun;
    Map<LogAppender, TermCheck> asked;
    synchronized (this) {
      if (appenders.isEmpty()) {
        return CompletableFuture.failedFuture(notLeading());
      }
      asked = Map.copyOf(appenders);
      begun = new Round(++lastRound, asked.keySet());
      // A sole voter is its own majority, and Ratis would give out its commit index at once. After
      // a restart, that lacks acknowledged entries until one of the new term is committed.
      if (!begun.division.getInfo().isLeaderReady()) {
        return CompletableFuture.failedFuture(new IOException("the leader is not ready yet"));
      }
      round = begun;
    }
    asked.forEach((follower, check) -> ask(follower, check, begun));
    endIfConfirmed(begun);
    return begun
        .done
        .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .exceptionallyCompose(error ->
            CompletableFuture.failedFuture(
                error instanceof IOException
                    ? error
                    : new IOException("could not confirm this node's leadership with a majority")));
  }

  /** Must not be called under this object's lock, which the answer takes. */
  private static void ask(LogAppender follower, TermCheck check, Round present) {
    // A listener's answer does not count. If it is promoted meanwhile, its next heartbeat does.
    boolean votes = present.division.getRaftConf().getPeer(follower.getFollowerId()) != null;
    if (votes && !check.ask(present.number)) {
      follower.triggerHeartbeat();
    }
  }

  private void endIfConfirmed(Round present) {
    synchronized (this) {
      if (round != present || !present.hasMajority()) {
        return;
      }
      round = null;
    }
    present.done.complete(null);
  }

  /** Handles a follower's answer to a round, or {@link TermCheck#FAILED}. */
  private void onAnswer(LogAppender follower, long ofRound) {
    Round present = round;
    if (present == null) {
      return;
    }
    TermCheck check;
    synchronized (this) {
      check = appenders.get(follower);
      if (check == null || present.answered.contains(follower.getFollowerId())) {
        return;
      }
      if (ofRound >= present.number) {
        present.answered.add(follower.getFollowerId());
      }
    }
    if (ofRound >= present.number) {
      endIfConfirmed(present);
    } else if (ofRound == TermCheck.FAILED) {
      follower.triggerHeartbeat();
    } else {
      ask(follower, check, present);
    }
  }

  void onReply(LogAppender appender, AppendEntriesReplyProto reply) {
    Round present = round;
    if (present == null || !reply.getServerReply().getSuccess()) {
      return;
    }
    boolean isLater;
    TermCheck check;
    synchronized (this) {
      Long first = present.firstCallIds.get(appender);
      check = appenders.get(appender);
      if (first == null || check == null || present.answered.contains(appender.getFollowerId())) {
        return;
      }
      isLater =
          appender.getCallIdComparator().compare(reply.getServerReply().getCallId(), first) >= 0;
      if (isLater) {
        present.answered.add(appender.getFollowerId());
      }
    }
    if (isLater) {
      endIfConfirmed(present);
    } else {
      ask(appender, check, present); // Ratis may have merged the trigger into an older call
    }
  }

  /** The appenders of this leader, one for each follower, listener and newcomer. */
  synchronized List<Appender> appenders() {
    if (appenders.isEmpty()) {
      return List.of();
    }
    return appenders.keySet().stream().map(Appender.class::cast).toList();
  }

  /** For a follower whose read waits for it. */
  void sendCommitIndex(String follower) {
    for (Appender each : appenders()) {
      if (each.getFollowerId().toString().equals(follower)) {
        each.triggerHeartbeat();
      }
    }
  }

  /** Drops each connection on which a question has been without an answer for so long. */
  void reconnectSilent(Duration limit) {
    termChecks().forEach(check -> check.reconnectIfSilent(limit));
  }

  void reconnectAll() {
    termChecks().forEach(TermCheck::reconnect);
  }

  private synchronized List<TermCheck> termChecks() {
    return List.copyOf(appenders.values());
  }

  /** Registers a follower; a new {@code LeaderState} means a new term. */
  void addFollower(LeaderState of, Appender appender, ManagedChannel channel) {
    Round lost = null;
    List<TermCheck> former = List.of();
    TermCheck check =
        new TermCheck(
            number -> question(of, appender, number),
            channel,
            number -> onAnswer(appender, number));
    synchronized (this) {
      if (!of.equals(leader)) {
        leader = of;
        former = List.copyOf(appenders.values());
        appenders.clear();
        lost = round;
        round = null;
      }
      appenders.put(appender, check);
    }
    former.forEach(TermCheck::close);
    fail(lost);
  }

  private static @Nullable AppendEntriesRequestProto question(
      LeaderState of, LogAppender follower, long number) {
    try {
      AppendEntriesRequestProto heartbeat =
          of.newAppendEntriesRequestProto(follower.getFollower(), List.of(), null, number);
      return AppendEntriesRequestProto.newBuilder()
          .setServerRequest(heartbeat.getServerRequest())
          .setLeaderTerm(heartbeat.getLeaderTerm())
          .build();
    } catch (IllegalStateException e) {
      return null; // this node has learned of a later term
    }
  }

  /** Once the last follower is removed, this node no longer leads. */
  void removeFollower(LogAppender appender) {
    Round lost = null;
    TermCheck check;
    synchronized (this) {
      check = appenders.remove(appender);
      if (check != null && appenders.isEmpty()) {
        lost = round;
        round = null;
      }
    }
    if (check != null) {
      check.close();
    }
    fail(lost);
  }

  private static void fail(@Nullable Round lost) {
    if (lost != null) {
      lost.done.completeExceptionally(notLeading());
    }
  }

  private static IOException notLeading() {
    return new IOException("this node is no longer the leader");
  }
}
