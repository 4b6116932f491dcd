package io.rafttsdb.raft.ratis;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Repairs a replica's links to the other members where Ratis does not.
 *
 * <p>Ratis keeps a connection that has gone silent until TCP gives up, which takes about 15 minutes
 * after a machine died or a firewall forgot the connection. This replaces it. And a leader that
 * can't replicate properly to a member for the rest of its term hands over, since a new term starts
 * afresh.
 *
 * <p>{@link #check} is for one thread.
 */
public final class PeerWatch {
  private static final Logger LOG = LoggerFactory.getLogger(PeerWatch.class);

  private final RaftServer.Division division;
  private final Silence reads;
  private final Runnable handOver;
  private final ReadIndexQuorum quorum;
  private final Reconnects reconnects;
  private final Duration limit;
  private final Silence election;
  private boolean wasImpaired;
  private long tlsGeneration;
  private long nextHandOverNanos = System.nanoTime();

  private final LongAdder reconnected = new LongAdder();

  /** {@code reads} times this follower's requests for the read index. */
  public PeerWatch(RaftServer.Division division, Silence reads, Runnable handOver) {
    this.division = division;
    this.reads = reads;
    this.handOver = handOver;
    this.quorum = ReadIndexRpc.Quorums.of(division);
    this.reconnects = ReadIndexRpc.reconnects(division.getRaftServer());
    this.limit = silenceLimit(division);
    this.election = Silence.ofSmallRequests(limit);
  }

  /** 9 s: longer than an election, and shorter than Ratis's time-out of a request. */
  public static Duration silenceLimit(RaftServer.Division division) {
    return Duration.ofMillis(3L * division.properties().maxRpcTimeoutMs());
  }

  /** Time since the replica last heard from a leader; 0 while it leads. */
  public static long leaderSilenceMs(RaftServer.Division division) {
    return RatisInternals.leaderSilenceMs(division).orElse(0L);
  }

  /** Call before a change of members, so that its failure cuts off no earlier newcomer. */
  public static void endJoining(RaftServer.Division division) {
    ReadIndexQuorum.of(division).appenders().forEach(Appender::endJoining);
  }

  /** Replaces the connections to a peer, unless that has just been done. */
  public static void reconnect(RaftServer.Division division, RaftPeer peer) {
    boolean _ = ReadIndexRpc.reconnects(division.getRaftServer()).replace(division, peer);
  }

  /** How often {@link #check} has replaced a peer's connections. */
  public long reconnected() {
    return reconnected.sum();
  }

  /**
   * Connects anew once the certificate or the CAs have changed, since a connection keeps those of
   * its handshake.
   */
  public void followCertificates(long generation) {
    if (generation != tlsGeneration) {
      tlsGeneration = generation;
      quorum.reconnectAll();
      for (RaftPeerRole role : List.of(RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER)) {
        division.getRaftConf().getAllPeers(role).stream()
            .filter(peer -> !peer.getId().equals(division.getId()))
            .forEach(peer -> reconnects.renew(division.getRaftServer(), peer, generation));
      }
    }
  }

  /**
   * How long a question about terms may stay without an answer before its connection is replaced.
   */
  public Duration questionLimit() {
    return limit;
  }

  /** To be called about twice a second. */
  public void check() {
    long now = System.nanoTime();
    List<Appender> appenders = quorum.appenders();
    for (Appender appender : appenders) {
      Supplier<List<RaftPeer>> follower =
          () ->
              lacksOnlyThisGroup(appender, now)
                  ? List.of()
                  : List.of(appender.getFollower().getPeer());
      check(appender.heartbeats, now, follower, "has not answered heartbeats");
      check(appender.entries, now, follower, "has not answered log entries");
    }
    quorum.reconnectSilent(questionLimit());
    checkLeader(now);
    checkAppenders(appenders, now);
  }

  /**
   * A node whose replica is not running is still reachable. Reconnecting would stall the other
   * shards.
   */
  private boolean lacksOnlyThisGroup(Appender own, long now) {
    return !own.heartbeats.isAnswering(now)
        && appendersTo(own.getFollowerId()).anyMatch(each -> each.heartbeats.isAnswering(now));
  }

  /** Votes travel on the connection for entries, so it works if another shard's entries arrive. */
  private List<RaftPeer> takingNoEntries(long now) {
    return otherVoters()
        .filter(peer -> appendersTo(peer.getId()).noneMatch(each -> each.entries.isAnswering(now)))
        .toList();
  }

  private Stream<RaftPeer> otherVoters() {
    return division.getRaftConf().getCurrentPeers().stream()
        .filter(voter -> !voter.getId().equals(division.getId()));
  }

  private Stream<Appender> appendersTo(RaftPeerId peer) {
    return ReadIndexRpc.Quorums.appendersTo(division.getRaftServer(), peer);
  }

  private void checkLeader(long now) {
    DivisionInfo info = division.getInfo();
    RaftPeerId leader = info.getLeaderId();
    if (leader == null && info.isAlive()) {
      election.asked(now);
      check(
          election,
          now,
          () -> takingNoEntries(now),
          "has not completed a leader election with this node");
    } else {
      election.answered(now);
      Supplier<List<RaftPeer>> asked =
          () -> otherVoters().filter(each -> each.getId().equals(leader)).toList();
      check(reads, now, asked, "has not answered a request for the read index");
    }
  }

  private void check(Silence silence, long now, Supplier<List<RaftPeer>> peers, String what) {
    if (!silence.hasTimedOut(now)) {
      return;
    }
    for (RaftPeer peer : peers.get()) {
      if (reconnects.replace(division, peer)) {
        reconnected.increment();
        LOG.atLevel(silence.isFirstTimeout() ? Level.WARN : Level.DEBUG)
            .log(
                "{} at {} {} for {} s or more; reconnecting until it does",
                peer.getId(),
                peer.getAddress(),
                what,
                limit.toSeconds());
      }
    }
  }

  /** Acts on the second finding in a row, because appenders and members change one by one. */
  private void checkAppenders(List<Appender> appenders, long now) {
    Optional<RaftPeer> impaired = impaired(appenders);
    if (impaired.isPresent() && wasImpaired && now - nextHandOverNanos >= 0) {
      LOG.warn(
          "replication to {} failed; stepping down as leader to restart replication",
          impaired.get().getId());
      nextHandOverNanos = now + limit.toNanos();
      handOver.run();
    }
    wasImpaired = impaired.isPresent();
  }

  /**
   * A member without an appender gets no entries. One whose appender was restarted gets them, but
   * Ratis goes on counting majorities by what the former appender knew. A leader elected during a
   * removal keeps the appender of the removed member, which would poll it for the whole term.
   */
  private Optional<RaftPeer> impaired(List<Appender> appenders) {
    for (Appender each : appenders) {
      if (each.isRestarted) {
        return Optional.of(each.getFollower().getPeer());
      }
    }
    RaftConfiguration present = division.getRaftConf();
    // A leader that is not ready may still be creating its appenders.
    if (!division.getInfo().isLeaderReady() || !present.getPreviousPeers().isEmpty()) {
      return Optional.empty();
    }
    Set<RaftPeerId> served = new HashSet<>();
    served.add(division.getId());
    appenders.forEach(each -> served.add(each.getFollowerId()));
    List<RaftPeer> members = new ArrayList<>(present.getCurrentPeers());
    members.addAll(present.getCurrentPeers(RaftPeerRole.LISTENER));
    for (RaftPeer each : members) {
      if (!served.contains(each.getId())) {
        return Optional.of(each);
      }
    }
    return appenders.stream()
        .filter(each -> !each.isOfNewcomer())
        .filter(
            each -> members.stream().map(RaftPeer::getId).noneMatch(each.getFollowerId()::equals))
        .map(each -> each.getFollower().getPeer())
        .findFirst();
  }

  /** Replaces the connections of one Ratis server, which its shards share. Thread-safe. */
  static final class Reconnects {
    private final Map<RaftPeerId, Long> lastNanos = new HashMap<>(); // guarded by this

    private final Map<RaftPeerId, Long> renewedIn = new HashMap<>(); // guarded by this

    synchronized void renew(RaftServer server, RaftPeer peer, long generation) {
      renewedIn.values().removeIf(earlier -> earlier < generation);
      if (renewedIn.putIfAbsent(peer.getId(), generation) == null) {
        start(server, peer);
      }
    }

    /** Does nothing, and returns false, if this peer's connections have just been replaced. */
    synchronized boolean replace(RaftServer.Division division, RaftPeer peer) {
      RaftServer server = division.getRaftServer();
      long nowNanos = System.nanoTime();
      Duration pause = silenceLimit(division).dividedBy(2);
      lastNanos.values().removeIf(last -> nowNanos - last >= pause.toNanos());
      if (lastNanos.putIfAbsent(peer.getId(), nowNanos) != null) {
        return false;
      }
      start(server, peer);
      return true;
    }

    private static void start(RaftServer server, RaftPeer peer) {
      // Ratis waits seconds for the calls on the old connections to end.
      Thread.ofVirtual()
          .name("reconnect-" + peer.getId())
          .start(() ->
              server
                  .getServerRpc()
                  .handleException(peer.getId(), new IOException("no reply"), true));
    }
  }
}
