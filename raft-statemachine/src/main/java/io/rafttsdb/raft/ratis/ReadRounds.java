package io.rafttsdb.raft.ratis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;

/**
 * Finds the read indexes of any number of this node's groups with one question to each peer. A
 * group for which that fails needs its own barrier. Thread-safe.
 */
public final class ReadRounds implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofMillis(500);

  /**
   * How long a read waits for answers while the node is short of CPU. It is long, since falling
   * back to a barrier for each group would add to the load. It is no longer than followers wait for
   * a silent leader.
   */
  private static final Duration PATIENCE_SHORT_OF_CPU = Duration.ofSeconds(3);

  private final RaftServer server;
  private final LongSupplier tlsGeneration;
  private final BooleanSupplier isShortOfCpu;
  private final LongAdder questions = new LongAdder();

  // Guarded by this.
  private final Map<RaftPeerId, ReadLink> links = new HashMap<>();
  private long generation;
  private boolean isClosed;

  public ReadRounds(RaftServer server, LongSupplier tlsGeneration, BooleanSupplier isShortOfCpu) {
    this.server = server;
    this.tlsGeneration = tlsGeneration;
    this.isShortOfCpu = isShortOfCpu;
  }

  /**
   * How long a read waits for answers. A peer that is silent for longer is not waited for at all.
   */
  public Duration patience() {
    return isShortOfCpu.getAsBoolean() ? PATIENCE_SHORT_OF_CPU : PATIENCE;
  }

  /**
   * For each group, an index that covers all that was committed at the call, or a negative number.
   * A future may never complete.
   */
  public List<CompletableFuture<Long>> begin(List<RaftServer.Division> groups) {
    Map<RaftPeer, List<ReadLink.Wanted>> byPeer = new HashMap<>();
    List<CompletableFuture<Long>> indexes = new ArrayList<>();
    for (RaftServer.Division group : groups) {
      indexes.add(plan(group, byPeer));
    }
    byPeer.forEach((peer, wanted) -> linkTo(peer).ifPresent(link -> link.ask(wanted)));
    return indexes;
  }

  private CompletableFuture<Long> plan(
      RaftServer.Division group, Map<RaftPeer, List<ReadLink.Wanted>> byPeer) {
    long commitIndex =
        group
            .getRaftLog()
            .getLastCommittedIndex(); // first, since an uncommitted configuration may be replaced
    RaftConfiguration members = group.getRaftConf();
    RaftPeerId leader = group.getInfo().getLeaderId();
    List<RaftPeer> asked = new ArrayList<>(members.getCurrentPeers());
    Set<RaftPeerId> voters = new HashSet<>();
    asked.forEach(each -> voters.add(each.getId()));
    long membersIndex = members.getLogEntryIndex();
    if (leader == null
        || !voters.contains(leader)
        || membersIndex < 0
        || membersIndex > commitIndex
        || !members.getPreviousPeers().isEmpty()) {
      return CompletableFuture.completedFuture(GroupState.NONE);
    }
    RaftPeerId self = server.getId();
    boolean isMajorityWithLeader =
        voters.size() <= 3 && voters.contains(self) && !self.equals(leader);
    asked.removeIf(
        each -> isMajorityWithLeader ? !each.getId().equals(leader) : each.getId().equals(self));
    ReadTally tally = new ReadTally(voters, membersIndex, leader, asked.size() + 1);
    tally.add(self, GroupState.of(group));
    for (RaftPeer peer : asked) {
      byPeer.computeIfAbsent(peer, _ -> new ArrayList<>()).add(new ReadLink.Wanted(group, tally));
    }
    return tally.index;
  }

  private synchronized Optional<ReadLink> linkTo(RaftPeer peer) {
    if (isClosed) {
      return Optional.empty();
    }
    long present = tlsGeneration.getAsLong();
    if (present != generation) { // a connection keeps the certificates of its handshake
      generation = present;
      closeIf(_ -> true);
    }
    return Optional.of(
        links.computeIfAbsent(
            peer.getId(),
            id ->
                new ReadLink(
                    server.getId(),
                    id,
                    ReadIndexRpc.channelTo(server, peer),
                    this::patience,
                    questions)));
  }

  /**
   * Replaces silent connections, and closes those to nodes that have left {@code home}, the group
   * that has all members of the cluster. To be called regularly.
   */
  public synchronized void check(RaftServer.Division home, Duration silenceLimit) {
    RaftConfiguration members = home.getRaftConf();
    closeIf(id -> members.getPeer(id, RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER) == null);
    links.values().forEach(link -> link.check(silenceLimit));
  }

  private synchronized void closeIf(Predicate<RaftPeerId> isUnwanted) {
    for (RaftPeerId id : List.copyOf(links.keySet())) {
      if (isUnwanted.test(id)) {
        Objects.requireNonNull(links.remove(id)).close();
      }
    }
  }

  /** The number of questions that this node has sent. */
  public long questions() {
    return questions.sum();
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    closeIf(_ -> true);
  }
}
