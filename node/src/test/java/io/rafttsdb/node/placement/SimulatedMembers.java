package io.rafttsdb.node.placement;

import static io.rafttsdb.node.placement.SimulatedCluster.member;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A cluster whose members an operator changes, in rounds of faults and of the leaders' steps. */
final class SimulatedMembers {

  enum Layout {
    /** The shards of the bootstrap, of which shard 0 has series too. */
    NEVER_SPLIT,
    ON_ALL_NODES,
    THREE_COPIES
  }

  /** In each wait, faults strike in this many rounds. */
  private static final int TROUBLED_ROUNDS = 150;

  private static final Duration ROUND = Duration.ofMinutes(1);

  private final Layout layout;
  private final Random random;
  final Set<String> down = new TreeSet<>();

  /** Those that stay down for as long as they are members. */
  final Set<String> lost = new TreeSet<>();

  /** Those that can't start with their files, or have given them up. */
  final Set<String> stopped = new TreeSet<>();

  /** The name that the operator's present command adds, or removes without a drain. */
  String changing = "";

  Runnable eachRound = () -> {};

  final List<SimulatedShard> shards = new ArrayList<>();
  final SimulatedShard home;
  private final HealthHistory health = new HealthHistory();
  private final UUID clusterId;

  /** Null while the cluster is one that release 0.4.0 has founded. */
  private @Nullable Placement stored;

  /** The changes of any group's members after which the first nodes are upgraded. */
  private int changesToUpgrade = Integer.MAX_VALUE;

  /** The rounds for which both releases then take turns. */
  private int mixedRounds;

  private int nodes = 3;
  private long nanos;
  private boolean isForced;

  SimulatedMembers(Layout layout, Random random) {
    this.layout = layout;
    this.random = random;
    List<String> founders = IntStream.range(0, nodes).mapToObj(SimulatedCluster::id).toList();
    IntStream.range(0, 3)
        .forEach(shard -> shards.add(new SimulatedShard(shard, founders, down, random)));
    home = shards.getFirst();
    Placement split =
        new SimulatedCluster(0, nodes, 2, layout == Layout.THREE_COPIES ? 3 : Placement.ALL_NODES)
            .table;
    clusterId = split.clusterId();
    stored = layout == Layout.NEVER_SPLIT ? firstTable() : split;
  }

  /** A cluster without a table, which follows {@link LastRelease} until {@link #upgradeAfter}. */
  static SimulatedMembers ofLastRelease(Random random) {
    SimulatedMembers cluster = new SimulatedMembers(Layout.NEVER_SPLIT, random);
    cluster.stored = null;
    return cluster;
  }

  /** Begins a rolling upgrade once groups have changed their members this many more times. */
  void upgradeAfter(int changes) {
    changesToUpgrade = changes;
    mixedRounds = random.nextBoolean() ? 0 : random.nextInt(40);
  }

  boolean hasTable() {
    return stored != null;
  }

  /** Whether the next step is that of a leader of release 0.4.0 which has no table. */
  boolean actsAsLastRelease() {
    return stored == null && (changesToUpgrade > 0 || (mixedRounds > 0 && random.nextBoolean()));
  }

  Placement table() {
    return stored == null ? firstTable() : stored.withHomeRowOf(members());
  }

  private Placement firstTable() {
    Placement first = Placement.initial(clusterId, shards.size(), members());
    // The node that stores it may have no replica of the other shards, and so not know their
    // groups.
    for (SimulatedShard shard : others()) {
      first =
          first.withHolders(shard.number, (nodes % 2 == 0 ? membersOf(shard) : members()).all());
    }
    return first;
  }

  /** As {@code FirstTable} does. */
  private void storeFirstTableIfDue() {
    if (stored != null || changesToUpgrade > 0) {
      return;
    }
    mixedRounds = Math.max(0, mixedRounds - 1);
    boolean lacksReplica =
        home.running(home.members()).stream()
            .anyMatch(node ->
                others().stream()
                    .anyMatch(shard -> !shard.replicas.containsKey(node) || shard.isEmptied(node)));
    if (home.hasLeader()
        && (mixedRounds == 0
            || lacksReplica
            || (!home.listeners.isEmpty() && random.nextInt(8) == 0))) {
      stored = firstTable();
    }
  }

  long nowMs() {
    return Duration.ofNanos(nanos).toMillis();
  }

  Membership members() {
    return membersOf(home);
  }

  private static Membership membersOf(SimulatedShard shard) {
    return new Membership(
        1,
        true,
        shard.voters().stream().map(SimulatedCluster::member).toList(),
        shard.listeners.stream().map(SimulatedCluster::member).toList());
  }

  List<SimulatedShard> others() {
    return shards.subList(1, shards.size());
  }

  <T> T any(List<T> some) {
    return some.get(random.nextInt(some.size()));
  }

  enum Command {
    ADD,
    /** The operator does not repeat the command after an upgrade, and later removes the node. */
    ABANDONED_ADD,
    REPLACE,
    REMOVE,
    REMOVE_LOST,
    OUTLAST
  }

