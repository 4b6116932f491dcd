package io.rafttsdb.node.placement;

import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What shard 0's leader knows about the cluster at one moment. Nodes are named by their member ids.
 *
 * @param members of shard 0
 * @param reports of the members that answered, requested after the table was read
 * @param silence for how long the other members have not answered, at most since the election
 */
public record Survey(
    Placement table,
    Membership members,
    Map<String, NodeReport> reports,
    Map<String, Duration> silence) {
  /**
   * The members that may be given replicas. A replacement counts once it has taken over the name.
   */
  public List<String> eligible() {
    return (table.isOnAllNodes() ? members.voters() : members.all())
        .stream()
            .filter(member -> members.named(member.name()).getFirst().equals(member))
            .map(Member::id)
            .filter(id -> !table.draining().contains(id))
            .sorted()
            .toList();
  }

  /**
   * Whether the node has been silent for {@code replace_after}. Nobody is while over a third of the
   * members are silent: that is more likely a network failure, and repair would overload the rest.
   */
  public boolean isDead(String node) {
    Duration limit = table.policy().replaceAfter();
    return limit != null
        && silence.getOrDefault(node, Duration.ZERO).compareTo(limit) >= 0
        && silence.size() * 3 <= members.all().size();
  }

  /** The zone that the node names now, or else the one that it named last. */
  String zone(String node) {
    NodeReport report = reports.get(node);
    return report == null ? table.zoneOf(node) : report.zone();
  }

  Map<String, String> zones() {
    return members.all().stream()
        .map(Member::id)
        .filter(node -> !zone(node).isEmpty())
        .collect(Collectors.toMap(node -> node, this::zone));
  }

  /** How many of the others are in the node's zone. */
  int neighbors(String node, List<String> others) {
    String zone = zone(node);
    int count = 0;
    for (String other : others) {
      count += !other.equals(node) && zone(other).equals(zone) ? 1 : 0;
    }
    return count;
  }

  Optional<ReplicaReport> replica(String node, int shard) {
    return Optional.ofNullable(reports.get(node)).flatMap(report -> report.replica(shard));
  }

  /**
   * The report of the shard's leader; of the one that is furthest if a deposed one still claims to
   * lead.
   */
  Optional<ReplicaReport> leader(ShardRow row) {
    return row.holders().stream()
        .flatMap(node -> replica(node, row.shard()).stream())
        .filter(replica -> replica.group().isLeader())
        .max(Comparator.comparingLong(replica -> replica.group().appliedIndex()));
  }

  public boolean hasLeader(ShardRow row) {
    return leader(row).isPresent();
  }

  /** Whether the shard has a leader that has yet to make the group match its row. */
  public boolean isMoving(ShardRow row) {
    return leader(row)
        .map(ReplicaReport::group)
        .filter(group ->
            !group.isSettled()
                || !group.voters().equals(row.wanted())
                || !row.holders().equals(row.wanted()))
        .isPresent();
  }

  /** Whether the node's own replica runs, and knows that it is a voter. */
  public boolean votes(String node, int shard) {
    return replica(node, shard)
        .filter(replica -> replica.group().voters().contains(node))
        .isPresent();
  }

  /** Why the node's replica makes no progress; usually empty. */
  public String problem(String node, int shard) {
    return replica(node, shard).map(ReplicaReport::problem).orElse("");
  }
}
