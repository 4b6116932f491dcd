package io.rafttsdb.node.cluster.moves;

import io.rafttsdb.node.config.PrometheusDuration;
import io.rafttsdb.node.placement.CopyHealth;
import io.rafttsdb.node.placement.Planner;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.raft.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * How far a shard's replicas are from its row in the table. Nodes are named by their member ids.
 */
final class ShardHealth {

  enum State {
    LEADER("leads"),
    FOLLOWER("follows"),
    /** Of shard 0, in which not all members vote. */
    LISTENER("listens"),
    UNHEALTHY("is unhealthy"),
    WAITING("has not begun to copy"),
    COPYING("is still copying"),
    JOINING("is catching up"),
    SPLITTING("has not finished the split"),
    STARTING("has not started its replica"),
    /** Neither wanted nor a voter any more. */
    REMOVED("has left"),
    LOST("has lost its replica"),
    DOWN("is down");

    private final String phrase;

    State(String phrase) {
      this.phrase = phrase;
    }

    boolean isCopy() {
      return this == LEADER || this == FOLLOWER;
    }
  }

  private final Survey survey;
  private final ShardRow row;
  private final @Nullable String leader;
  private final Map<String, CopyHealth> health;

  /** The leader's report, or else that of the replica that is furthest. */
  private final Optional<ReplicaReport> best;

  ShardHealth(Survey survey, ShardRow row) {
    this.survey = survey;
    this.row = row;
    this.health = CopyHealth.of(row, survey.reports());
    this.leader = survey.leaderId(row.shard()).orElse(null);
    this.best =
        leader != null
            ? survey.replica(leader, row.shard())
            : survey
                .replicas(row.shard())
                .filter(replica -> replica.state() == ReplicaReport.State.RUNNING)
                .max(Comparator.comparingLong(replica -> replica.group().appliedIndex()));
  }

  static List<ShardHealth> ofAll(Survey survey) {
    return survey.table().rows().stream().map(row -> new ShardHealth(survey, row)).toList();
  }

  /** Shard 0, if it has no series, and so no row. */
  static Optional<ShardHealth> ofHome(Survey survey) {
    Placement table = survey.table();
    return table.row(Placement.HOME_SHARD).isPresent()
        ? Optional.empty()
        : Optional.of(new ShardHealth(survey, table.rowsWithHome(survey.members()).getFirst()));
  }

  ShardRow row() {
    return row;
  }

  Optional<String> leader() {
    return Optional.ofNullable(leader);
  }

  ReplicaReport.Size size() {
    return best.map(ReplicaReport::size).orElse(ReplicaReport.Size.NONE);
  }

  private List<String> voters() {
    return best.map(replica -> replica.group().voters())
        .filter(voters -> !voters.isEmpty())
        .orElse(row.wanted());
  }

  State state(String node) {
    if (!survey.reports().containsKey(node)) {
      return State.DOWN;
    }
    boolean votes = voters().contains(node);
    if (!votes && !row.wanted().contains(node) && row.shard() != Placement.HOME_SHARD) {

      return State.REMOVED;
    }
    ReplicaReport replica = survey.replica(node, row.shard()).orElse(null);
    if (replica == null) {
      return votes ? State.STARTING : State.WAITING;
    }
    return switch (replica.state()) {
      case FORKING, FORKED -> State.SPLITTING;
      case COPYING -> replica.size().blockBytes() == 0 ? State.WAITING : State.COPYING;
      case STARTING -> State.STARTING;
      case LOST -> State.LOST;
      case RUNNING -> running(node, votes);
    };
  }

  private State running(String node, boolean votes) {
    if (!votes && (row.shard() != Placement.HOME_SHARD || survey.table().isOnAllNodes())) {
      return State.JOINING;
    }
    if (healthOf(node).isFaulty()) {
      return State.UNHEALTHY;
    }
    return node.equals(leader) ? State.LEADER : votes ? State.FOLLOWER : State.LISTENER;
  }

  private CopyHealth healthOf(String node) {
    return health.getOrDefault(node, CopyHealth.DOWN);
  }

  /**
   * Why the shard can't spare a node now; empty if the other healthy voters are a majority. A
   * starved voter counts only if the node is starved too, since adding CPU may take a restart.
   */
  Optional<String> whyNeeded(String node) {
    List<String> voters = voters();
    if (!voters.contains(node)) {
      return Optional.empty();
    }
    if (leader == null) {
      return Optional.of("shard " + row.shard() + " has no leader");
    }
    Predicate<String> counts =
        each -> state(each).isCopy() && (!isStarved(each) || isStarved(node));
    long others = voters.stream().filter(each -> !each.equals(node) && counts.test(each)).count();
    return others > voters.size() / 2
        ? Optional.empty()
        : Optional.of(
            "shard "
                + row.shard()
                + " needs "
                + (voters.size() / 2 + 1)
                + " of its "
                + voters.size()
                + " voters"
                + voters.stream()
                    .filter(counts.negate())
                    .map(each -> ", and " + describe(each))
                    .collect(Collectors.joining()));
  }