  void command() {
    String node = any(home.members());
    command(
        switch (random.nextInt(home.members().size() > 3 ? 6 : 3)) {
          case 0, 1 -> Command.ADD;
          case 2 -> Command.REPLACE;
          case 3 -> Command.REMOVE;
          case 4 -> Command.REMOVE_LOST;
          default -> Command.OUTLAST;
        },
        node);
  }

  /** {@code node} is the member that leaves or fails, if the command has one. */
  void command(Command command, String node) {
    isForced = false;
    switch (command) {
      case ADD -> join(SimulatedCluster.id(nodes++), () -> false);
      case ABANDONED_ADD -> {
        String newcomer = SimulatedCluster.id(nodes++);
        join(newcomer, this::hasTable);
        int[] rounds = {random.nextInt(50)};
        await("the operator's return", () -> rounds[0]-- == 0);
        remove(newcomer);
      }
      case REPLACE -> {
        lose(node);
        join(successorOf(node), () -> false);
      }
      case REMOVE -> remove(node);
      case REMOVE_LOST -> {
        lose(node);
        remove(node);
      }
      case OUTLAST -> outlast(node);
    }
    changing = "";
    await(
        "the shards follow",
        () ->
            others().stream()
                    .allMatch(shard ->
                        home.members().containsAll(shard.members()) && shard.voters().size() >= 3)
                && home.voters().size() >= 3);
  }

  String successorOf(String node) {
    return Member.idOf(Member.nameOf(node), "b" + nodes++);
  }

  void stop(String node) {
    stopped.add(node);
    down.add(node);
  }

  void crashLeader() {
    if (home.hasLeader()) {
      down.add(home.leader());
    }
    health.clear();
  }

  private void lose(String node) {
    lost.add(node);
    down.add(node);
  }

  /** With a fixed number of copies, the node is replaced before it comes back. */
  private void outlast(String node) {
    lose(node);
    await(
        "the repair",
        () ->
            layout != Layout.THREE_COPIES
                || (!home.voters().contains(node)
                    && table().rows().stream().noneMatch(row -> row.wanted().contains(node))));
    lost.remove(node);
  }

  void invite(String node) {
    (actsAsLastRelease() ? shards : List.of(home)).forEach(shard -> shard.startReplica(node));
  }

  private void join(String node, BooleanSupplier isAbandoned) {
    changing = Member.nameOf(node);
    invite(node);
    boolean inheritsVote = Ids.names(home.voters()).contains(Member.nameOf(node));
    await(
        "joining " + node,
        () -> {
          if (isAbandoned.getAsBoolean()) {
            return true;
          }
          boolean isOfLastRelease = actsAsLastRelease();
          GroupGoal goal =
              GroupGoal.joining(
                  members(),
                  member(node),
                  HomeVoters.getsVote(table(), members(), member(node), inheritsVote));
          isForced |=
              !isOfLastRelease
                  && goal.replaced().stream().anyMatch(this::mayHaveLastCopiesOfOthers);
          GroupStep step =
              stepHome(isForced ? goal.givingUpReplaced() : goal, List.of(node), isOfLastRelease);
          isForced |=
              step instanceof GroupStep.Wait wait
                  && wait.obstacle() == GroupStep.Obstacle.LAST_COPY;
          return step instanceof GroupStep.Rest;
        });
  }

  /** Of the shards other than shard 0, whose own change is judged by {@link VoterRules}. */
  boolean mayHaveLastCopiesOfOthers(String node) {
    return mayHaveLastCopies(node, others());
  }

  private static boolean mayHaveLastCopies(String node, List<SimulatedShard> some) {
    return some.stream()
        .anyMatch(shard ->
            shard.members().contains(node) && !shard.view(List.of()).blocksOnlyOn(node).isEmpty());
  }

  private void remove(String node) {
    await(
        "removing " + node,
        () -> {
          if (!home.members().contains(node)) {
            return true;
          }
          boolean isOfLastRelease = actsAsLastRelease();
          changing = isOfLastRelease ? Member.nameOf(node) : "";
          if (!isOfLastRelease) {
            stored = table().withDraining(List.of(node));
          }
          if (mayHaveLastCopies(node, shards) && random.nextInt(20) == 0) {
            lost.remove(node); // the operator takes the refusal's advice, and starts it
          }
          if (isOfLastRelease
              || others().stream().noneMatch(shard -> table().isHolder(node, shard.number))) {
            var _ =
                stepHome(
                    GroupGoal.removing(members(), member(node), false), List.of(), isOfLastRelease);
          }
          return !home.members().contains(node);
        });
  }

  GroupStep stepHome(GroupGoal goal, List<String> newcomers, boolean isOfLastRelease) {
    if (!home.hasLeader()) {
      return new GroupStep.Wait("no leader");
    }
    GroupView view = home.view(newcomers);
    GroupStep step =
        isOfLastRelease
            ? LastRelease.stepOfHome(
                goal, view, others().stream().map(shard -> shard.view(newcomers)).toList())
            : goal.next(view);
    take(home, step, !goal.givenUp().isEmpty());
    return step;
  }

