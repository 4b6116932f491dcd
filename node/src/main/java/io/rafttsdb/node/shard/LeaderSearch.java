package io.rafttsdb.node.shard;

import io.rafttsdb.node.http.PeerAddress;
import io.rafttsdb.node.http.PeerReply;
import io.rafttsdb.node.http.PeerRequest;
import io.rafttsdb.raft.Member;
import java.io.IOException;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One request's search for the leader of a shard among the other members. A member that turns the
 * request away is not asked again, so the search ends. For one thread at a time.
 */
public final class LeaderSearch {

  private final ShardMap shards;
  private final int shard;
  private final List<String> excluded = new ArrayList<>();
  private @Nullable String hint;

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
    if (excluded.isEmpty()) {
      return shards.leader(shard);
    }
    // The hint may name a holder that this node's table lacks so far.
    Stream<Member> hinted = shards.members().all().stream().filter(each -> each.id().equals(hint));
    List<Member> candidates =
        shard == Placement.HOME_SHARD ? shards.members().voters() : shards.holders(shard);
    return Stream.concat(hinted, candidates.stream())
        .filter(each -> !excluded.contains(each.id()) && !each.id().equals(shards.self().id()))
        .findFirst()
        .orElse(null);
  }

  /** Notes a reply. Returns whether the request should go to the {@link #next} member. */
  public boolean continuesAfter(Member asked, PeerReply reply) {
    String itsHint = reply.header(LeaderHints.HEADER);
    if (reply.status() != ShardLeaders.MISDIRECTED
        && (itsHint == null || !shards.hasStoredPlacement())) {
      return false;
    }
    exclude(asked, itsHint);
    return true;
  }

  /** The same for a failure. Only a request that was never sent goes to another member. */
  public boolean continuesAfter(Member asked, IOException failure) {
    if (!shards.hasStoredPlacement()) {
      return false; // the local replica knows the leader as well as any other
    }
    exclude(asked, null);
    return failure instanceof ConnectException;
  }

  private void exclude(Member asked, @Nullable String itsHint) {
    excluded.add(asked.id());
    hint = itsHint;
    shards.notLeader(shard, asked, itsHint);
  }

  /** Ends a call with {@link LeaderProxy.LeaderChanged} once this node hears of a new leader. */
  public PeerRequest.Watch whileLeading(Member asked) {
    Member outdated = excluded.isEmpty() ? null : shards.leader(shard);
    return () -> {
      Member now = shards.leader(shard);
      if (now != null && !now.equals(outdated)) {
        LeaderProxy.requireUnchanged(asked, now);
      }
    };
  }
}
