package io.rafttsdb.node.placement;

import io.rafttsdb.node.placement.NodeLoad.Purpose;
import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.raft.Member;
import io.rafttsdb.storage.api.Refusal;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides where replicas should be: a pure function from a {@link Survey} to the next table. It
 * changes {@code wanted} and adds to {@code holders}; each shard's leader does the rest, see {@link
 * GroupStep}.
 *
 * <p>With a fixed number of copies, the rules run in order of urgency, each over all shards, so
 * that repair gets a free receiver before balancing does. A shard has one move at a time, and a
 * node receives one shard at a time. The shards of a split in progress are left alone.
 *
 * <p>Moves come to an end: spreading reduces the pairs of copies that share a zone, and balancing
 * makes the nodes more even without adding such a pair.
 */
public final class Planner {
  /** Each replica costs threads, memory and fsyncs of its own. */
  public static final int SHARDS_PER_NODE_MAX = 16;

  /**
   * A move is cancelled when its receiver has not followed shard 0 this long; a restart takes less.
   */
  static final Duration SILENCE_MAX = Duration.ofSeconds(30);

  /** With fewer, the next failure stops the shard. */
  public static final int SAFE_COPIES = 3;

  private static final Comparator<NodeLoad> EMPTIEST_FIRST =
      Comparator.comparingInt(NodeLoad::shards)
          .thenComparing(NodeLoad::isReceiving)
          .thenComparing(NodeLoad::id);

  private final Survey survey;

  /** The eligible nodes, without those whose replicas are to be replaced. */
  private final Map<String, NodeLoad> nodes = new TreeMap<>();

  private final Map<Integer, ShardRow> changed = new HashMap<>();

  private Planner(Survey survey) {
    this.survey = survey;
    survey.eligible().stream()
        .filter(id -> survey.table().isOnAllNodes() || !survey.isDead(id))
        .forEach(id -> nodes.put(id, new NodeLoad(id, survey)));
  }

  /** Returns the next table, which equals the present one if there is nothing to do now. */
  public static Placement next(Survey survey) {
    return survey.members().settled() ? new Planner(survey).plan() : survey.table();
  }

  /**
   * What keeps a node from taking a copy. If the reasons differ by shard, the last of these counts.
   */
  public enum Lack {
    NOTHING,
    /** Room in its Head, or for one more replica. */
    MEMORY,
    /** Disk space, and nothing else. */
    DISK
  }

  /** What keeps a member from the shards that have too few copies. */
  public static Lack lackOf(Survey survey, String id) {
    Planner planner = new Planner(survey);
    NodeLoad node = new NodeLoad(id, survey);
    return survey.table().rows().stream()
        .filter(row -> planner.lacksCopy(row) && !row.wanted().contains(id))
        .map(row -> node.lackFor(planner.size(row), Purpose.REPAIR))
        .max(Comparator.naturalOrder())
        .orElse(Lack.NOTHING);
  }

  private Placement plan() {
    Placement table = survey.table();
    if (nodes.isEmpty()) {
      return table;
    }
    if (table.isOnAllNodes()) {
      // The group of shard 0 is the list of members itself.
      openRows().stream()
          .filter(row -> row.shard() != Placement.HOME_SHARD)
          .forEach(this::followMembers);
    } else {
      openRows().stream().filter(survey::isMoving).forEach(this::cancelIfStuck);
      restingRows().forEach(row -> vacate(row, node -> isGone(node, row)));
      restingRows().stream().filter(this::lacksCopy).forEach(this::addCopy);
      completeRows().forEach(row -> vacate(row, node -> !nodes.containsKey(node)));
      restingRows().forEach(this::dropSurplusCopy);
      if (table.split() == null && !table.goal().isInLastRound()) {
        completeRows().stream().filter(this::mayBalance).forEach(this::spread);
        completeRows().stream()
            .filter(row -> table.policy().balance() && mayBalance(row))
            .sorted(
                Comparator.<ShardRow>comparingInt(row -> -bestGiver(row).shards())
                    .thenComparing(row -> leads(bestGiver(row), row)))
            .toList()
            .forEach(this::balance);
      }
    }
    return table
        .withRows(table.rows().stream().map(row -> changed.getOrDefault(row.shard(), row)).toList())
        .withZones(table.hasScaledOut() ? survey.zones() : table.zones())
        .withDraining(table.draining().stream().filter(survey.members()::contains).toList());
  }

