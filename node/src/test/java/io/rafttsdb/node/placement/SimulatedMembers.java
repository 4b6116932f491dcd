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
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/** A cluster whose members an operator changes, in rounds of faults and of the leaders' steps. */
final class SimulatedMembers {

  enum Layout {
    NO_TABLE,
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
  private Placement table;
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
    table =
        new SimulatedCluster(0, nodes, 2, layout == Layout.THREE_COPIES ? 3 : Placement.ALL_NODES)
            .table;
  }

  Placement table() {
    return layout == Layout.NO_TABLE
        ? Placement.initial(table.clusterId(), shards.size(), members())
        : table;
  }

  long nowMs() {
    return Duration.ofNanos(nanos).toMillis();
  }

  Membership members() {
    return new Membership(
        1,
        true,
        home.voters().stream().map(SimulatedCluster::member).toList(),
        home.listeners.stream().map(SimulatedCluster::member).toList());
  }

  List<SimulatedShard> others() {
    return shards.subList(1, shards.size());
  }

  <T> T any(List<T> some) {
    return some.get(random.nextInt(some.size()));
  }

  void command() {
    String node = any(home.members());
    isForced = false;
    switch (random.nextInt(home.members().size() > 3 ? 6 : 3)) {
      case 0, 1 -> join(SimulatedCluster.id(nodes++));
      case 2 -> {
        lose(node);
        join(successorOf(node));
      }
      case 3 -> remove(node);
      case 4 -> {
        lose(node);
        remove(node);
      }
      default -> outlast(node);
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
                    && table.rows().stream().noneMatch(row -> row.wanted().contains(node))));
    lost.remove(node);
  }

  void invite(String node) {
    (layout == Layout.NO_TABLE ? shards : List.of(home)).forEach(shard -> shard.startReplica(node));
  }

  private void join(String node) {
    changing = Member.nameOf(node);
    invite(node);
    boolean inheritsVote = Ids.names(home.voters()).contains(Member.nameOf(node));
    await(
        "joining " + node,
        () -> {
          GroupGoal goal =
              GroupGoal.joining(
                  members(),
                  member(node),
                  HomeVoters.getsVote(table, members(), member(node), inheritsVote));
          isForced |=
              layout != Layout.NO_TABLE
                  && goal.replaced().stream().anyMatch(this::mayHaveLastCopies);
          GroupStep step = stepHome(isForced ? goal.givingUpReplaced() : goal, List.of(node));
          isForced |=
              step instanceof GroupStep.Wait wait
                  && wait.obstacle() == GroupStep.Obstacle.LAST_COPY;
          return step instanceof GroupStep.Rest;
        });
  }

  boolean mayHaveLastCopies(String node) {
    return shards.stream()
        .anyMatch(shard ->
            shard.members().contains(node)
                && !shard.view(List.of(), List.of()).blocksOnlyOn(node).isEmpty());
  }

  private void remove(String node) {
    changing = layout == Layout.NO_TABLE ? Member.nameOf(node) : "";
    table = table.withDraining(List.of(node));
    await(
        "removing " + node,
        () -> {
          if (mayHaveLastCopies(node) && random.nextInt(20) == 0) {
            lost.remove(node); // the operator takes the refusal's advice, and starts it
          }
          boolean isDrained =
              layout == Layout.NO_TABLE || Survey.of(table, members(), reports()).isDrained(node);
          if (isDrained) {
            var _ = stepHome(GroupGoal.removing(members(), member(node), false), List.of());
          }
          return !home.members().contains(node);
        });
  }

  GroupStep stepHome(GroupGoal goal, List<String> newcomers) {
    if (!home.hasLeader()) {
      return new GroupStep.Wait("no leader");
    }
    List<GroupView> following =
        layout == Layout.NO_TABLE
            ? others().stream().map(shard -> shard.view(newcomers, List.of())).toList()
            : List.of();
    GroupStep step = goal.next(home.view(newcomers, following));
    take(home, step, !goal.givenUp().isEmpty());
    return step;
  }

  private void take(SimulatedShard shard, GroupStep step, boolean mayLoseBlocks) {
    List<List<String>> before = blocksOnMembers();
    shard.take(step);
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
    assertThat(Survey.of(table, members(), reports()).faults()).isEmpty();
  }

  void await(String what, BooleanSupplier isDone) {
    for (int round = 0; !isDone.getAsBoolean(); round++) {
      assertThat(round)
          .as(() ->
              what
                  + " never ends: "
                  + table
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
      if (layout != Layout.NO_TABLE && home.hasLeader() && random.nextBoolean()) {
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
    SimulatedShard shard = any(layout == Layout.NO_TABLE ? shards : others());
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
              node, table.revision(), SimulatedCluster.ROOM, SimulatedCluster.ROOM, replicas));
    }
    return reports;
  }

  private void plan() {
    Survey survey = health.survey(table, members(), reports(), nanos);
    table = Planner.next(survey);
    var _ =
        stepHome(GroupGoal.voting(members(), HomeVoters.next(survey, home.leader())), List.of());
    for (ShardRow row : table.rows()) {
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
    if (layout == Layout.NO_TABLE) {
      GroupView view = shard.view(home.members(), List.of());
      take(shard, GroupGoal.following(members(), view).next(view), false);
      return;
    }
    ShardRow row = table.row(shard.number).orElseThrow();
    GroupView view = shard.view(List.of(), List.of()).with(reports(), table.revision());
    GroupGoal goal = GroupGoal.of(row, members(), view);
    table = table.withRow(row.withNodes(row.wanted(), goal.neededHolders(row, view)));
    take(shard, goal.next(view), false);
  }
}
