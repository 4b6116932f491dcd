package io.rafttsdb.node.shard;

import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Piece;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The placement table: which shards have the series, and which nodes have the shards. It is one
 * key-value of shard 0, described in docs/format/placement.md. "Every node has all data" is one of
 * its values, and the one with which a cluster {@linkplain #initial begins}.
 *
 * @param revision of the key-value that this was read from or is derived from
 * @param replicas copies of each shard, or {@link #ALL_NODES}
 * @param nextShard the lowest unused shard number; numbers are never reused
 * @param rows the shards that own series, in the order of their pieces. Shard 0 is among them only
 *     until its first split
 * @param draining the members whose replicas are being moved away, and that get no new ones
 * @param zones by member id, of the members that name one
 */
public record Placement(
    UUID clusterId,
    long revision,
    int replicas,
    int nextShard,
    List<ShardRow> rows,
    @Nullable ShardSplit split,
    ScaleGoal goal,
    List<String> draining,
    Map<String, String> zones,
    MovePolicy policy) {

  /** The shard with the members, settings, rules, metadata and this table. Every node has it. */
  public static final int HOME_SHARD = 0;

  public static final int ALL_NODES = 0;

  public Placement {
    zones = Map.copyOf(zones);
    draining = draining.stream().distinct().sorted().toList();
    rows = rows.stream().sorted(Comparator.comparing(ShardRow::piece)).toList();
    if (!Piece.areComplete(rows.stream().map(ShardRow::piece).toList())) {
      throw new IllegalArgumentException("the shards do not have every series once: " + rows);
    }
  }

  /** A table with the default policy, in which no node is draining or has a zone. */
  public Placement(
      UUID clusterId,
      long revision,
      int replicas,
      int nextShard,
      List<ShardRow> rows,
      @Nullable ShardSplit split,
      ScaleGoal goal) {
    this(
        clusterId,
        revision,
        replicas,
        nextShard,
        rows,
        split,
        goal,
        List.of(),
        Map.of(),
        MovePolicy.DEFAULT);
  }

  /** The shards of the bootstrap, each on all members. */
  public static Placement initial(UUID clusterId, int shards, Membership members) {
    List<String> voters = idsOf(members.voters());
    List<String> all = idsOf(members.all());
    List<ShardRow> rows =
        IntStream.range(0, shards)
            .mapToObj(shard -> new ShardRow(shard, new Piece(shard, shards), voters, all, ""))
            .toList();
    return new Placement(clusterId, KeyValue.ABSENT, ALL_NODES, shards, rows, null, ScaleGoal.NONE);
  }

  /**
   * Whether every voter of shard 0 has every shard, so that a listener is a node that is still
   * joining. Otherwise shards have {@link #replicas} copies, and listeners may never vote.
   */
  public boolean isOnAllNodes() {
    return replicas == ALL_NODES || row(HOME_SHARD).isPresent();
  }

  /** Whether a scale-out was ever begun. Until then the shards are those of the bootstrap. */
  public boolean hasScaledOut() {
    return nextShard > rows.size() || !goal.equals(ScaleGoal.NONE);
  }

  /**
   * The group of shard 0 is the list of members, so its row can only describe that group. During
   * the split of shard 0 the row stays as it was planned.
   */
  public Placement withHomeRowOf(Membership members) {
    return row(HOME_SHARD)
        .filter(_ -> split == null || !split.involves(HOME_SHARD))
        .map(row -> withRow(row.withNodes(idsOf(members.voters()), idsOf(members.all()))))
        .orElse(this);
  }

  /** Makes the wanted nodes and these others the holders of a shard. */
  public Placement withHolders(int shard, List<Member> others) {
    ShardRow row = row(shard).orElseThrow();
    return withRow(
        row.withNodes(
            row.wanted(), Stream.concat(row.wanted().stream(), idsOf(others).stream()).toList()));
  }

  private static List<String> idsOf(List<Member> members) {
    return members.stream().map(Member::id).toList();
  }

  /** Empty unless the shard owns series. */
  public Optional<ShardRow> row(int shard) {
    return rows.stream().filter(row -> row.shard() == shard).findFirst();
  }

  /** All rows, after one that describes shard 0 by its members even if it has no series. */
  public List<ShardRow> rowsWithHome(Membership members) {
    ShardRow home = initial(clusterId, 1, members).rows.getFirst();
    return Stream.concat(Stream.of(home), rows.stream().filter(row -> row.shard() != HOME_SHARD))
        .toList();
  }

  /** Whether a member may have files of a shard, including a split's parent and its forks. */
  public boolean isHolder(String memberId, int shard) {
    return shard == HOME_SHARD
        || row(shard).filter(row -> row.holders().contains(memberId)).isPresent()
        || (split != null && split.involves(shard) && split.parent().holders().contains(memberId))
        || rows.stream().anyMatch(row -> row.holdsForRebuild(memberId, shard));
  }

  /** The recoveries of lost shards that are in progress. */
  public List<ShardRebuild> rebuilds() {
    return rows.stream().flatMap(row -> Optional.ofNullable(row.rebuild()).stream()).toList();
  }

  public Placement withNextShardUsed() {
    return new Placement(
        clusterId, revision, replicas, nextShard + 1, rows, split, goal, draining, zones, policy);
  }

  /** Replaces the row of the same shard. */
  public Placement withRow(ShardRow changed) {
    return withRows(
        rows.stream().map(row -> row.shard() == changed.shard() ? changed : row).toList());
  }

  public Placement withRows(List<ShardRow> changed) {
    return new Placement(
        clusterId, revision, replicas, nextShard, changed, split, goal, draining, zones, policy);
  }

  /** The numbers of the split's children count as used from now on. */
  public Placement withSplit(@Nullable ShardSplit changed) {
    int next = changed == null ? nextShard : Math.max(nextShard, changed.children().getLast() + 1);
    return new Placement(
        clusterId, revision, replicas, next, rows, changed, goal, draining, zones, policy);
  }

  public Placement withGoal(ScaleGoal changed) {
    return new Placement(
        clusterId, revision, replicas, nextShard, rows, split, changed, draining, zones, policy);
  }

  public Placement withReplicas(int changed) {
    return new Placement(
        clusterId, revision, changed, nextShard, rows, split, goal, draining, zones, policy);
  }

  public Placement withDraining(List<String> changed) {
    return new Placement(
        clusterId, revision, replicas, nextShard, rows, split, goal, changed, zones, policy);
  }

  public Placement withZones(Map<String, String> changed) {
    return new Placement(
        clusterId, revision, replicas, nextShard, rows, split, goal, draining, changed, policy);
  }

  public Placement withPolicy(MovePolicy changed) {
    return new Placement(
        clusterId, revision, replicas, nextShard, rows, split, goal, draining, zones, changed);
  }

  /** Empty if the member names none. All such members count as one zone. */
  public String zoneOf(String memberId) {
    return zones.getOrDefault(memberId, "");
  }
}
