package io.rafttsdb.node.placement;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ReplicaReport.Size;
import io.rafttsdb.node.shard.ReplicaReport.State;
import io.rafttsdb.node.shard.ScaleGoal;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.storage.api.Piece;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Drives the real planner and group steps in a random order, and checks the rules of a move at
 * each.
 */
public final class SimulatedCluster {
  static final long ROOM = 1000;

  final List<String> members = new ArrayList<>();
  final Set<String> down = new HashSet<>();
  final Map<String, Long> spareDisk = new HashMap<>();
  final Map<String, Long> headLimit = new HashMap<>();
  Size size = new Size(1, 10, 100, 100, 0, 0);
  final Map<String, String> zones = new HashMap<>();

  /** The nodes that are down and have been so for {@code replace_after}. */
  final Set<String> dead = new HashSet<>();

  Placement table;
  int copiesMade;
  int handOvers;

  private final Random random;
  private final Map<Integer, Group> groups = new TreeMap<>();

  /** The table that a node has read and has yet to act on. */
  private final Map<String, Read> read = new HashMap<>();

  private final Map<String, Long> actedRevision = new HashMap<>();
  private Map<String, NodeReport> earlierReports = Map.of();
  private long revision;

  private record Read(Placement table, long revision) {}

  private static final class Group {
    /** Promoted voters whose predecessors have yet to leave. */
    int successors;

    long rowRevision;
    List<String> voters;
    List<String> listeners = List.of();
    String leader;
    final Map<String, State> replicas = new TreeMap<>();

    Group(List<String> voters) {
      this.voters = voters;
      this.leader = voters.getFirst();
      voters.forEach(node -> replicas.put(node, State.RUNNING));
    }

    boolean has(String node) {
      return voters.contains(node) || listeners.contains(node);
    }
  }

  public SimulatedCluster(long seed, int nodes, int shards, int replicas) {
    this(seed, nodes, shards, replicas, nodes);
  }

  /** Each shard starts on {@code copies} consecutive nodes. */
  public SimulatedCluster(long seed, int nodes, int shards, int replicas, int copies) {
    random = new Random(seed);
    IntStream.range(0, nodes).forEach(node -> members.add(id(node)));
    List<ShardRow> rows =
        IntStream.range(0, shards)
            .mapToObj(i -> {
              List<String> first =
                  IntStream.range(i, i + copies).mapToObj(node -> id(node % nodes)).toList();
              return new ShardRow(i + 1, new Piece(i, shards), first, first, "");
            })
            .toList();
    rows.forEach(row -> groups.put(row.shard(), new Group(row.wanted())));
    table = new Placement(new UUID(1, 2), 1, replicas, shards + 1, rows, null, ScaleGoal.NONE);
  }

  static String id(int node) {
    return "n" + node + "-a";
  }

  static Member member(String id) {
    return new Member(Member.nameOf(id), id.substring(id.indexOf('-') + 1), "host:1", "host:2");
  }

  public Member addNode() {
    members.add(id(members.size()));
    return member(members.getLast());
  }

  long shardsOn(String node) {
    return groups.values().stream().filter(group -> group.voters.contains(node)).count();
  }

  void lose(String node, int shard) {
    requireNonNull(groups.get(shard)).replicas.computeIfPresent(node, (_, _) -> State.LOST);
  }

  /** Loses those of the node's replicas whose groups keep a majority of intact ones. */
  void loseDirectories(String node) {
    groups.forEach((shard, group) -> {
      if (group.voters.size() >= 3
          && table.row(shard).orElseThrow().wanted().size() >= 3
          && !group.replicas.containsValue(State.LOST)) {
        lose(node, shard);
      }
    });
  }

  /** Deposes all leaders, so that silence counts from the start. */
  public void elect() {
    groups.values().forEach(group -> group.leader = "");
    dead.clear();
  }

