package io.rafttsdb.raft;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.raft.ReplicaFailure.NotLeader;
import io.rafttsdb.raft.ReplicaFailure.Outcome;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.check.Peer;
import io.rafttsdb.raft.ratis.PeerWatch;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.SetConfigurationRequest.Arguments;
import org.apache.ratis.protocol.SetConfigurationRequest.Mode;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and changes who belongs to a shard's Raft group, and who leads it. Members change by an
 * entry of the log, on the leader. Thread-safe; changes block.
 */
public final class RaftGroupAdmin {
  private static final Logger LOG = LoggerFactory.getLogger(RaftGroupAdmin.class);
  private static final Duration WAIT_PERIOD = Duration.ofMillis(500);
  private static final Duration STEP_DOWN_LIMIT = Duration.ofSeconds(5);

  /** Limit for an election that one node is told to start; it takes some milliseconds. */
  private static final Duration HAND_OVER_LIMIT = Duration.ofSeconds(1);

  private final RaftServer server;
  private final RaftGroupId groupId;
  private final RaftServer.Division division;
  private final ClientId clientId = ClientId.randomId();
  private final AtomicLong callIds = new AtomicLong();
  private final AtomicInteger transfers = new AtomicInteger();

  private volatile @Nullable Parsed parsed;
  private volatile boolean isDemotionReported;

  /** Caches the parsed members, which most requests and rounds read, and which rarely change. */
  private record Parsed(
      RaftConfiguration source, Membership membership, Map<RaftPeerId, Member> voters) {}

  RaftGroupAdmin(RaftServer.Division division) {
    this.server = division.getRaftServer();
    this.groupId = division.getMemberId().getGroupId();
    this.division = division;
  }

  /**
   * The members according to the newest configuration entry in this node's log, committed or not.
   */
  public Membership present() {
    return parsed().membership;
  }

  /**
   * Whether this replica has become a listener, but still runs as a follower. Ratis changes that
   * role only at a start, and would close the replica at its next election timeout.
   */
  public boolean isDemoted() {
    DivisionInfo state = division.getInfo();
    RaftConfiguration present = division.getRaftConf();
    return isDemotionReported
        || (!state.isListener()
            && (present.getPreviousPeers().isEmpty() || !state.isAlive())
            && present.getCurrentPeers(RaftPeerRole.LISTENER).stream()
                .anyMatch(peer -> peer.getId().equals(server.getId())));
  }

  /**
   * Makes {@link #isDemoted} true for a replica that was dismissed before its own log told it of
   * its demotion.
   */
  public void reportDemotion() {
    isDemotionReported = true;
  }

  /** Null if no voter has this id, neither before nor after a change that is in progress. */
  @Nullable Member voter(RaftPeerId id) {
    return parsed().voters.get(id);
  }

  @SuppressWarnings("ReferenceEquality") // Ratis replaces its immutable configuration
  private Parsed parsed() {
    RaftConfiguration present = division.getRaftConf();
    Parsed known = parsed;
    if (known == null || known.source != present) {
      Map<RaftPeerId, Member> voters = new HashMap<>();
      for (RaftPeer each : present.getAllPeers(RaftPeerRole.FOLLOWER)) {
        voters.put(each.getId(), Member.of(present.getPeer(each.getId())));
      }
      known = new Parsed(present, membershipOf(present), voters);
      parsed = known;
    }
    return known;
  }

  private static Membership membershipOf(RaftConfiguration present) {
    Collection<RaftPeer> voters = present.getAllPeers(RaftPeerRole.FOLLOWER);
    // While a listener becomes a voter it is on both lists.
    Map<String, Member> listeners = new LinkedHashMap<>();
    members(present.getAllPeers(RaftPeerRole.LISTENER)).forEach(l -> listeners.put(l.id(), l));
    voters.forEach(voter -> listeners.remove(voter.getId().toString()));
    return new Membership(
        Math.max(present.getLogEntryIndex(), Membership.NO_ENTRY),
        present.getPreviousPeers().isEmpty(),
        members(voters),
        List.copyOf(listeners.values()));
  }

  private static List<Member> members(Collection<RaftPeer> peers) {
    return peers.stream().map(Member::of).sorted(Peer.BY_NAME).toList();
  }

  /** What the leader knows of the others, by {@link Member#id}; empty on any other node. */
  public Map<String, Contact> contacts() {
    RoleInfoProto role = division.getInfo().getRoleInfoProto();
    if (!role.hasLeaderInfo()) {
      return Map.of();
    }
    Map<String, Long> commits = new HashMap<>();
    for (CommitInfoProto info : division.getCommitInfos()) {
      commits.put(info.getServer().getId().toStringUtf8(), info.getCommitIndex());
    }
    Map<String, Contact> contacts = new HashMap<>();
    for (ServerRpcProto follower : role.getLeaderInfo().getFollowerInfoList()) {
      String id = follower.getId().getId().toStringUtf8();
      contacts.put(
          id, new Contact(commits.getOrDefault(id, -1L), follower.getLastRpcElapsedTimeMs()));
    }
    return Collections.unmodifiableMap(contacts);
  }

  /** Time since this node last heard from a leader; 0 while it leads. */
  public long leaderSilenceMs() {
    return PeerWatch.leaderSilenceMs(division);
  }

  /** Polled while a change waits for a new member. */
  @FunctionalInterface
  public interface WaitPolicy {
    boolean keepWaiting() throws InterruptedException;
  }

