package io.rafttsdb.node.read;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.ReadToken;
import io.rafttsdb.node.api.ReadyShards;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.shard.Leaderless;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Settings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What the shards of one read share: its demand, its deadline and the placement table. */
final class ClusterRead implements ShardSet.Home {

  /** Longer than an election, yet short enough to report a lost majority soon. */
  static final Duration INDEX_WAIT_MAX = Duration.ofSeconds(10);

  final ShardLocator node;
  final Deadline deadline;
  final boolean isOfRule;
  private final ShardMap atStart;
  private final Consistency consistency;
  private final @Nullable Duration stalenessMax;
  private final @Nullable ReadToken token;

  /** What other nodes have said of their stale answers, by their names. */
  private final Map<String, String> ageWarnings = new ConcurrentSkipListMap<>();

  /** A linearizable read of the table since this read began. */
  private volatile @Nullable ShardMap confirmed;

  /** Whole seconds that {@link #confirmLocal} took, as it may on a node that is short of CPU. */
  private volatile long waitedSeconds;

  ClusterRead(ShardLocator node, ShardMap map, Demand demand, Deadline deadline) throws ApiError {
    this.node = node;
    this.deadline = deadline;
    this.isOfRule = demand.isOfRule();
    this.atStart = map;
    this.token = demand.token().isEmpty() ? null : ReadToken.parse(demand.token(), map.clusterId());
    this.stalenessMax = demand.stalenessMax();
    this.consistency = demand.consistency();
  }

  ShardSet shards() throws ApiError, InterruptedException {
    Optional<String> hopeless =
        consistency == Consistency.LINEARIZABLE ? Leaderless.refusal(atStart) : Optional.empty();
    if (hopeless.isPresent()) {
      throw ApiError.unavailable(
          LocalReplicas.NOT_LINEARIZABLE + ": " + hopeless.get() + Leaderless.STALE_HINT);
    }
    boolean isBehind = token != null && token.indexes().keySet().stream().anyMatch(this::isUnknown);
    ShardMap map =
        isBehind ? confirm("the read token names a shard that this node does not know") : atStart;
    return new ShardSet(this, sources(map, Piece.WHOLE));
  }

  /** A retired shard is known, and needs no wait: its children began with all that it had. */
  private boolean isUnknown(int shard) {
    ShardSplit split = atStart.placement().split();
    return shard >= atStart.placement().nextShard()
        || (split != null && !split.isSwitched() && split.children().contains(shard));
  }

  /** The shards that own the series of a piece. */
  List<ShardSource> sources(ShardMap map, Piece whole) throws ApiError {
    List<ShardSource> sources = new ArrayList<>();
    for (int shard : map.routes().shards()) {
      Piece piece = map.routes().pieceOf(shard).orElseThrow();
      if (whole.covers(piece)) {
        sources.add(new RoutedShard(this, map, shard, piece));
      }
    }
    // Pieces nest, so a table has either all parts of a piece or an ancestor of it.
    if (sources.isEmpty()) {
      throw ApiError.unavailable("this node is restarting its replicas; try again");
    }
    return sources;
  }

  /**
   * Whether other nodes may be asked. Until a scale-out, a node that has every shard answers alone,
   * and reports its own failure rather than that of a search.
   */
  boolean mayAskOthers(ShardMap map) {
    return node.isRemoteOnly
        || map.hasScaledOut()
        || (!LocalReplicas.areComplete(map) && map.members().all().size() > 1);
  }

  Freshness freshness(ShardMap map, int shard) {
    // Shards may have different leaders, so a leader read becomes a linearizable one.
    boolean isRaised =
        consistency == Consistency.LEADER && (map.shardCount() > 1 || mayAskOthers(map));
    return new Freshness(
        isRaised ? Consistency.LINEARIZABLE : consistency,
        stalenessMax,
        token == null ? -1 : token.indexOf(shard));
  }

  /** For a shard that {@link #confirmLocal} has not confirmed. */
  Duration indexWaitLeft() {
    return waitedSeconds == 0
        ? indexWait()
        : deadline.leftUpTo(
            Duration.ofSeconds(Math.max(0, INDEX_WAIT_MAX.toSeconds() - waitedSeconds)));
  }