  private void store(Placement next) {
    revision++;
    for (int i = 0; i < next.rows().size(); i++) {
      ShardRow row = next.rows().get(i);
      if (!row.equals(table.rows().get(i))) {
        requireNonNull(groups.get(row.shard())).rowRevision = revision;
      }
    }
    table = next;
  }

  public Survey survey() {
    Map<String, NodeReport> reports = new TreeMap<>();
    members.stream()
        .filter(node -> !down.contains(node))
        .forEach(node -> reports.put(node, report(node)));
    return new Survey(
        table,
        new Membership(1, true, members.stream().map(SimulatedCluster::member).toList(), List.of()),
        reports,
        down.stream()
            .collect(
                Collectors.toMap(
                    node -> node,
                    node ->
                        Map.of(
                            0, dead.contains(node) ? Duration.ofDays(1) : Planner.SILENCE_MAX))));
  }

  private NodeReport report(String node) {
    List<ReplicaReport> replicas = new ArrayList<>();
    groups.forEach((shard, group) -> {
      State state = group.replicas.get(node);
      if (state != null) {
        ReplicaReport.Group view =
            state == State.RUNNING && group.has(node)
                ? new ReplicaReport.Group(
                    node.equals(group.leader),
                    true,
                    false,
                    1,
                    group.voters,
                    group.listeners.isEmpty())
                : ReplicaReport.Group.NONE;
        replicas.add(new ReplicaReport(shard, state, "", "", view, size));
      }
    });
    return new NodeReport(
        node,
        actedRevision.getOrDefault(node, 0L),
        spareDisk.getOrDefault(node, ROOM),
        headLimit.getOrDefault(node, ROOM),
        replicas,
        zones.getOrDefault(node, ""),
        0);
  }

  /** Runs until nothing changes, and checks that every group then matches its row. */
  void settle() {
    for (int rounds = 0; round(0.5) || round(1); rounds++) {
      assertThat(rounds).as("rounds without coming to rest").isLessThan(2000);
    }
    groups.forEach((shard, group) -> {
      ShardRow row = table.row(shard).orElseThrow();
      assertThat(group.voters).isEqualTo(row.wanted()).isEqualTo(row.holders());
    });
  }

  /** Each actor takes a step with this probability; true if one changed anything. */
  public boolean round(double probability) {
    boolean isChanged = random.nextDouble() < probability && plan();
    Map<String, NodeReport> reports = survey().reports();
    for (ShardRow row : table.rows()) {
      Group group = requireNonNull(groups.get(row.shard()));
      isChanged |=
          random.nextDouble() < probability
              && lead(row, group, random.nextDouble() < probability ? reports : earlierReports);
    }
    earlierReports = reports;
    for (String node : reports.keySet()) {
      read.putIfAbsent(node, new Read(table, revision));
      isChanged |= random.nextDouble() < probability && keep(node);
    }
    return isChanged;
  }

  boolean plan() {
    Placement before = table;
    Survey survey = survey();
    Placement next = Planner.next(survey);
    if (next.equals(before)) {
      return false;
    }
    store(next);
    for (ShardRow row : before.rows()) {
      List<String> added = new ArrayList<>(table.row(row.shard()).orElseThrow().holders());
      assertThat(added.containsAll(row.holders())).as("the planner keeps all holders").isTrue();
      added.removeAll(row.holders());
      if (!added.isEmpty() && !table.isOnAllNodes()) {
        assertThat(added).hasSize(1);
        assertThat(row.holders()).as("one move at a time").isEqualTo(row.wanted());
        assertThat(table.rows())
            .filteredOn(each -> survey.hasLeader(each) && isArriving(added.getFirst(), each))
            .hasSize(1);
      }
    }
    return true;
  }

  private boolean isArriving(String node, ShardRow row) {
    return row.wanted().contains(node)
        && !requireNonNull(groups.get(row.shard())).voters.contains(node);
  }