  private List<ShardRow> openRows() {
    ShardSplit split = survey.table().split();
    return survey.table().rows().stream()
        .filter(row -> !changed.containsKey(row.shard()))
        .filter(row -> split == null || !split.involves(row.shard()))
        .toList();
  }

  private List<ShardRow> restingRows() {
    return openRows().stream()
        .filter(row -> survey.hasLeader(row) && !survey.isMoving(row))
        .toList();
  }

  /**
   * The resting rows that have all their copies. Only these may move, since a move ends by deleting
   * a working copy.
   */
  private List<ShardRow> completeRows() {
    return restingRows().stream().filter(row -> !lacksCopy(row)).toList();
  }

  private void followMembers(ShardRow row) {
    List<String> voters = survey.voters(row);
    List<String> wanted =
        nodes.keySet().stream()
            .filter(
                node -> row.wanted().contains(node) || voters.contains(node) || isRidOf(node, row))
            .toList();
    // Nobody leaves while a node that could succeed it is still deleting its earlier replica, or is
    // about to get its vote in shard 0.
    boolean isReplacing =
        survey.members().listeners().stream()
            .anyMatch(each ->
                survey.members().named(each.name()).size() == 1
                    && Ids.names(row.wanted()).contains(each.name()));
    if (wanted.size() == nodes.size() && !isReplacing) {
      want(row, wanted);
    }
  }

  /** A node gets a shard back only after it has deleted the replica that left the group. */
  private boolean isRidOf(String node, ShardRow row) {
    return !row.holders().contains(node) && survey.replica(node, row.shard()).isEmpty();
  }

  /** Takes a leaving voter back in place of a node that the move would wait for in vain. */
  private void cancelIfStuck(ShardRow row) {
    List<String> voters = survey.voters(row);
    List<String> leaving = voters.stream().filter(node -> !row.wanted().contains(node)).toList();
    for (String node : row.wanted()) {
      if (!voters.contains(node) && (!isUsable(node) || isOutOfDisk(node))) {
        replace(row, node, leaving.isEmpty() ? null : leaving.getFirst());
        return;
      }
    }
    Optional<String> unusable = row.wanted().stream().filter(node -> !isUsable(node)).findFirst();
    Optional<String> spare =
        leaving.stream().filter(node -> isUsable(node) && isCopy(node, row)).findFirst();
    if (voters.containsAll(row.wanted()) && unusable.isPresent() && spare.isPresent()) {
      replace(row, unusable.get(), spare.get());
    }
  }

  private boolean isGone(String node, ShardRow row) {
    return !survey.members().contains(node)
        || survey.isDead(node)
        || survey.isDead(node, row.shard());
  }

  private boolean isUsable(String node) {
    return nodes.containsKey(node)
        && survey.stuckFor(node, Placement.HOME_SHARD).compareTo(SILENCE_MAX) < 0;
  }

  private boolean isCopy(String node, ShardRow row) {
    return survey.votes(node, row.shard()) && !survey.isFaulty(node, row.shard());
  }

  private boolean isOutOfDisk(String node) {
    NodeReport report = survey.reports().get(node);
    return report != null && report.spareDiskBytes() <= 0;
  }

