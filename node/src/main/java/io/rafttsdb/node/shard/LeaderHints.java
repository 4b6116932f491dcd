package io.rafttsdb.node.shard;

import io.rafttsdb.raft.Member;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Who was last heard to lead the shards of which this node has no replica. Thread-safe. */
public final class LeaderHints {

  /** In a 421 reply: the member id of the shard's leader, as far as the node knows it. */
  public static final String HEADER = "X-Raft-Tsdb-Shard-Leader";

  private final Map<Integer, String> leaders = new ConcurrentHashMap<>();

  public void heard(int shard, String memberId) {
    leaders.put(shard, memberId);
  }

  @Nullable Member among(int shard, List<Member> holders) {
    return holders.isEmpty() ? null : holders.get(position(leaders.get(shard), holders));
  }

  /** Moves on to the next holder, unless another request has done so already. */
  void failed(int shard, Member asked, List<Member> holders) {
    if (holders.isEmpty()) {
      return;
    }
    leaders.compute(
        shard,
        (_, known) -> {
          int position = position(known, holders);
          int step = holders.get(position).id().equals(asked.id()) ? 1 : 0;
          return holders.get((position + step) % holders.size()).id();
        });
  }

  private static int position(@Nullable String memberId, List<Member> holders) {
    for (int i = 0; i < holders.size(); i++) {
      if (holders.get(i).id().equals(memberId)) {
        return i;
      }
    }
    return 0;
  }
}
