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
import java.util.stream.Stream;

/**
 * What a node knows about the cluster at one moment. Nodes are named by their member ids.
 *
 * @param members of shard 0
 * @param reports of the members that answered, requested after the table was read
 * @param faults by node and shard, for how long each {@linkplain CopyHealth faulty} copy has not
 *     been catching up; at most since the election
 */
public record Survey(
    Placement table,
    Membership members,
    Map<String, NodeReport> reports,
    Map<String, Map<Integer, Duration>> faults) {

  /** A survey without a history, in which no copy is dead. */
  public static Survey of(Placement table, Membership members, Map<String, NodeReport> reports) {
    return new HealthHistory().survey(table, members, reports, 0);
  }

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

  /** Whether a copy has been faulty, without catching up, for {@code replace_after}. */
  public boolean isDead(String node, int shard) {
    Duration limit = table.policy().replaceAfter();
    return limit != null && stuckFor(node, shard).compareTo(limit) >= 0 && !isOutage();
  }

  /** A node that does not follow shard 0 does not follow the table either. */
  public boolean isDead(String node) {
    return isDead(node, Placement.HOME_SHARD);
  }

  /**
   * Whether over a third of the nodes with replicas are unhealthy. Nothing is replaced then: the
   * cause is more likely a shared one, and repair would overload the rest.
   */
  public boolean isOutage() {
    List<String> holders =
        table.rows().stream()
            .flatMap(row -> row.holders().stream())
            .distinct()
            .filter(members::contains)
            .toList();
    return holders.stream().filter(faults::containsKey).count() * 3 > holders.size();
  }

  public boolean isFaulty(String node, int shard) {
    return faults.getOrDefault(node, Map.of()).containsKey(shard);
  }

  Duration stuckFor(String node, int shard) {
    return faults.getOrDefault(node, Map.of()).getOrDefault(shard, Duration.ZERO);
  }

  /** Whether the node follows shard 0, and its other copies are healthy or catching up. */
  boolean canReceive(String node) {
    return !isFaulty(node, Placement.HOME_SHARD)
        && faults.getOrDefault(node, Map.of()).values().stream().allMatch(Duration::isZero);
  }

  /** Whether the node is draining, and has only shard 0 left. */
  boolean isDrained(String node) {
    return table.draining().contains(node)
        && table.rows().stream().noneMatch(row -> row.holders().contains(node));
  }

  /** As the shard's leader reports them; none without a leader. */
  List<String> voters(ShardRow row) {
    return leader(row).map(leader -> leader.group().voters()).orElse(List.of());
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

  public Optional<ReplicaReport> replica(String node, int shard) {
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

  public Survey with(Placement other) {
    return new Survey(other, members, reports, faults);
  }

  public Stream<ReplicaReport> replicas(int shard) {
    return reports.values().stream().flatMap(report -> report.replica(shard).stream());
  }

  /** The member that leads a shard; the furthest one if a deposed leader still claims to. */
  public Optional<String> leaderId(int shard) {
    return reports.keySet().stream()
        .filter(id -> replica(id, shard).filter(each -> each.group().isLeader()).isPresent())
        .max(
            Comparator.comparingLong(
                id -> replica(id, shard).orElseThrow().group().appliedIndex()));
  }

  /** The series in a shard's Head; 0 if no replica answered. */
  public long series(int shard) {
    return replicas(shard).mapToLong(replica -> replica.size().series()).max().orElse(0);
  }

  public String nameOf(String memberId) {
    return members.all().stream()
        .filter(member -> member.id().equals(memberId))
        .map(Member::name)
        .findFirst()
        .orElse(memberId);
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
