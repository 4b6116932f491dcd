package io.rafttsdb.node.scale;

import io.rafttsdb.node.config.PrometheusDuration;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ShardRow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * How far a shard's replicas are from its row in the table. Nodes are named by their member ids.
 */
final class ShardHealth {

  enum State {
    LEADER("leads"),
    FOLLOWER("follows"),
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

  private final ClusterView view;
  private final ShardRow row;
  private final @Nullable String leader;

  /** The leader's report, or else that of the replica that is furthest. */
  private final Optional<ReplicaReport> best;

  ShardHealth(ClusterView view, ShardRow row) {
    this.view = view;
    this.row = row;
    this.leader = view.leader(row.shard()).orElse(null);
    this.best =
        leader != null
            ? view.replica(leader, row.shard())
            : view.replicas(row.shard())
                .filter(replica -> replica.state() == ReplicaReport.State.RUNNING)
                .max(Comparator.comparingLong(replica -> replica.group().appliedIndex()));
  }

  static List<ShardHealth> ofAll(ClusterView view) {
    return view.placement().rows().stream().map(row -> new ShardHealth(view, row)).toList();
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
    if (!view.reports().containsKey(node)) {
      return State.DOWN;
    }
    boolean votes = voters().contains(node);
    if (!votes
        && !row.wanted().contains(node)
        && view.placement().isStored()
        && row.shard() != Placement.HOME_SHARD) {
      return State.REMOVED;
    }
    ReplicaReport replica = view.replica(node, row.shard()).orElse(null);
    if (replica == null) {
      return votes ? State.STARTING : State.WAITING;
    }
    return switch (replica.state()) {
      case FORKING, FORKED -> State.SPLITTING;
      case COPYING -> replica.size().blockBytes() == 0 ? State.WAITING : State.COPYING;
      case STARTING -> State.STARTING;
      case LOST -> State.LOST;
      case RUNNING -> node.equals(leader) ? State.LEADER : votes ? State.FOLLOWER : State.JOINING;
    };
  }

  boolean isLeaving(String node) {
    return voters().contains(node) && !row.wanted().contains(node);
  }

  String problem(String node) {
    return view.replica(node, row.shard()).map(ReplicaReport::problem).orElse("");
  }

  /** The voters that run. */
  int copies() {
    return (int) row.holders().stream().filter(node -> state(node).isCopy()).count();
  }

  int wantedCopies() {
    return view.placement().isOnAllNodes() ? row.wanted().size() : view.placement().replicas();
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
      if (!state.isCopy() && state != State.REMOVED) {
        String problem = problem(node);
        reasons.add(
            view.nameOf(node)
                + " "
                + state.phrase
                + (problem.isEmpty() ? "" : " (" + problem + ")"));
      }
    }
    boolean needsNode =
        row.wanted().stream().filter(view.reports()::containsKey).count() < wantedCopies();
    if (needsNode && leader != null && !view.placement().isOnAllNodes()) {
      reasons.add(outlook());
    }
    return String.join("; ", reasons);
  }

  private String outlook() {
    Placement table = view.placement();
    if (view.reports().keySet().stream()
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
    int members = view.members().all().size();
    return 3 * (members - view.reports().size()) > members
        ? "nothing is replaced while over a third of the nodes are down"
        : "it is replaced after "
            + PrometheusDuration.format(replaceAfter)
            + " down, if another node has room";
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
    ReplicaReport replica = view.replica(receiver, row.shard()).orElse(null);
    // The Head's snapshot has no known size, so its memory stands in for it.
    long total = size().blockBytes() + size().headBytes();
    State state = state(receiver);
    String problem = state == State.DOWN ? view.nameOf(receiver) + " is down" : problem(receiver);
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