  private void take(SimulatedShard shard, GroupStep step, boolean mayLoseBlocks) {
    List<List<String>> before = blocksOnMembers();
    shard.take(step);
    if (step instanceof GroupStep.Change) {
      changesToUpgrade = Math.max(0, changesToUpgrade - 1);
    }
    if (!mayLoseBlocks) {
      assertThat(blocksOnMembers())
          .as("the cluster's blocks after %s in shard %d", step, shard.number)
          .isEqualTo(before);
    }
  }

  private List<List<String>> blocksOnMembers() {
    return shards.stream()
        .map(shard -> shard.blocksOn(Ids.only(shard.members(), home.members()::contains)))
        .toList();
  }

  void awaitWhole() {
    await(
        "all copies",
        () ->
            shards.stream().allMatch(SimulatedShard::isWhole)
                && others().stream()
                    .allMatch(shard ->
                        shard.listeners.isEmpty()
                            && (layout == Layout.THREE_COPIES
                                ? shard.voters().size() == 3
                                : shard.voters().equals(home.members())))
                && home.voters().size() >= Math.min(HomeVoters.WANTED, home.members().size()));
    assertThat(Survey.of(table(), members(), reports()).faults()).isEmpty();
  }

  void await(String what, BooleanSupplier isDone) {
    for (int round = 0; !isDone.getAsBoolean(); round++) {
      assertThat(round)
          .as(() ->
              what
                  + " never ends: "
                  + table()
                  + ", down "
                  + down
                  + ", stopped "
                  + stopped
                  + ", lost "
                  + lost
                  + ", "
                  + shards.stream().map(shard -> shard.voters() + "+" + shard.listeners).toList())
          .isLessThan(5000);
      if (round < TROUBLED_ROUNDS) {
        disturb();
      }
      lost.retainAll(home.members());
      down.removeIf(
          node -> !lost.contains(node) && !stopped.contains(node) && random.nextInt(10) == 0);
      nanos += ROUND.toNanos();
      shards.forEach(SimulatedShard::replicate);
      eachRound.run();
      storeFirstTableIfDue();
      if (stored != null && home.hasLeader() && random.nextBoolean()) {
        plan();
      }
      for (SimulatedShard shard : others()) {
        if (home.hasLeader() && shard.hasLeader() && random.nextBoolean()) {
          reconcile(shard);
        }
      }
    }
  }

  private void disturb() {
    SimulatedShard shard = any(layout == Layout.NEVER_SPLIT ? shards : others());
    switch (random.nextInt(40)) {
      case 0, 1 -> down.add(any(List.copyOf(home.replicas.keySet())));
      case 2 -> crashLeader();
      case 3 -> shard.damageBlock();
      case 4, 5, 6 -> {
        if (shard.blocks.size() < 8) {
          shard.importBlock();
        }
      }
      default -> {}
    }
  }

  private Map<String, NodeReport> reports() {
    Map<String, NodeReport> reports = new TreeMap<>();
    for (String node : Ids.without(home.members(), List.copyOf(down))) {
      List<ReplicaReport> replicas =
          shards.stream()
              .filter(shard -> shard.replicas.containsKey(node))
              .map(shard -> shard.report(node))
              .toList();
      reports.put(
          node,
          new NodeReport(
              node, table().revision(), SimulatedCluster.ROOM, SimulatedCluster.ROOM, replicas));
    }
    return reports;
  }

  private void plan() {
    Survey survey = health.survey(table(), members(), reports(), nanos);
    stored = Planner.next(survey);
    var _ =
        stepHome(
            GroupGoal.voting(members(), HomeVoters.next(survey, home.leader())), List.of(), false);
    for (ShardRow row : table().rows()) {
      SimulatedShard shard = shards.get(row.shard());
      Ids.only(row.wanted(), survey.reports()::containsKey).forEach(shard::startReplica);
      shard
          .replicas
          .keySet()
          .removeIf(node -> survey.reports().containsKey(node) && !row.holders().contains(node));
      assertThat(shard.replicas.keySet())
          .as("no member deletes its replica")
          .containsAll(shard.members());
    }
  }

  private void reconcile(SimulatedShard shard) {
    if (!home.members().contains(shard.leader())) {
      shard.take(new GroupStep.HandOver(Ids.only(shard.voters(), home.members()::contains)));
      return;
    }
    if (actsAsLastRelease()) {
      take(
          shard,
          LastRelease.stepOfOther(
              members(), shard.view(Ids.only(home.members(), shard.replicas::containsKey))),
          false);
      return;
    }
    Placement table = table();
    ShardRow row = table.row(shard.number).orElseThrow();
    GroupView view = shard.view(List.of()).with(reports(), table.revision());
    GroupGoal goal = GroupGoal.of(row, members(), view);
    List<String> holders = goal.neededHolders(row, view);
    if (!holders.equals(row.holders())) {
      stored = table.withRow(row.withNodes(row.wanted(), holders));
    }
    take(shard, goal.next(view), false);
  }
}
