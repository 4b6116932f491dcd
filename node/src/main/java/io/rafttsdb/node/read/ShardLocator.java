package io.rafttsdb.node.read;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.shard.Leaderless;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.ShardReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;

/** Gives each read of a node its {@link ShardSet}. Thread-safe. */
public final class ShardLocator implements MetricSource {

  final ShardTable table;
  final LocalReplicas replicas = new LocalReplicas();
  final ShardReadClient client;
  final boolean isRemoteOnly;
  final LongAdder retries = new LongAdder();

  /** After this long with a holder in another zone, those in this node's zone get another try. */
  private static final Duration DETOUR_MAX = Duration.ofMinutes(1);

  /** The member that last answered for each shard. Keeping to it keeps cached results valid. */
  private final Map<Integer, Preference> preferred = new ConcurrentHashMap<>();

  private record Preference(String memberId, long sinceNanos) {}

  /**
   * With {@code isRemoteOnly} even local shards are read over HTTP, preferably from other nodes.
   */
  public ShardLocator(ShardTable table, PeerTransport transport, boolean isRemoteOnly) {
    this.table = table;
    this.client = new ShardReadClient(transport);
    this.isRemoteOnly = isRemoteOnly;
  }

  /** Waits until the local replicas satisfy the demand. Remote ones do so when they are asked. */
  public ShardSet open(ShardMap map, Demand demand, Duration timeout)
      throws ApiError, InterruptedException {
    try {
      ShardSet shards = new ClusterRead(this, map, demand, Deadline.after(timeout)).shards();
      shards.prepare();
      return shards;
    } catch (ApiError.Unchecked e) {
      throw ApiError.of(e);
    }
  }

  /** The local replicas, as other nodes read them. */
  public ShardReadServer.Replicas served() {
    return new ShardReadServer.Replicas() {
      @Override
      public Map<Integer, ShardReader> confirmTogether(
          Map<Integer, Freshness> demands, Duration wait) throws InterruptedException {
        return replicas.confirmTogether(table.current(), demands, wait);
      }

      @Override
      public Optional<String> ageWarning(List<Integer> shards) {
        ShardMap map = table.current();
        return Leaderless.warning(
            shards.stream().flatMap(each -> LocalReplicas.readable(map, each).stream()).toList());
      }

      @Override
      public boolean has(int shard) {
        return LocalReplicas.readable(table.current(), shard).isPresent();
      }

      @Override
      public ShardReader await(int shard, Freshness freshness, Duration wait)
          throws ReplicaMiss, InterruptedException {
        ShardReplica replica =
            LocalReplicas.readable(table.current(), shard)
                .orElseThrow(() ->
                    new ReplicaMiss(ReplicaMiss.Kind.TEMPORARY, "the replica has just stopped"));
        return replicas.await(replica, freshness, wait);
      }
    };
  }

  /** The holders of a shard, in the order in which to ask them. */
  List<Member> candidates(ShardMap map, int shard) {
    String self = map.self().id();

    List<Member> holders = new ArrayList<>(map.holders(shard));
    Collections.rotate(holders, self.hashCode() + shard); // spreads the nodes over the replicas
    Placement placement = map.placement();
    Predicate<String> isNear = id -> placement.zoneOf(id).equals(placement.zoneOf(self));
    Preference last = preferred.get(shard);
    if (last != null
        && !isNear.test(last.memberId)
        && System.nanoTime() - last.sinceNanos > DETOUR_MAX.toNanos()
        && holders.stream().map(Member::id).anyMatch(isNear)) {
      preferred.remove(shard);
    }
    Preference kept = preferred.get(shard);
    holders.sort(
        Comparator.comparing((Member each) -> isLeaving(map, shard, each.id()))
            .thenComparing(each -> each.id().equals(self) == isRemoteOnly)
            .thenComparing(each -> kept == null || !each.id().equals(kept.memberId))
            .thenComparing(each -> !isNear.test(each.id())));
    return holders;
  }

  /**
   * Such a holder is asked last. It is not told when it has left the group, and a read would wait
   * there for entries that never come.
   */
  static boolean isLeaving(ShardMap map, int shard, String memberId) {
    return shard != Placement.HOME_SHARD
        && map.placement().row(shard).filter(row -> !row.wanted().contains(memberId)).isPresent();
  }

  void prefer(int shard, Member member) {
    preferred.merge(
        shard,
        new Preference(member.id(), System.nanoTime()),
        (earlier, now) -> earlier.memberId.equals(now.memberId) ? earlier : now);
  }

  @Override
  public void collect(MetricSink sink) {
    client.collect(sink);
    sink.counter(
        "raft_tsdb_read_confirmations_total",
        "Questions to other nodes that confirm linearizable reads, each for any number of shards.",
        (long) table.home().map(ShardReplica::readQuestions).orElse(0L));
    sink.counter(
        "raft_tsdb_read_confirmation_fallbacks_total",
        "Reads of a shard that needed a read barrier of their own.",
        replicas.unconfirmed.sum());
    sink.counter(
        "raft_tsdb_shard_read_retries_total",
        "Times that a read waited and tried again because no replica of a shard could answer.",
        retries.sum());
  }
}