  private boolean isStarved(String node) {
    NodeReport report = survey.reports().get(node);
    return report != null && report.starved();
  }

  private String describe(String node) {
    State state = state(node);
    if (state.isCopy() && isStarved(node)) {
      return survey.nameOf(node) + " is starved of CPU";
    }
    String problem = problem(node);
    return survey.nameOf(node)
        + " "
        + (state == State.UNHEALTHY
            ? problem
            : state.phrase + (problem.isEmpty() ? "" : " (" + problem + ")"));
  }

  boolean isLeaving(String node) {
    return voters().contains(node) && !row.wanted().contains(node);
  }

  String problem(String node) {
    return state(node) == State.UNHEALTHY
        ? healthOf(node).phrase()
        : survey.replica(node, row.shard()).map(ReplicaReport::problem).orElse("");
  }

  /** The healthy voters. */
  int copies() {
    return (int) row.holders().stream().filter(node -> state(node).isCopy()).count();
  }

  int wantedCopies() {
    if (hasFixedCopies()) {
      return survey.table().replicas();
    }
    // A replacement that was interrupted may have removed the lost voter, and not promoted the new.
    long nodes =
        survey.members().all().stream()
            .filter(each -> !survey.table().draining().contains(each.id()))
            .map(Member::name)
            .distinct()
            .count();
    return Math.max(row.wanted().size(), (int) Math.min(nodes, Planner.SAFE_COPIES));
  }

  private boolean hasFixedCopies() {
    return !survey.table().isOnAllNodes() && row.shard() != Placement.HOME_SHARD;
  }

  int missingCopies() {
    return Math.max(0, wantedCopies() - copies());
  }

  /** Empty unless copies are missing. */
  String whyMissing() {
    if (missingCopies() == 0) {
      return "";
    }
    List<String> reasons = new ArrayList<>();
    for (String node : row.holders()) {
      State state = state(node);
      if (!state.isCopy() && state != State.REMOVED && state != State.LISTENER) {
        reasons.add(describe(node));
      }
    }
    boolean needsNode =
        row.wanted().stream()
                .filter(node -> state(node) != State.DOWN && state(node) != State.UNHEALTHY)
                .count()
            < wantedCopies();
    if (needsNode && leader != null && hasFixedCopies()) {
      reasons.add(outlook());
    }
    return reasons.isEmpty() ? "a member has yet to get its vote" : String.join("; ", reasons);
  }

  private String outlook() {
    Placement table = survey.table();
    if (survey.reports().keySet().stream()
        .allMatch(node -> row.wanted().contains(node) || table.draining().contains(node))) {
      return "no other node is available for a copy";
    }
    if (row.wanted().size() < wantedCopies()) {
      return "the other nodes are receiving other shards, or lack room";
    }
    Duration replaceAfter = table.policy().replaceAfter();
    if (replaceAfter == null) {
      return "nothing is replaced, since replace_after is never";
    }
    return survey.isOutage()
        ? "nothing is replaced while over a third of the nodes with replicas are unhealthy"
        : "it is replaced after "
            + PrometheusDuration.format(replaceAfter)
            + " without progress, if another node has room";
  }

  /** One for each receiver, or one without a receiver if voters only leave. */
  List<Move> moves() {
    List<String> leaving = voters().stream().filter(this::isLeaving).toList();
    List<Move> moves =
        row.wanted().stream()
            .filter(node -> !voters().contains(node))
            .map(node -> move(leaving, node))
            .toList();
    return moves.isEmpty() && !leaving.isEmpty()
        ? List.of(new Move(row.shard(), leaving, null, Move.Step.REMOVING, 0, 0, 0, obstacle()))
        : moves;
  }

  private Move move(List<String> leaving, String receiver) {
    ReplicaReport replica = survey.replica(receiver, row.shard()).orElse(null);
    // The Head's snapshot has no known size, so its memory stands in for it.
    long total = size().blockBytes() + size().headBytes();
    State state = state(receiver);
    String problem = state == State.DOWN ? survey.nameOf(receiver) + " is down" : problem(receiver);
    problem = problem.isEmpty() ? obstacle() : problem;
    if (replica != null && state == State.COPYING) {
      long copied = replica.size().blockBytes();
      return new Move(
          row.shard(),
          leaving,
          receiver,
          Move.Step.COPYING,
          copied,
          Math.max(copied, total),
          0,
          problem);
    }
    if (replica != null && (state == State.STARTING || state == State.JOINING)) {
      long applied = best.map(each -> each.group().appliedIndex()).orElse(0L);
      long behind =
          Math.max(0, applied - replica.group().appliedIndex()) + replica.size().missingBlocks();
      return new Move(
          row.shard(), leaving, receiver, Move.Step.JOINING, total, total, behind, problem);
    }
    return new Move(row.shard(), leaving, receiver, Move.Step.WAITING, 0, total, 0, problem);
  }

  private String obstacle() {
    return leader == null ? "the shard has no leader" : "";
  }
}
