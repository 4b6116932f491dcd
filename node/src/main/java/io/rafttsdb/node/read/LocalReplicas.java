package io.rafttsdb.node.read;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.shard.Leaderless;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.Refusal;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** Decides whether this node's replicas may be read, and waits until they may. Thread-safe. */
final class LocalReplicas {

  /** For {@link #confirmTogether} if another holder could answer instead. */
  static final Duration BRIEF_WAIT = Duration.ofSeconds(1);

  static final String NOT_LINEARIZABLE = "no linearizable read was possible";

  /** The newest read barrier that passed, by shard. It must not keep a deleted Head in memory. */
  private final Map<Integer, Barrier> lastBarriers = new ConcurrentHashMap<>();

  final LongAdder unconfirmed = new LongAdder();

  /**
   * A replica that is still joining may lack blocks, and one that has left gets no entries. Shard 0
   * never moves, and is read on every member.
   */
  static Optional<ShardReplica> readable(ShardMap map, int shard) {
    return map.replica(shard)
        .filter(replica ->
            shard == Placement.HOME_SHARD
                || (map.placement().isHolder(replica.self().id(), shard)
                    && !replica.isDismissed()
                    && replica.membership().present().isVoter(replica.self())));
  }

  /** Whether every series can be read here, from a replica that is not about to leave. */
  static boolean areComplete(ShardMap map) {
    for (int shard : map.routes().shards()) {
      if (readable(map, shard).isEmpty() || ShardLocator.isLeaving(map, shard, map.self().id())) {
        return false;
      }
    }
    return true;
  }

  /** A barrier that passed, and its start time: the replica has all that was committed by then. */
  private record Barrier(WeakReference<ShardReplica> replica, long nanos) {}

  /**
   * Returns the replica's storage once it has what a read has to see. An error that no other
   * replica would cure is thrown as {@link ApiError.Unchecked}.
   */
  ShardReader await(ShardReplica replica, Freshness demand, Duration wait)
      throws ReplicaMiss, InterruptedException {
    switch (demand.consistency()) {
      case LINEARIZABLE -> catchUp(replica, wait, NOT_LINEARIZABLE, Leaderless.STALE_HINT);
      case LEADER -> requireLeader(replica);
      case STALE -> {
        Duration max = demand.stalenessMax();
        if (max != null && !isWithin(replica, max)) {
          catchUp(
              replica,
              wait,
              "this node may be more than " + max.toMillis() + " ms behind, and did not catch up",
              "");
        }
      }
    }
    // A barrier covers all that was committed before it, and so any valid token.
    long seen = demand.seenIndex();
    if (replica.storage().publishedIndex() < seen) {
      catchUp(
          replica, wait, "entry " + seen + " of the read token was not applied on this node", "");
      if (replica.storage().publishedIndex() < seen) {
        throw ApiError.unavailable(
                "the cluster has no entry "
                    + seen
                    + ", which the read token refers to; it may have been recovered from older"
                    + " data, so query without the token")
            .unchecked();
      }
    }
    Optional<Refusal> distrust = replica.whyNotAnswering(); // even for a stale read
    if (distrust.isPresent()) {
      throw new ReplicaMiss(ReplicaMiss.Kind.TEMPORARY, distrust.get().reason());
    }
    return replica.storage();
  }

  /**
   * Confirms a linearizable read of several shards at once. Those that the result lacks need {@link
   * #await}.
   */
  Map<Integer, ShardReader> confirmTogether(
      ShardMap map, Map<Integer, Freshness> demands, Duration wait) throws InterruptedException {
    List<ShardReplica> asked = new ArrayList<>();
    demands.forEach((shard, demand) -> {
      if (demand.consistency() == Consistency.LINEARIZABLE) {
        readable(map, shard).ifPresent(asked::add);
      }
    });
    long begunNanos = System.nanoTime();
    Map<Integer, ShardReader> fresh = new HashMap<>();
    for (ShardReplica each : ShardReplica.confirmTogether(asked, wait)) {
      lastBarriers.put(each.shard(), new Barrier(new WeakReference<>(each), begunNanos));
      if (each.storage().publishedIndex()
          >= Objects.requireNonNull(demands.get(each.shard())).seenIndex()) {
        fresh.put(each.shard(), each.storage());
      }
    }
    unconfirmed.add((long) asked.size() - fresh.size());
    return fresh;
  }

  boolean isWithin(ShardReplica replica, Duration max) {
    Barrier last = lastBarriers.get(replica.shard());
    return last != null
        && last.replica.refersTo(replica)
        && System.nanoTime() - last.nanos <= max.toNanos();
  }

  private static void requireLeader(ShardReplica replica) throws ReplicaMiss {
    if (!replica.isReadyLeader()) {
      Member leader = replica.leader();
      throw new ReplicaMiss(
          ReplicaMiss.Kind.TEMPORARY,
          "consistency=leader needs the leader, which this node is not; "
              + (leader == null
                  ? "retry after the election"
                  : "ask " + leader.name() + " at " + leader.httpAddress()));
    }
  }

  private void catchUp(ShardReplica replica, Duration timeout, String what, String hint)
      throws ReplicaMiss, InterruptedException {
    Optional<String> hopeless = Leaderless.refusal(replica);
    if (hopeless.isPresent()) {
      throw new ReplicaMiss(ReplicaMiss.Kind.FAILED, what + ": " + hopeless.get() + hint);
    }
    long begunNanos = System.nanoTime();
    try {
      long _ = replica.awaitReadable(timeout);
      lastBarriers.put(replica.shard(), new Barrier(new WeakReference<>(replica), begunNanos));
    } catch (ReplicaFailure.Unavailable e) {
      // Other shards may have used up the read's time.
      String when = timeout.toMillis() > 0 ? " within " + timeout.toMillis() + " ms" : " in time";
      String where =
          replica.shard() == Placement.HOME_SHARD ? "" : "shard " + replica.shard() + ": ";
      throw new ReplicaMiss(
          ReplicaMiss.Kind.TEMPORARY, what + when + ": " + where + e.getMessage() + hint);
    }
  }
}
