package io.rafttsdb.raft.ratis;

import java.util.Collection;
import java.util.List;
import java.util.function.ToLongFunction;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.jspecify.annotations.Nullable;

/**
 * Holds entries back from a member that gains or loses its vote, until a staying follower has them.
 * Ratis 3.3.0 does not let such a member stand. If it alone had the longest log when the leader
 * died, it would vote for nobody either. A delay can't break Raft's safety.
 *
 * <p>This lasts from the joint entry until a staying follower has the final one. It holds only
 * entries that can't be committed without a staying follower, so it never prevents a commit.
 *
 * <p>For one follower in one term. Thread-safe.
 */
final class ChangeOrder {
  static final long UNLIMITED = Long.MAX_VALUE;

  private final RaftPeerId leader;
  private final RaftPeerId follower;
  private final ToLongFunction<RaftPeerId> matchIndexes;

  /** The last joint configuration that changed this follower's vote, until that change is over. */
  private @Nullable RaftConfiguration joint; // guarded by this

  ChangeOrder(RaftPeerId leader, RaftPeerId follower, ToLongFunction<RaftPeerId> matchIndexes) {
    this.leader = leader;
    this.follower = follower;
    this.matchIndexes = matchIndexes;
  }

  /** Must see each joint configuration, since the final one does not say who has changed. */
  synchronized void note(RaftConfiguration present) {
    Collection<RaftPeer> before = present.getPreviousPeers();
    if (!before.isEmpty() && has(before, follower) != has(present.getCurrentPeers(), follower)) {
      joint = present;
    }
  }

  /** The last index that the follower may get now. */
  synchronized long limit(RaftConfiguration present) {
    note(present);
    RaftConfiguration change = joint;
    if (change == null || present.getLogEntryIndex() < change.getLogEntryIndex()) {
      return UNLIMITED;
    }
    List<RaftPeerId> staying =
        change.getCurrentPeers().stream()
            .map(RaftPeer::getId)
            .filter(id -> !id.equals(leader) && has(change.getPreviousPeers(), id))
            .toList();
    long matched = staying.stream().mapToLong(matchIndexes).max().orElse(UNLIMITED);
    boolean isFinal = present.getPreviousPeers().isEmpty();
    boolean isNeeded =
        needsOneOf(staying, present.getCurrentPeers())
            || (!isFinal && needsOneOf(staying, present.getPreviousPeers()));
    if (!isNeeded || (isFinal && matched >= present.getLogEntryIndex())) {
      joint = null;
      return UNLIMITED;
    }
    return Math.max(change.getLogEntryIndex() - 1, matched);
  }

  /**
   * Those of the entries that the follower may get now. Ratis appends a configuration a moment
   * before it adopts it, so one that is newer than {@code present} has to wait.
   */
  List<LogEntryProto> allowed(List<LogEntryProto> entries, RaftConfiguration present) {
    long limit = limit(present);
    for (int i = 0; i < entries.size(); i++) {
      LogEntryProto entry = entries.get(i);
      if (entry.getIndex() > limit
          || (entry.hasConfigurationEntry() && entry.getIndex() > present.getLogEntryIndex())) {
        return entries.subList(0, i);
      }
    }
    return entries;
  }

  private static boolean needsOneOf(List<RaftPeerId> staying, Collection<RaftPeer> voters) {
    long others = voters.stream().filter(voter -> !staying.contains(voter.getId())).count();
    return others <= voters.size() / 2;
  }

  private static boolean has(Collection<RaftPeer> voters, RaftPeerId id) {
    return voters.stream().anyMatch(voter -> voter.getId().equals(id));
  }
}