  private Duration indexWait() {
    return deadline.timeout().compareTo(INDEX_WAIT_MAX) < 0 ? deadline.timeout() : INDEX_WAIT_MAX;
  }

  /**
   * A table that is as fresh as the read must be. If it lists a sealed shard, then no child has
   * taken a write that the read has to see.
   */
  ShardMap tableForSealed(int shard) throws ApiError, InterruptedException {
    ShardReplica home = ReadyShards.of(node.table).home();
    if (consistency == Consistency.STALE
        && (stalenessMax == null || node.replicas.isWithin(home, stalenessMax))) {
      return ReadyShards.of(node.table);
    }
    ShardMap known = confirmed;
    return known != null && known.routes().pieceOf(shard).isPresent()
        ? known
        : confirm("shard " + shard + " is being split");
  }

  private ShardMap confirm(String why) throws ApiError, InterruptedException {
    try {
      ShardMap map = node.table.confirmed(deadline.leftUpTo(INDEX_WAIT_MAX));
      confirmed = map;
      return map;
    } catch (StoreUnavailable e) {
      throw ApiError.unavailable(
          why + ", and reading the placement table from shard 0 failed: " + e.getMessage());
    }
  }

  @Override
  public void confirmLocal(List<ShardSource> shards) throws InterruptedException {
    ShardMap map = node.table.current();
    Map<Integer, Freshness> demands = new HashMap<>();
    for (ShardSource each : shards) {
      if (each.isExpectedHere()) {
        demands.put(each.shard(), freshness(map, each.shard()));
      }
    }
    Duration left = deadline.left();
    Duration wait =
        deadline.leftUpTo(mayAskOthers(map) ? LocalReplicas.BRIEF_WAIT : INDEX_WAIT_MAX);
    Map<Integer, ShardReader> fresh = node.replicas.confirmTogether(map, demands, wait);
    waitedSeconds = left.minus(deadline.left()).toSeconds();
    for (ShardSource each : shards) {
      ShardReader local = fresh.get(each.shard());
      if (local != null && each instanceof RoutedShard routed) {
        routed.confirmed(local);
      }
    }
  }

  /** A streamed answer is read at its client's pace, and would hold up the others. */
  @Override
  public <T> Set<ShardCall<T>> join(List<ShardCall<T>> calls) {
    if (calls.size() < 2 || calls.getFirst().question.operation().isStreamed()) {
      return Set.of();
    }
    Map<Member, List<ShardCall<T>>> byNode = new HashMap<>();
    for (ShardCall<T> call : calls) {
      ((RoutedShard) call.source)
          .firstRemote()
          .ifPresent(holder -> byNode.computeIfAbsent(holder, _ -> new ArrayList<>()).add(call));
    }
    Set<ShardCall<T>> joined = new HashSet<>();
    byNode.forEach((holder, ofNode) -> {
      if (ofNode.size() > 1 && ofNode.size() <= JoinedRead.PARTS_MAX) {
        JoinedRead request =
            node.client.join(
                PeerAddress.of(atStart.clusterId(), holder), ofNode.size(), ageWarningOf(holder));
        for (int i = 0; i < ofNode.size(); i++) {
          ((RoutedShard) ofNode.get(i).source).askFirst(holder, request.part(i));
        }
        joined.addAll(ofNode);
      }
    });
    return Set.copyOf(joined);
  }

  @Override
  public @Nullable Settings settings() {
    return atStart.settings();
  }

  @Override
  public Optional<Placement> placement() {
    return Optional.of(atStart.placement());
  }

  @Override
  public ShardReader await() throws ApiError, InterruptedException {
    ShardMap map = ReadyShards.of(node.table);
    try {
      return node.replicas.await(map.home(), freshness(map, Placement.HOME_SHARD), indexWait());
    } catch (ReplicaMiss e) {
      throw ApiError.unavailable(e.getMessage());
    }
  }

  Consumer<String> ageWarningOf(Member holder) {
    return warning -> ageWarnings.put(holder.name(), warning);
  }

  @Override
  public List<String> ageWarnings() {
    Optional<String> own =
        consistency == Consistency.STALE && !node.isRemoteOnly
            ? Leaderless.warning(atStart)
            : Optional.empty();
    return Stream.concat(own.stream(), ageWarnings.values().stream()).toList();
  }
}