  private boolean lead(ShardRow row, Group group, Map<String, NodeReport> reports) {
    List<String> alive =
        group.voters.stream()
            .filter(node ->
                members.contains(node)
                    && !down.contains(node)
                    && group.replicas.get(node) == State.RUNNING)
            .toList();
    if (alive.size() <= group.voters.size() / 2) {
      group.leader = "";
      return false;
    }
    if (!alive.contains(group.leader)) {
      group.leader = alive.get(random.nextInt(alive.size()));
      return true;
    }
    Map<String, GroupView.Copy> copies = new HashMap<>();
    group.replicas.forEach((node, state) -> {
      if (state == State.RUNNING
          && group.has(node)
          && members.contains(node)
          && !down.contains(node)) {
        copies.put(node, GroupView.Copy.of(GroupView.State.CAUGHT_UP));
      }
    });
    GroupView view =
        new GroupView(row.shard(), group.leader, group.voters, group.listeners, List.of(), copies)
            .with(reports, group.rowRevision);
    GroupGoal goal = new GroupGoal(row.wanted(), List.of(), List.of(), List.of(), false);
    List<String> holders = goal.neededHolders(row, view);
    if (!holders.equals(row.holders())) {
      store(table.withRow(row.withNodes(row.wanted(), holders)));
      return true;
    }
    switch (goal.next(view)) {
      case GroupStep.Rest _, GroupStep.Wait _ -> {
        return false;
      }
      case GroupStep.HandOver(List<String> successors) -> {
        group.leader = successors.getFirst();
        handOvers++;
      }

      case GroupStep.Change(List<String> voters, List<String> listeners) -> {
        assertThat(voters).contains(group.leader).allMatch(group::has);
        assertThat(voters)
            .as("no copy goes before its successor votes")
            .hasSizeGreaterThanOrEqualTo(Math.min(alive.size(), 3));
        long kept =
            group.voters.stream()
                .filter(node -> members.contains(node) && group.replicas.get(node) == State.RUNNING)
                .count();
        assertThat((long) voters.size() + listeners.size())
            .as("nor does a voter that is down leave before its successor has the data")
            .isGreaterThanOrEqualTo(Math.min(kept - group.successors, table.replicas()));
        group.successors =
            voters.equals(row.wanted())
                ? 0
                : Math.max(0, group.successors + voters.size() - group.voters.size());
        assertOneVoterChanges(group.voters, voters);
        assertThat(group.replicas).containsKeys(voters.toArray(String[]::new));
        group.voters = voters;
        group.listeners = listeners;
      }
    }
    return true;
  }

  static <T> void assertOneVoterChanges(List<T> before, List<T> after) {
    long kept = before.stream().filter(after::contains).count();
    assertThat(before.size() + after.size() - 2 * kept)
        .as("voters that differ between %s and %s", before, after)
        .isLessThanOrEqualTo(1);
  }

  /** Acts on a table that may have changed since the node read it. */
  private boolean keep(String node) {
    Read known = requireNonNull(read.remove(node));
    boolean isChanged = actedRevision.getOrDefault(node, 0L) != revision;
    for (ShardRow row : known.table.rows()) {
      isChanged |= keep(row, requireNonNull(groups.get(row.shard())), node);
    }
    actedRevision.put(node, known.revision);
    return isChanged;
  }

  private boolean keep(ShardRow row, Group group, String node) {
    State state = group.replicas.get(node);
    if (state != null && !row.holders().contains(node)) {
      assertThat(group.has(node)).as("a replica in the group is deleted").isFalse();
      group.replicas.remove(node);
      return true;
    }
    if (state == State.RUNNING || group.has(node) || !row.wanted().contains(node)) {
      return false;
    }
    copiesMade += state == State.COPYING ? 1 : 0;
    group.replicas.put(node, state == State.COPYING ? State.RUNNING : State.COPYING);
    return true;
  }
}
