package io.rafttsdb.node.shard;

import io.rafttsdb.promql.ast.DurationText;
import io.rafttsdb.raft.ShardReplica;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** What readers are told about replicas that have no leader. */
public final class Leaderless {

  /** No election takes this long, so a read that needs a leader would wait in vain. */
  static final Duration PATIENCE = Duration.ofSeconds(30);

  /** Ends the refusal of a linearizable read. */
  public static final String STALE_HINT =
      "; consistency=stale reads what this node has (in Grafana: the data source \"raft-tsdb (stale)\")";

  private Leaderless() {}

  static boolean isLed(ShardReplica replica) {
    // A listener stands for no election, and so never forgets its leader.
    return replica.leader() != null
        && (replica.membership().present().isVoter(replica.self())
            || replica.membership().leaderSilenceMs() < ShardTable.LEADERLESS_MAX.toMillis());
  }

  /** In whole seconds; zero while the replica has a leader. */
  private static Duration timeOf(ShardReplica replica) {
    return Duration.ofSeconds(
        isLed(replica) ? 0 : Math.max(1, replica.membership().leaderSilenceMs() / 1000));
  }

  /** Why a read should not wait for this replica's leader; empty if it should. */
  public static Optional<String> refusal(ShardReplica replica) {
    Duration time = timeOf(replica);
    return time.compareTo(PATIENCE) < 0
        ? Optional.empty()
        : Optional.of(refusal(time, ofShard(replica)));
  }

  /**
   * The same for the whole node, which need not ask other nodes either. One that has no series of
   * its own still may, since those shards' majorities can do without it.
   */
  public static Optional<String> refusal(ShardMap map) {
    Duration shortest = null;
    for (ShardReplica replica : map.localReplicas()) {
      Duration time = timeOf(replica);
      if (time.compareTo(PATIENCE) < 0) {
        return Optional.empty();
      }
      shortest = shortest == null || time.compareTo(shortest) < 0 ? time : shortest;
    }
    return Optional.ofNullable(shortest)
        .filter(_ -> !withSeries(map).isEmpty())
        .map(time -> refusal(time, ""));
  }

  private static String refusal(Duration time, String shard) {
    return "this node has had no leader"
        + shard
        + " for "
        + DurationText.formatInDays(time.toMillis())
        + ": it is cut off from the other members, or a majority of them is down";
  }

  /** For a stale read of this node's series. */
  public static Optional<String> warning(ShardMap map) {
    return warning(withSeries(map));
  }

  /** For a stale read of replicas of one node. It speaks of the one that is furthest behind. */
  public static Optional<String> warning(List<ShardReplica> read) {
    return read.stream()
        .filter(each -> !each.hasCaughtUp() || !isLed(each))
        .max(
            Comparator.comparing((ShardReplica each) -> !each.hasCaughtUp())
                .thenComparing(Leaderless::timeOf))
        .map(Leaderless::warning);
  }

  /** The data may have been behind already when the leader was lost, so no age is exact. */
  private static String warning(ShardReplica replica) {
    String node = replica.self().name();
    if (!replica.hasCaughtUp()) {
      return "this answer may be of any age: "
          + node
          + " has not caught up with a leader"
          + ofShard(replica)
          + " since it started";
    }
    return "this answer may be "
        + DurationText.formatInDays(timeOf(replica).toMillis())
        + " old, or older: "
        + node
        + " has had no leader"
        + ofShard(replica)
        + " for that long";
  }

  private static List<ShardReplica> withSeries(ShardMap map) {
    return map.localReplicas().stream()
        .filter(each -> map.routes().pieceOf(each.shard()).isPresent())
        .filter(each -> map.placement().isHolder(map.self().id(), each.shard()))
        .toList();
  }

  private static String ofShard(ShardReplica replica) {
    return replica.shard() == Placement.HOME_SHARD ? "" : " of shard " + replica.shard();
  }
}