  /**
   * Changes the membership. The caller must add or remove at most one voter: Ratis uses joint
   * consensus, but a leader that is elected meanwhile asks only the new voters, so every old
   * majority must overlap every new one. New members first receive the log without being counted; a
   * new voter should have been a listener before.
   *
   * <p>If a new member goes silent meanwhile, Ratis under load waits for it forever and accepts no
   * other change. Only stepping down ends that, so the leader does so when the caller gives up.
   *
   * @param from the expected membership; if it is outdated, nothing is changed
   * @throws Unavailable if the change failed or was given up; {@link #present} shows whether it
   *     took effect anyway
   */
  public void change(
      Membership from, List<Member> voters, List<Member> listeners, WaitPolicy waitPolicy)
      throws NotLeader, Unavailable, InterruptedException {
    PeerWatch.endJoining(division);
    Arguments arguments =
        Arguments.newBuilder()
            .setMode(Mode.COMPARE_AND_SET)
            .setServersInCurrentConf(peers(from.voters()))
            .setListenersInCurrentConf(peers(from.listeners()))
            .setServersInNewConf(peers(voters))
            .setListenersInNewConf(peers(listeners))
            .build();
    SetConfigurationRequest request =
        new SetConfigurationRequest(
            clientId, server.getId(), groupId, callIds.incrementAndGet(), arguments);
    try {
      await(
          () -> server.setConfigurationAsync(request),
          () -> {
            boolean goesOn = waitPolicy.keepWaiting();
            if (!goesOn) {
              stepDown();
            }
            return goesOn;
          },
          "the membership change");
    } catch (Unavailable e) {
      // Ratis gives up on a silent newcomer before PeerWatch would reconnect to it.
      Stream.concat(voters.stream(), listeners.stream())
          .filter(member -> !from.contains(member.id()))
          .forEach(this::reconnect);
      throw e;
    } catch (InterruptedException e) {
      stepDown();
      throw e;
    }
  }

  private void reconnect(Member member) {
    PeerWatch.reconnect(division, member.peer());
  }

  /** Gives up leadership soon, without choosing a successor. */
  void stepDown() {
    try {
      var _ = server.transferLeadershipAsync(transferRequest(null, STEP_DOWN_LIMIT));
    } catch (IOException e) {
      LOG.warn("stepping down as leader failed", e);
    }
  }

  private TransferLeadershipRequest transferRequest(@Nullable RaftPeerId to, Duration limit) {
    return new TransferLeadershipRequest(
        clientId, server.getId(), groupId, callIds.incrementAndGet(), to, limit.toMillis());
  }

  /**
   * Transfers leadership to the most recently heard voter. Failing that, this node steps down, and
   * the others notice seconds later by the missing heartbeats.
   */
  void handOver() {
    Map<String, Contact> contacts = contacts();
    Optional<Member> successor =
        present().voters().stream()
            .filter(voter -> contacts.containsKey(voter.id()))
            .min(
                Comparator.comparingLong(
                    voter -> requireNonNull(contacts.get(voter.id())).silentMs()));
    if (successor.isEmpty()) {
      stepDown();
      return;
    }
    try {
      var _ =
          server
              .transferLeadershipAsync(transferRequest(successor.get().peerId(), HAND_OVER_LIMIT))
              .whenComplete((reply, error) -> {
                if (division.getInfo().isLeader()) {
                  stepDown();
                }
              });
    } catch (IOException e) {
      LOG.warn("transferring leadership failed", e);
    }
  }

  private static List<RaftPeer> peers(List<Member> members) {
    return new ArrayList<>(members.stream().map(Member::peer).toList());
  }

  /** Hands leadership to a voter whose log is up to date. Writes are refused for that moment. */
  public void transfer(Member to, Duration limit)
      throws NotLeader, Unavailable, InterruptedException {
    TransferLeadershipRequest request = transferRequest(to.peerId(), limit);
    long deadline = System.nanoTime() + limit.multipliedBy(2).toNanos();
    transfers.incrementAndGet();
    try {
      await(
          () -> server.transferLeadershipAsync(request),
          () -> System.nanoTime() - deadline < 0,
          "transferring leadership to " + to.name());
    } finally {
      transfers.decrementAndGet();
    }
  }

  /** Whether a {@link #transfer} is in progress. It ends when the successor is known to lead. */
  public boolean isTransferring() {
    return transfers.get() > 0;
  }

  private interface Call {
    CompletableFuture<RaftClientReply> send() throws IOException;
  }

  private static void await(Call call, WaitPolicy waitPolicy, String what)
      throws NotLeader, Unavailable, InterruptedException {
    Throwable failure;
    try {
      RaftClientReply reply = answer(call.send(), waitPolicy, what);
      if (reply.isSuccess()) {
        return;
      }
      failure = reply.getException();
    } catch (ExecutionException e) {
      failure = e.getCause();
    } catch (IOException e) {
      failure = e;
    }
    failure = RaftGroupClient.unwrap(failure);
    if (failure instanceof NotLeaderException notLeader) {
      throw RaftGroupClient.notLeader(notLeader);
    }
    String reason = FailureText.of(failure);
    throw new Unavailable(what + " failed: " + reason, Outcome.UNKNOWN, failure);
  }

  private static RaftClientReply answer(
      CompletableFuture<RaftClientReply> answer, WaitPolicy waitPolicy, String what)
      throws ExecutionException, Unavailable, InterruptedException {
    while (true) {
      try {
        return answer.get(WAIT_PERIOD.toMillis(), TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        if (!waitPolicy.keepWaiting()) {
          String reason = what + " timed out waiting for a response";
          throw new Unavailable(reason, Outcome.UNKNOWN, e);
        }
      }
    }
  }

  /** A follower's commit index (-1 until it reports one) and the time since its last reply. */
  public record Contact(long commitIndex, long silentMs) {}
}