  /** A removed node goes first, and even without a successor, as it no longer provides a copy. */
  private void vacate(ShardRow row, Predicate<String> mustGo) {
    String leaving =
        row.wanted().stream()
            .filter(mustGo)
            .min(Comparator.comparing(survey.members()::contains))
            .orElse(null);
    if (leaving == null) {
      return;
    }
    boolean isGoneForGood =
        !survey.members().contains(leaving)
            && !hasSuccessor(leaving, row)
            && receivers(row, Purpose.REPAIR).findAny().isEmpty();
    if (row.wanted().size() > (isGoneForGood ? 1 : copies())) {
      replace(row, leaving, null);
    } else {
      freeReceiver(row, leaving, Purpose.REPAIR, isGone(leaving, row))
          .ifPresent(receiver -> move(row, leaving, receiver));
    }
  }

  /** Whether a replacement has taken over the name of a former member, and is still starting. */
  private boolean hasSuccessor(String former, ShardRow row) {
    return survey.members().named(Member.nameOf(former)).stream()
        .anyMatch(each ->
            !row.wanted().contains(each.id())
                && survey.isFaulty(each.id(), Placement.HOME_SHARD)
                && isUsable(each.id()));
  }

  private int copies() {
    return survey.table().replicas();
  }

  private boolean lacksCopy(ShardRow row) {
    return row.wanted().size() < copies();
  }

  private void addCopy(ShardRow row) {
    freeReceiver(row, null, Purpose.REPAIR, row.wanted().size() < SAFE_COPIES)
        .ifPresent(receiver -> move(row, null, receiver));
  }

  private void dropSurplusCopy(ShardRow row) {
    if (row.wanted().size() > copies()) {
      String leaving =
          row.wanted().stream()
              .filter(node -> !isCopy(node, row))
              .findFirst()
              .orElseGet(() -> mostCrowded(row).id());
      replace(row, leaving, null);
    }
  }

  /**
   * Inherited blocks would be copied with the series of all siblings, which only a large Head
   * justifies.
   */
  private boolean mayBalance(ShardRow row) {
    return (size(row).inheritedBlocks() == 0 || givers(row).anyMatch(NodeLoad::hasLargeHead))
        && row.wanted().stream().allMatch(node -> nodes.containsKey(node) && isCopy(node, row));
  }

  private void spread(ShardRow row) {
    String giver = mostCrowded(row).id();
    int before = survey.neighbors(giver, row.wanted());
    freeReceiver(row, giver, Purpose.BALANCE, false)
        .filter(receiver -> survey.neighbors(receiver.id(), without(row, giver)) < before)
        .ifPresent(receiver -> move(row, giver, receiver));
  }

  /** Waits for the emptiest node, since a copy to any other might have to move again. */
  private void balance(ShardRow row) {
    List<NodeLoad> receivers = receivers(row, Purpose.BALANCE).toList();
    for (NodeLoad giver : givers(row).sorted(bestGiverFirst(row)).toList()) {
      List<String> staying = without(row, giver.id());
      int before = survey.neighbors(giver.id(), staying);
      Optional<NodeLoad> receiver =
          receivers.stream()
              .filter(node -> giver.shards() - node.shards() >= 2)
              .filter(node -> survey.neighbors(node.id(), staying) <= before)
              .min(EMPTIEST_FIRST)
              .filter(node -> !node.isReceiving());
      if (receiver.isPresent()) {
        move(row, giver.id(), receiver.get());
        return;
      }
    }
  }

  private NodeLoad bestGiver(ShardRow row) {
    return givers(row).min(bestGiverFirst(row)).orElseThrow();
  }

  /** The fullest, and of those a follower: requests wait while a leader hands over. */
  private Comparator<NodeLoad> bestGiverFirst(ShardRow row) {
    return Comparator.comparingInt(NodeLoad::shards)
        .reversed()
        .thenComparing(node -> leads(node, row))
        .thenComparing(EMPTIEST_FIRST.reversed());
  }

  private boolean leads(NodeLoad node, ShardRow row) {
    return survey
        .replica(node.id(), row.shard())
        .filter(replica -> replica.group().isLeader())
        .isPresent();
  }

