package io.rafttsdb.node.placement;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.placement.GroupView.Copy;
import io.rafttsdb.node.placement.GroupView.State;
import io.rafttsdb.node.shard.ReplicaCondition;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.storage.LogPosition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A Raft group with its log and blocks, as weak as Ratis may leave it: an entry reaches a bare
 * majority, a change of members only one of the new voters, and the others get both much later.
 */
final class SimulatedShard {
  final int number;
  final List<String> blocks = new ArrayList<>();

  /** The disks, also those of nodes that are down or were given up. */
  final Map<String, Replica> replicas = new TreeMap<>();

  List<String> listeners = List.of();

  private final Random random;
  private final Set<String> down;

  /** For each committed entry, the voters as of that entry. */
  private final List<List<String>> log = new ArrayList<>();

  /** Runs parallel to {@link #log}. */
  private final List<Entry> entries = new ArrayList<>();

  private long term = 1;
  private int written;
  private int firstIndex;

  /** The serial number tells apart entries that a rollback has given the same term and index. */
  record Entry(long term, int serial) {}

  /** Members whose replicas were set aside. They get new ones only after they have left. */
  private final Set<String> emptied = new TreeSet<>();

  private String leader = "";

  static final class Replica {
    final Set<String> blocks = new TreeSet<>();
    int lastIndex;
    long fetched;
  }

  SimulatedShard(int number, List<String> voters, Set<String> down, Random random) {
    this.number = number;
    this.down = down;
    this.random = random;
    log.add(voters);
    entries.add(new Entry(term, written++));
    voters.forEach(this::startReplica);
  }

  List<String> voters() {
    return log.getLast();
  }

  List<String> members() {
    return Ids.both(voters(), listeners);
  }

  private Replica on(String node) {
    return requireNonNull(replicas.get(node), node);
  }

  /** From a snapshot that is older than all blocks. */
  void startReplica(String node) {
    if (replicas.putIfAbsent(node, new Replica()) == null) {
      on(node).lastIndex = log.size() - 1;
    }
  }

  /** Returns the blocks that the replica had. */
  Set<String> setAside(String node) {
    if (!replicas.containsKey(node)) {
      return Set.of();
    }
    Set<String> had = Set.copyOf(on(node).blocks);
    on(node).blocks.clear();
    if (members().contains(node)) {
      emptied.add(node);
    }
    return had;
  }

  boolean isEmptied(String node) {
    return emptied.contains(node);
  }

  List<String> running(List<String> nodes) {
    return Ids.only(nodes, node -> !down.contains(node) && !isEmptied(node));
  }

  boolean isCaughtUp(String node) {
    return on(node).lastIndex == log.size() - 1;
  }

  /** Elects one if need be. */
  boolean hasLeader() {
    List<String> running = running(voters());
    if (running.size() <= voters().size() / 2) {
      leader = "";
    } else if (!running.contains(leader)) {
      leader = any(Ids.only(running, this::isCaughtUp));
      term++;
    }
    return !leader.isEmpty();
  }

  String leader() {
    return leader;
  }

  private String any(List<String> some) {
    return some.get(random.nextInt(some.size()));
  }

  /** Commits an entry, and returns who has it. */
  private List<String> append(List<String> voters) {
    List<String> followers = new ArrayList<>(Ids.without(running(voters), List.of(leader)));
    assertThat(followers)
        .as("followers that run, of %s", voters)
        .hasSizeGreaterThanOrEqualTo(voters.size() / 2);
    Collections.shuffle(followers, random);
    List<String> majority = Ids.both(List.of(leader), followers.subList(0, voters.size() / 2));
    log.add(voters);
    entries.add(new Entry(term, written++));
    majority.forEach(node -> on(node).lastIndex = log.size() - 1);
    return majority;
  }

  void write() {
    if (hasLeader()) {
      var _ = append(voters());
    }
  }

  /** As when all nodes restart. */
  void forgetLeader() {
    leader = "";
  }

  void purge() {
    firstIndex = log.size() - 1;
  }

  /** As the leader's log answers. */
  @Nullable LogPosition entryFrom(long index) {
    int nearest = (int) Math.max(index, firstIndex);
    return nearest < log.size() ? new LogPosition(entries.get(nearest).term(), nearest) : null;
  }

  CommitMark markOn(String node) {
    return new CommitMark(lastOn(node).term(), on(node).lastIndex);
  }

  Entry lastOn(String node) {
    return entries.get(on(node).lastIndex);
  }

  boolean hasCommitted(Entry entry) {
    return entries.contains(entry);
  }

  /** Copies all disks, and returns what puts them back. The members must not change meanwhile. */
  Runnable image() {
    int size = log.size();
    long oldTerm = term;
    List<String> oldBlocks = List.copyOf(blocks);
    return () -> {
      log.subList(size, log.size()).clear();
      entries.subList(size, entries.size()).clear();
      term = oldTerm;
      blocks.retainAll(oldBlocks);
      for (Replica replica : replicas.values()) {
        replica.lastIndex = Math.min(replica.lastIndex, size - 1);
        replica.blocks.retainAll(oldBlocks);
      }
    };
  }

