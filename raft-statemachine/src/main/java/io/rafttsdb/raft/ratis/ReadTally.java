package io.rafttsdb.raft.ratis;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * Counts what the members of one group say after a read has begun. docs/adr/0017-read-index.md has
 * the proof. Thread-safe.
 */
final class ReadTally {
  private final Set<RaftPeerId> voters;
  private final long membersIndex;
  private final RaftPeerId leader;
  private final int asked;
  private final Map<RaftPeerId, GroupState> answers = new HashMap<>(); // guarded by this

  /** What the read must see, or {@link GroupState#NONE} if the answers do not tell. */
  final CompletableFuture<Long> index = new CompletableFuture<>();

  /**
   * The voters are those of the committed configuration at {@code membersIndex}. So many members
   * are {@code asked}, the leader among them.
   */
  ReadTally(Set<RaftPeerId> voters, long membersIndex, RaftPeerId leader, int asked) {
    this.voters = voters;
    this.membersIndex = membersIndex;
    this.leader = leader;
    this.asked = asked;
  }

  synchronized void add(RaftPeerId member, GroupState state) {
    answers.put(member, state);
    GroupState ofLeader = answers.get(leader);
    if (ofLeader == null) {
      return;
    }
    boolean isUsable =
        ofLeader.membersIndex() == membersIndex && ofLeader.commitIndex() >= membersIndex;
    int agreeing = 0;
    for (RaftPeerId voter : voters) {
      agreeing += answers.getOrDefault(voter, GroupState.UNKNOWN).term() == ofLeader.term() ? 1 : 0;
    }
    if (isUsable && agreeing > voters.size() / 2) {
      index.complete(ofLeader.commitIndex());
    } else if (!isUsable || answers.size() == asked) {
      index.complete(GroupState.NONE);
    }
  }
}