  /** The fullest node of the zone that has the most copies. */
  private NodeLoad mostCrowded(ShardRow row) {
    return givers(row).max(byNeighbors(row.wanted()).thenComparing(EMPTIEST_FIRST)).orElseThrow();
  }

  private Comparator<NodeLoad> byNeighbors(List<String> copies) {
    return Comparator.comparingInt(node -> survey.neighbors(node.id(), copies));
  }

  private static List<String> without(ShardRow row, @Nullable String leaving) {
    return row.wanted().stream().filter(node -> !node.equals(leaving)).toList();
  }

  private Stream<NodeLoad> givers(ShardRow row) {
    return row.wanted().stream().flatMap(node -> Stream.ofNullable(nodes.get(node)));
  }

  private Stream<NodeLoad> receivers(ShardRow row, Purpose purpose) {
    ReplicaReport.Size size = size(row);
    return nodes.values().stream()
        .filter(node -> isRidOf(node.id(), row) && node.canTake(size, purpose));
  }

  /** Waits for a node in the best zone, unless a copy is missing: that may move again later. */
  private Optional<NodeLoad> freeReceiver(
      ShardRow row, @Nullable String leaving, Purpose purpose, boolean isUrgent) {
    return receivers(row, purpose)
        .filter(node -> !isUrgent || !node.isReceiving())
        .min(
            byNeighbors(without(row, leaving))
                .thenComparing(NodeLoad::isReceiving)
                .thenComparing(EMPTIEST_FIRST))
        .filter(node -> !node.isReceiving());
  }

  private ReplicaReport.Size size(ShardRow row) {
    return survey.leader(row).map(ReplicaReport::size).orElse(ReplicaReport.Size.NONE);
  }

  private void move(ShardRow row, @Nullable String from, NodeLoad to) {
    to.receive(size(row));
    replace(row, from, to.id());
  }

  private void replace(ShardRow row, @Nullable String from, @Nullable String to) {
    Optional.ofNullable(from).map(nodes::get).ifPresent(NodeLoad::giveUp);
    want(row, Stream.concat(without(row, from).stream(), Stream.ofNullable(to)).toList());
  }

  private void want(ShardRow row, List<String> wanted) {
    changed.put(
        row.shard(),
        row.withNodes(wanted, Stream.concat(row.holders().stream(), wanted.stream()).toList()));
  }

  /** Why a member's replicas have nowhere to go; empty if the other nodes can take them all. */
  public static Optional<Refusal> drainRefusal(Survey survey, Member leaving) {
    Placement table = survey.table();
    if (table.isOnAllNodes()) {
      return Optional.empty();
    }
    Planner planner = new Planner(survey);
    if (planner.nodes.remove(leaving.id()) != null
        && !table.draining().isEmpty()
        && planner.nodes.size() < table.replicas()) {
      return Refusal.because(
          "each shard needs "
              + table.replicas()
              + " copies, and "
              + table.draining()
              + " are draining already. Add a node first");
    }
    for (ShardRow row : table.rows()) {
      if (!row.wanted().contains(leaving.id()) || row.wanted().size() > table.replicas()) {
        continue;
      }
      ReplicaReport.Size size = planner.size(row);
      int needed = table.replicas() - row.wanted().size() + 1; // missing copies are made first
      List<NodeLoad> receivers =
          planner.nodes.values().stream()
              .filter(
                  node -> !row.wanted().contains(node.id()) && node.canTake(size, Purpose.REPAIR))
              .sorted(EMPTIEST_FIRST)
              .limit(needed)
              .toList();
      if (receivers.size() < needed) {
        return Refusal.because(
            "the replica of shard "
                + row.shard()
                + " on "
                + leaving.name()
                + " has nowhere to go: each shard needs "
                + table.replicas()
                + " copies, and every other node has one already, must take a missing one,"
                + " is unhealthy or draining, or lacks room (disk, Head, or "
                + SHARDS_PER_NODE_MAX
                + " shards). Add a node first");
      }
      receivers.forEach(node -> node.receive(size));
    }
    return Optional.empty();
  }
}
