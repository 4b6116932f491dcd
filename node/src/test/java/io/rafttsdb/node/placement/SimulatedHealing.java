package io.rafttsdb.node.placement;

import static io.rafttsdb.node.placement.SimulatedCluster.member;

import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.placement.HealingRules.Verdict;
import io.rafttsdb.node.placement.Replacement.Pending;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/**
 * Damages nodes, and carries out what {@link HealingRules} decide, as the nodes and shard 0's
 * leader do. Of the leader's state, only the {@link Replacements} outlast a round.
 */
final class SimulatedHealing {
  private final SimulatedMembers cluster;
  private final HealingLedger ledger;
  private final Random random;

  /** By member id. */
  private final Map<String, Damage> damaged = new TreeMap<>();

  /** By name, the new incarnation at that address, until it has taken over. */
  private final Map<String, String> successors = new TreeMap<>();

  /** By name and shard, the blocks that are set aside. */
  private final Map<String, Map<Integer, Set<String>>> oldFiles = new TreeMap<>();

  private Replacements replacements = Replacements.NONE;
  private int damagesDue;

  SimulatedHealing(SimulatedMembers cluster, HealingLedger ledger, Random random) {
    this.cluster = cluster;
    this.ledger = ledger;
    this.random = random;
  }

  void damageSoon(int nodes) {
    damagesDue = nodes;
  }

  /** A disk is lost, and the command that replaces its node gets no further than the record. */
  void interruptReplaceNode() {
    Member lost = cluster.any(cluster.members().all());
    cluster.shards.forEach(shard -> shard.setAside(lost.id()));
    reincarnate(lost.id());
    replacements = replacements.with(MemberAddress.of(lost), lost.incarnation(), Pending.NODE);
    ledger.replacing(lost.id());
  }

  boolean isOver() {
    return damagesDue == 0
        && damaged.isEmpty()
        && oldFiles.isEmpty()
        && replacements.all().stream().noneMatch(Replacement::isUnfinished);
  }

  void round() {
    damaged.keySet().retainAll(cluster.home.members());
    if (damagesDue > 0 && random.nextInt(6) == 0) {
      damage(atAddressOf(cluster.any(names())));
    }
    if (random.nextInt(40) == 0) {
      helpWhereNoMajorityCan();
    }
    for (String name : names()) {
      if (cluster.home.hasLeader() && random.nextBoolean()) {
        attend(member(atAddressOf(name)));
      }
    }
  }

  private List<String> names() {
    return Ids.names(cluster.home.members()).stream().distinct().toList();
  }

  private String atAddressOf(String name) {
    return successors.getOrDefault(
        name, Ids.only(cluster.home.members(), node -> Member.nameOf(node).equals(name)).getLast());
  }

  private boolean canRun(String node) {
    return cluster.home.members().contains(node)
        && !cluster.stopped.contains(node)
        && !cluster.lost.contains(node);
  }

  private void damage(String node) {
    if (!canRun(node) || Member.nameOf(node).equals(cluster.changing)) {
      return;
    }
    cluster.shards.forEach(SimulatedShard::write); // the node may be part of a bare majority
    List<Integer> shards =
        cluster.others().stream()
            .filter(shard -> shard.members().contains(node) && random.nextBoolean())
            .map(shard -> shard.number)
            .toList();
    damaged.put(
        node,
        new Damage(
            shards.isEmpty() ? Damage.WHOLE_NODE : shards,
            "damaged log",
            HealingLedger.INTERVAL_MS));
    cluster.stop(node);
    damagesDue--;
  }

  /**
   * An operator drops the blocks that can't be had, and repairs a node by hand if a shard has no
   * majority without it. All else has to heal by itself.
   */
  private void helpWhereNoMajorityCan() {
    for (SimulatedShard shard : cluster.shards) {
      shard.blocks.retainAll(shard.blocksOn(Ids.only(shard.members(), this::canRun)));
      List<String> intact =
          Ids.only(shard.voters(), node -> canRun(node) && !shard.isEmptied(node));
      List<String> repairable = Ids.only(shard.voters(), damaged::containsKey);
      if (intact.size() <= shard.voters().size() / 2 && !repairable.isEmpty()) {
        String node = cluster.any(repairable);
        damaged.remove(node);
        cluster.stopped.remove(node);
      }
    }
  }

