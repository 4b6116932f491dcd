package io.rafttsdb.node.placement;

import static io.rafttsdb.node.placement.SimulatedCluster.member;
import static java.util.Objects.requireNonNull;

import io.rafttsdb.node.cluster.identity.DiskHistory;
import io.rafttsdb.node.cluster.identity.StartHistory;
import io.rafttsdb.node.cluster.identity.StartHistory.StartMark;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.placement.HealingRules.Verdict;
import io.rafttsdb.node.placement.Replacement.Pending;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.log.CommitMark;
import java.util.ArrayList;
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

  /** By member id, the disks of those that are damaged. */
  private final Map<String, Disk> disks = new TreeMap<>();

  /** By name, what is set aside, the oldest first. */
  private final Map<String, List<OldFiles>> oldFiles = new TreeMap<>();

  /** By member id. */
  private final Map<String, StartHistory> starts = new TreeMap<>();

  /** What a disk shows to the leader, and by shard the newest entry that it really has. */
  private record Disk(DiskHistory history, Map<Integer, SimulatedShard.Entry> lastEntries) {}

  /** The blocks are by shard. */
  private record OldFiles(
      Map<Integer, Set<String>> blocks,
      DiskHistory history,
      long setAsideMs,
      boolean mayLackRoom) {}

  private Replacements replacements = Replacements.NONE;
  private int damagesDue;
  private int startIds;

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
    replace(cluster.any(cluster.members().all()));
  }

  private void replace(Member lost) {
    cluster.shards.forEach(shard -> shard.setAside(lost.id()));
    reincarnate(lost.id());
    replacements = replacements.with(MemberAddress.of(lost), lost.incarnation(), Pending.NODE);
    ledger.replacing(lost.id());
  }

  /**
   * Puts all nodes of a whole cluster back to older copies of their disks. Later one gets its
   * original disk again, the only one with the newest entries, and asks to be healed until an
   * operator takes that disk away.
   */
  void rollBack() {
    String node = cluster.any(cluster.home.voters());
    restartAll();
    cluster.shards.forEach(SimulatedShard::write);
    List<Runnable> images = cluster.shards.stream().map(SimulatedShard::image).toList();
    Map<String, StartHistory> oldStarts = Map.copyOf(starts);

    // Only one kind of evidence is left, so that neither covers for the other.
    boolean hasRestarted = random.nextBoolean();
    if (hasRestarted) {
      restartAll();
    }
    writeAndReplicate(1 + random.nextInt(5));
    Disk original = diskOf(node);

    images.forEach(Runnable::run);
    starts.putAll(oldStarts);
    restartAll();
    writeAndReplicate(hasRestarted ? 10 : random.nextInt(10));
    if (hasRestarted) {
      cluster.shards.forEach(SimulatedShard::purge);
    }

    stop(node, Damage.WHOLE_NODE, original);
    long untilMs = cluster.nowMs() + 2 * HealingLedger.INTERVAL_MS;
    cluster.await("the operator's wait", () -> cluster.nowMs() > untilMs);
    if (damaged.remove(node) != null) {
      replace(member(node));
    }
  }

  private void restartAll() {
    cluster.home.members().forEach(this::restart);
    cluster.shards.forEach(SimulatedShard::forgetLeader);
  }

  private void restart(String node) {
    starts.put(node, starts.getOrDefault(node, StartHistory.NONE).started("start" + startIds++));
  }

  private void writeAndReplicate(int entries) {
    for (SimulatedShard shard : cluster.shards) {
      for (int i = 0; i < entries; i++) {
        shard.write();
      }
      while (!shard.isWhole()) {
        shard.replicate();
      }
    }
  }

  private Disk diskOf(String node) {
    Map<String, StartMark> told = new TreeMap<>();
    starts.forEach((other, history) -> told.put(other, history.newest()));
    told.remove(node);
    Map<Integer, CommitMark> committed = new TreeMap<>();
    Map<Integer, SimulatedShard.Entry> lastEntries = new TreeMap<>();
    for (SimulatedShard shard : cluster.shards) {
      if (shard.replicas.containsKey(node)) {
        committed.put(shard.number, shard.markOn(node));
        lastEntries.put(shard.number, shard.lastOn(node));
      }
    }
    return new Disk(new DiskHistory(told, committed), lastEntries);
  }

  boolean isOver() {
    return damagesDue == 0
        && damaged.isEmpty()
        && oldFiles.isEmpty()
        && replacements.all().stream().noneMatch(Replacement::isUnfinished);
  }

  void round() {
    damaged.keySet().retainAll(cluster.home.members());
    Ids.only(Ids.only(cluster.home.members(), this::canRun), cluster.down::contains)
        .forEach(this::restart);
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
    stop(node, shards.isEmpty() ? Damage.WHOLE_NODE : shards, diskOf(node));
    damagesDue--;
  }

  private void stop(String node, List<Integer> shards, Disk disk) {
    damaged.put(node, new Damage(shards, "damaged log", HealingLedger.INTERVAL_MS));
    disks.put(node, disk);
    cluster.stop(node);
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

  private boolean isSpare(String name, DiskHistory history) {
    Map<String, StartHistory> answers = new TreeMap<>(starts);
    answers.keySet().retainAll(cluster.home.running(cluster.home.voters()));
    return history.forgottenStart(answers).isEmpty()
        && cluster.shards.stream()
            .allMatch(shard ->
                shard.hasLeader()
                    && !DiskHistory.isForgotten(
                        history.committedIn(shard.number),
                        shard.entryFrom(history.committedIn(shard.number).index()))
                    && HealingRules.whyNeeded(shard.view(List.of()), cluster.members(), name)
                        .isEmpty());
  }

  private void attend(Member node) {
    String name = node.name();
    Damage damage = damaged.get(node.id());
    if (damage != null) {
      // Without a table, release 0.4.0 heals a node only as a whole.
      decide(
          node,
          cluster.actsAsLastRelease()
              ? new Damage(Damage.WHOLE_NODE, damage.reason(), damage.intervalMs())
              : damage);
    } else if (!cluster.down.contains(node.id())) {
      if (replacements.unfinished(name).isPresent() && join(node) && hasItsCopies(node)) {
        replacements = replacements.ending(name);
        successors.remove(name);
        ledger.finished(name);
      }
      considerOldFiles(name);
    }
  }

  private void decide(Member node, Damage damage) {
    Verdict verdict =
        rules().judge(MemberAddress.of(node), node.incarnation(), damage, cluster.nowMs());
    Disk disk = requireNonNull(disks.get(node.id()));
    if (verdict instanceof Verdict.Heal(Replacements next)
        && isSpare(node.name(), disk.history())) {
      ledger.healing(node.id(), disk.lastEntries());
      replacements = next.among(cluster.members());
      if (random.nextInt(4) == 0) {
        cluster.crashLeader(); // between the record and the order
      } else {
        setAside(node, damage, disk, next.of(node.name()).orElseThrow().pending());
      }
    }
  }

  private void setAside(Member node, Damage damage, Disk disk, Pending pending) {
    Map<Integer, Set<String>> blocks = new TreeMap<>();
    for (SimulatedShard shard : cluster.shards) {
      if (pending == Pending.NODE || damage.shards().contains(shard.number)) {
        blocks.put(shard.number, shard.setAside(node.id()));
      }
    }
    oldFiles
        .computeIfAbsent(node.name(), _ -> new ArrayList<>())
        .add(new OldFiles(blocks, disk.history(), cluster.nowMs(), random.nextInt(4) > 0));
    damaged.remove(node.id());
    if (pending == Pending.NODE) {
      reincarnate(node.id());
    } else {
      cluster.stopped.remove(node.id());
    }
  }

  private void considerOldFiles(String name) {
    List<OldFiles> all = oldFiles.get(name);
    if (all == null) {
      return;
    }
    OldFiles oldest = all.getFirst();
    boolean isShortOfRoom = oldest.mayLackRoom() && random.nextInt(30) == 0;
    if (rules().isDoneWithOldFiles(name, cluster.nowMs() - oldest.setAsideMs(), isShortOfRoom)
        && isSpare(name, oldest.history())) {
      ledger.deleting(name, oldest.blocks(), oldest.setAsideMs(), isShortOfRoom);
      all.removeFirst();
      oldFiles.values().removeIf(List::isEmpty);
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
    boolean isOfLastRelease = cluster.actsAsLastRelease();
    boolean isRefused =
        !isOfLastRelease && goal.replaced().stream().anyMatch(cluster::mayHaveLastCopiesOfOthers);
    return !isRefused
        && cluster.stepHome(goal, List.of(node.id()), isOfLastRelease) instanceof GroupStep.Rest;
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
