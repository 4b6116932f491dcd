package io.rafttsdb.node.shard;

import io.rafttsdb.node.http.HttpStatus;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerReply;
import io.rafttsdb.node.peer.PeerRequest;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.raft.Member;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One request's search for the leader of a shard among the other members. A member is asked once,
 * and once more if another names it, as it may have taken over since. So the search ends. For one
 * thread at a time.
 */
public final class LeaderSearch {

  private final ShardMap shards;
  private final int shard;
  private final Set<String> tried = new HashSet<>(0);
  private @Nullable String hint;
  private final Set<String> spent = new HashSet<>(0);
  private @Nullable String failure;

  /** The map must not be empty. */
  public LeaderSearch(ShardMap shards, int shard) {
    this.shards = shards;
    this.shard = shard;
  }

  public int shard() {
    return shard;
  }

  public PeerAddress addressOf(Member member) {
    return PeerAddress.of(shards.clusterId(), member);
  }

  /** Whom to ask now; null if no leader is known, or nobody is left to ask. */
  public @Nullable Member next() {
    if (tried.isEmpty()) {
      return shards.leader(shard);
    }
    // The hint may name a holder that this node's table lacks so far.
    Stream<Member> hinted = shards.members().all().stream().filter(each -> each.id().equals(hint));
    List<Member> candidates =
        shard == Placement.HOME_SHARD ? shards.members().voters() : shards.holders(shard);
    return Stream.concat(hinted, candidates.stream().filter(each -> !tried.contains(each.id())))
        .filter(each -> !spent.contains(each.id()) && !each.id().equals(shards.self().id()))
        .findFirst()
        .orElse(null);
  }

  /** Notes a reply. Returns whether the request should go to the {@link #next} member. */
  public boolean continuesAfter(Member asked, PeerReply reply) {
    String itsHint = reply.header(LeaderHints.HEADER);
    if (reply.status() != HttpStatus.MISDIRECTED && itsHint == null) {
      return false;
    }
    passOver(asked, itsHint);
    return true;
  }

  /** Notes that a member gave no answer. */
  public void failed(Member asked, IOException cause) {
    String what = " did not answer: ";
    if (PeerTransport.isUndelivered(cause)) {
      what = " can't be reached: ";
      spent.add(asked.id());
    }
    failure = asked.name() + what + FailureText.of(cause);
    passOver(asked, null);
  }

  public boolean hasAsked(Member member) {
    return tried.contains(member.id());
  }

  /** Why the search has found nobody. */
  public String obstacle() {
    return ShardLeaders.noLeader(shards, shard) + (failure == null ? "" : "; " + failure);
  }

  private void passOver(Member asked, @Nullable String itsHint) {
    if (!tried.add(asked.id())) {
      spent.add(asked.id());
    }
    hint = itsHint;
    shards.notLeader(shard, asked, itsHint);
  }

  /** Ends a call with {@link LeaderChanged} once this node hears of a new leader. */
  public PeerRequest.Watch whileLeading(Member asked) {
    Member outdated = tried.isEmpty() ? null : shards.leader(shard);
    return () -> {
      Member now = shards.leader(shard);
      if (now != null && !now.equals(outdated) && !now.id().equals(asked.id())) {
        throw new LeaderChanged();
      }
    };
  }
}