  private HealingRules rules() {
    return new HealingRules(cluster.members(), cluster.table(), replacements);
  }

  private boolean isSpare(String name) {
    return cluster.shards.stream()
        .allMatch(shard ->
            shard.hasLeader()
                && HealingRules.whyNeeded(shard.view(List.of(), List.of()), cluster.members(), name)
                    .isEmpty());
  }

  private void attend(Member node) {
    String name = node.name();
    Damage damage = damaged.get(node.id());
    if (damage != null) {
      decide(node, damage);
    } else if (!cluster.down.contains(node.id())) {
      if (replacements.unfinished(name).isPresent() && join(node) && hasItsCopies(node)) {
        replacements = replacements.ending(name);
        successors.remove(name);
        ledger.finished(name);
      }
      boolean isShortOfRoom = random.nextInt(30) == 0;
      if (oldFiles.containsKey(name)
          && rules().isDoneWithOldFiles(name, isShortOfRoom)
          && isSpare(name)) {
        deleteOldFiles(name);
      }
    }
  }

  private void decide(Member node, Damage damage) {
    Verdict verdict =
        rules().judge(MemberAddress.of(node), node.incarnation(), damage, cluster.nowMs());
    if (verdict instanceof Verdict.Heal(Replacements next) && isSpare(node.name())) {
      ledger.healing(node.id());
      replacements = next.among(cluster.members());
      if (random.nextInt(4) == 0) {
        cluster.crashLeader(); // between the record and the order
      } else {
        setAside(node, damage, next.of(node.name()).orElseThrow().pending());
      }
    }
  }

  private void setAside(Member node, Damage damage, Pending pending) {
    deleteOldFiles(node.name());
    Map<Integer, Set<String>> blocks = new TreeMap<>();
    for (SimulatedShard shard : cluster.shards) {
      if (pending == Pending.NODE || damage.shards().contains(shard.number)) {
        blocks.put(shard.number, shard.setAside(node.id()));
      }
    }
    oldFiles.put(node.name(), blocks);
    damaged.remove(node.id());
    if (pending == Pending.NODE) {
      reincarnate(node.id());
    } else {
      cluster.stopped.remove(node.id());
    }
  }

  private void deleteOldFiles(String name) {
    Map<Integer, Set<String>> blocks = oldFiles.remove(name);
    if (blocks != null) {
      ledger.deleting(name, blocks);
    }
  }

  private void reincarnate(String node) {
    String successor = cluster.successorOf(node);
    cluster.stop(node);
    cluster.invite(successor);
    successors.put(Member.nameOf(node), successor);
  }

  /** Takes one step, never by force. Returns whether the node has its role in shard 0. */
  private boolean join(Member node) {
    Membership now = cluster.members();
    GroupGoal goal =
        GroupGoal.joining(now, node, HomeVoters.getsVote(cluster.table(), now, node, false));
    boolean isRefused =
        cluster.table().isStored() && goal.replaced().stream().anyMatch(cluster::mayHaveLastCopies);
    return !isRefused && cluster.stepHome(goal, List.of(node.id())) instanceof GroupStep.Rest;
  }

  private boolean hasItsCopies(Member node) {
    Placement table = cluster.table();
    for (SimulatedShard shard : cluster.others()) {
      ShardRow row = table.row(shard.number).orElseThrow();
      List<String> others =
          Ids.without(Ids.both(row.holders(), shard.members()), List.of(node.id()));
      boolean isWanted = table.isOnAllNodes() || row.wanted().contains(node.id());
      if (Ids.names(others).contains(node.name())
          || (isWanted && !(shard.voters().contains(node.id()) && shard.isComplete(node.id())))) {
        return false;
      }
    }
    return true;
  }
}
