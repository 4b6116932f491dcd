package io.rafttsdb.node.placement;

import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.ReplicaCondition;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ShardRow;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The one measure of a copy: it is healthy if it keeps up with its leader and has its blocks.
 * Counts of copies, replacement, the choice of receivers, alerts and exit codes all go by it.
 */
public enum CopyHealth {
  HEALTHY(""),
  /** It runs, and nothing more can be said while its shard has no leader. */
  NO_LEADER(""),
  DOWN("is down"),
  STOPPED("does not run its replica"),
  DISK_FULL("has a full disk"),
  CUT_OFF("does not hear from the leader"),
  BEHIND("does not keep up with the leader"),
  LACKS_BLOCKS("lacks blocks that another node has");

  private final String phrase;

  CopyHealth(String phrase) {
    this.phrase = phrase;
  }

  /** What is wrong, to follow the node's name. */
  public String phrase() {
    return phrase;
  }

  public boolean isFaulty() {
    return this != HEALTHY && this != NO_LEADER;
  }

  /** Of each holder of a shard, by member id. */
  public static Map<String, CopyHealth> of(ShardRow row, Map<String, NodeReport> reports) {
    Map<String, ReplicaReport> running = new HashMap<>();
    for (String node : row.holders()) {
      Optional.ofNullable(reports.get(node))
          .flatMap(report -> report.replica(row.shard()))
          .filter(replica -> replica.state() == ReplicaReport.State.RUNNING)
          .ifPresent(replica -> running.put(node, replica));
    }
    Optional<ReplicaReport> leader =
        running.values().stream()
            .filter(replica -> replica.group().isLeader())
            .max(Comparator.comparingLong(replica -> replica.group().appliedIndex()));
    Map<String, CopyHealth> health = new HashMap<>();
    row.holders().forEach(node -> health.put(node, reports.containsKey(node) ? STOPPED : DOWN));
    running.forEach((node, replica) ->
        health.put(
            node, leader.map(its -> judge(replica, its, running.values())).orElse(NO_LEADER)));
    return health;
  }

  private static CopyHealth judge(
      ReplicaReport replica, ReplicaReport leader, Collection<ReplicaReport> all) {
    ReplicaCondition own = replica.condition();
    if (own.isDiskFull()) {
      return DISK_FULL; // it keeps up for a moment after each start, and then ends
    }
    if (own.leaderSilenceMs() > ReplicaCondition.LAG_MAX.toMillis()) {
      return CUT_OFF;
    }
    if (!keepsUp(replica, leader)) {
      return BEHIND;
    }
    return all.stream()
            .anyMatch(other -> keepsUp(other, leader) && own.lacksABlockOf(other.condition()))
        ? LACKS_BLOCKS
        : HEALTHY;
  }

  private static boolean keepsUp(ReplicaReport replica, ReplicaReport leader) {
    return replica.group().isReady()
        && replica.group().appliedIndex() >= leader.condition().dueIndex();
  }
}