  void importBlock() {
    if (hasLeader()) {
      String block = "block" + log.size();
      blocks.add(block);
      append(voters()).forEach(node -> on(node).blocks.add(block));
    }
  }

  /** On one node, or on all that run. */
  void damageBlock() {
    if (!blocks.isEmpty()) {
      String block = any(blocks);
      (random.nextBoolean() ? List.of(any(members())) : running(members()))
          .forEach(node -> on(node).blocks.remove(block));
    }
  }

  /** Each running member may get entries, and less often a block. */
  void replicate() {
    for (String node : running(members())) {
      Replica replica = on(node);
      if (hasLeader() && random.nextInt(2) == 0) {
        replica.lastIndex = random.nextInt(replica.lastIndex, log.size());
      }
      List<String> wanted = Ids.without(blocksOn(running(members())), List.copyOf(replica.blocks));
      if (!wanted.isEmpty()) {
        replica.fetched++;
        // Each node's link has its own speed.
        if (random.nextInt(2 + 8 * Math.floorMod(node.hashCode(), 4)) == 0) {
          replica.blocks.add(any(wanted));
        }
      }
    }
  }

  List<String> blocksOn(List<String> nodes) {
    return Ids.only(
        blocks, block -> nodes.stream().anyMatch(node -> on(node).blocks.contains(block)));
  }

  private List<String> blocksWithAMajority() {
    return Ids.only(
        blocks,
        block ->
            Ids.only(voters(), node -> on(node).blocks.contains(block)).size()
                > voters().size() / 2);
  }

  /** A running member may miss the poll. */
  GroupView view(List<String> newcomers) {
    Map<String, Copy> copies = new TreeMap<>();
    for (String node : running(Ids.both(members(), newcomers))) {
      if (node.equals(leader) || random.nextInt(20) > 0) {
        copies.put(
            node,
            new Copy(
                isCaughtUp(node) ? State.CAUGHT_UP : State.BEHIND, Set.copyOf(on(node).blocks)));
      }
    }
    return new GroupView(number, leader, voters(), listeners, List.copyOf(blocks), copies);
  }

  ReplicaReport report(String node) {
    if (isEmptied(node)) {
      return new ReplicaReport(
          number,
          ReplicaReport.State.LOST,
          "",
          "",
          ReplicaReport.Group.NONE,
          ReplicaReport.Size.NONE);
    }
    Replica replica = on(node);
    List<String> missing = Ids.without(blocks, List.copyOf(replica.blocks));
    return new ReplicaReport(
            number,
            ReplicaReport.State.RUNNING,
            "",
            "",
            new ReplicaReport.Group(
                hasLeader() && node.equals(leader),
                true,
                false,
                replica.lastIndex,
                log.get(replica.lastIndex),
                listeners.isEmpty()),
            ReplicaReport.Size.NONE)
        .with(
            new ReplicaCondition(
                replica.lastIndex, 0, missing.size(), missing, replica.fetched, false));
  }

  /** Carries out a step, and checks that it costs no entry or block its majority. */
  void take(GroupStep step) {
    if (step instanceof GroupStep.HandOver(List<String> successors)) {
      Ids.only(running(successors), this::isCaughtUp).stream()
          .findFirst()
          .ifPresent(next -> leader = next);
    } else if (step instanceof GroupStep.Change change) {
      List<String> safe = blocksWithAMajority();
      assertThat(change.voters()).contains(leader);
      var _ = append(change.voters());
      listeners = change.listeners();
      for (String left : Ids.without(List.copyOf(emptied), members())) {
        emptied.remove(left);
        replicas.remove(left);
      }
      assertThat(
              Ids.only(
                  List.copyOf(replicas.keySet()),
                  node -> !isCaughtUp(node) && couldBeElected(node)))
          .as(
              "nodes that lack a committed entry of shard %d, and could lead after %s",
              number, change)
          .isEmpty();
      assertThat(Ids.without(safe, blocksWithAMajority()))
          .as("blocks of shard %d that lose their majority by %s", number, change)
          .isEmpty();
    }
  }

  /** By the voters that its own log names, if all disks came back. */
  private boolean couldBeElected(String node) {
    int lastIndex = on(node).lastIndex;
    List<String> voters = log.get(lastIndex);
    return Ids.only(
                voters, voter -> replicas.containsKey(voter) && on(voter).lastIndex <= lastIndex)
            .size()
        > voters.size() / 2;
  }

  boolean isWhole() {
    return members().stream().allMatch(this::isComplete);
  }

  boolean isComplete(String node) {
    return running(members()).contains(node)
        && isCaughtUp(node)
        && on(node).blocks.containsAll(blocksOn(members()));
  }
}
