package io.rafttsdb.node.cluster.moves;

import io.rafttsdb.node.cluster.moves.PlacementDetails.Load;
import io.rafttsdb.node.cluster.moves.PlacementDetails.OfMove;
import io.rafttsdb.node.cluster.moves.PlacementDetails.OfNode;
import io.rafttsdb.node.cluster.moves.PlacementDetails.OfReplica;
import io.rafttsdb.node.cluster.moves.PlacementDetails.OfShard;
import io.rafttsdb.node.cluster.moves.PlacementDetails.ScaleOut;
import io.rafttsdb.node.cluster.split.SplitPlanner;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.raft.Member;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The table beside what the nodes reported at one moment, as docs/http-api.md describes it. */
record PlacementReport(
    Survey survey,
    Optional<ShardHealth> home,
    List<ShardHealth> shards,
    List<Move> moves,
    MoveProgress progress,
    long nanos) {

  static PlacementReport of(Survey survey, @Nullable PlacementReport previous, long nanos) {
    List<ShardHealth> shards = ShardHealth.ofAll(survey);
    List<Move> moves = shards.stream().flatMap(shard -> shard.moves().stream()).toList();
    MoveProgress before = previous == null ? MoveProgress.NONE : previous.progress;
    List<Move> watched = moves.isEmpty() ? unplannedDrains(survey.table()) : moves;
    return new PlacementReport(
        survey, ShardHealth.ofHome(survey), shards, moves, before.after(watched, nanos), nanos);
  }

  /** While no other move explains the wait, these have no receiver, and count as stalled. */
  private static List<Move> unplannedDrains(Placement table) {
    return table.rows().stream()
        .filter(row -> row.shard() != Placement.HOME_SHARD)
        .filter(row -> row.wanted().stream().anyMatch(table.draining()::contains))
        .map(row -> new Move(row.shard(), List.of(), null, Move.Step.WAITING, 0, 0, 0, ""))
        .toList();
  }

  List<ShardHealth> shardsWithHome() {
    return Stream.concat(home.stream(), shards.stream()).toList();
  }

  /** What needs no reports. */
  static PlacementRows table(Survey survey) {
    Placement table = survey.table();
    return new PlacementRows(
        table.revision(), table.rows().stream().map(row -> row(survey, row)).toList());
  }

  private static PlacementRows.Row row(Survey survey, ShardRow row) {
    return new PlacementRows.Row(
        row.shard(),
        row.piece().index(),
        row.piece().count(),
        row.wanted().stream().map(survey::nameOf).toList(),
        row.holders().stream().map(survey::nameOf).toList());
  }

  PlacementDetails details() {
    Placement table = survey.table();
    // Shorter names first, so that node10 follows node9.
    List<Member> members =
        survey.members().all().stream()
            .sorted(
                Comparator.comparingInt((Member member) -> member.name().length())
                    .thenComparing(Member::name))
            .toList();
    return new PlacementDetails(
        table.revision(),
        table.isOnAllNodes() ? "all" : Integer.toString(table.replicas()),
        survey.leaderId(Placement.HOME_SHARD).map(survey::nameOf).orElse(null),
        members.stream().map(this::node).toList(),
        home.map(this::shard).orElse(null),
        shards.stream().map(this::shard).toList(),
        SplitPlanner.isActive(table) ? scaleOut() : null,
        moves.stream().map(this::move).toList());
  }

  private OfNode node(Member member) {
    Placement table = survey.table();
    String id = member.id();
    NodeReport report = survey.reports().get(id);
    List<Integer> held =
        table.rows().stream()
            .filter(row -> row.holders().contains(id))
            .map(ShardRow::shard)
            .toList();
    Optional<String> needed =
        shardsWithHome().stream().flatMap(shard -> shard.whyNeeded(id).stream()).findFirst();
    return new OfNode(
        member.name(),
        member.httpAddress(),
        survey.members().isVoter(member) ? "voter" : "listener",
        report == null ? table.zoneOf(id) : report.zone(),
        table.draining().contains(id),
        report != null,
        needed.isEmpty(),
        needed.orElse(""),
        held,
        report == null ? Load.UNKNOWN : load(report, held));
  }

  private Load load(NodeReport report, List<Integer> held) {
    List<ReplicaReport.Size> sizes =
        held.stream()
            .flatMap(shard -> report.replica(shard).stream())
            .map(ReplicaReport::size)
            .toList();
    return new Load(
        sizes.stream().mapToLong(ReplicaReport.Size::series).sum(),
        sizes.stream().mapToLong(ReplicaReport.Size::headBytes).sum(),
        sizes.stream().mapToLong(ReplicaReport.Size::ownBlockBytes).sum(),
        report.headLimitBytes(),
        report.spareDiskBytes(),
        report.replicas().stream().mapToLong(this::lag).max().orElse(0));
  }

  private long lag(ReplicaReport replica) {
    return replica.state() != ReplicaReport.State.RUNNING
        ? 0
        : survey
            .replicas(replica.shard())
            .mapToLong(each -> each.group().appliedIndex() - replica.group().appliedIndex())
            .max()
            .orElse(0);
  }

  private OfShard shard(ShardHealth shard) {
    return new OfShard(
        row(survey, shard.row()),
        shard.size().series(),
        shard.size().headBytes(),
        shard.size().ownBlockBytes(),
        shard.size().inheritedBlocks(),
        shard.leader().map(survey::nameOf).orElse(null),
        isPaused(shard),
        shard.copies(),
        shard.wantedCopies(),
        shard.whyMissing(),
        shard.row().holders().stream()
            .map(node ->
                new OfReplica(
                    survey.nameOf(node),
                    name(shard.state(node)),
                    shard.isLeaving(node),
                    shard.problem(node)))
            .toList());
  }

  /** From the seal until the children have leaders, unless they lack the nodes to elect one. */
  private boolean isPaused(ShardHealth shard) {
    ShardRow row = shard.row();
    Optional<String> leader = shard.leader();
    if (leader.isPresent()) {
      return survey.replica(leader.get(), row.shard()).orElseThrow().group().isSealed();
    }
    ShardSplit split = survey.table().split();
    return split != null
        && split.children().contains(row.shard())
        && row.wanted().stream().filter(survey.reports()::containsKey).count()
            > row.wanted().size() / 2;
  }

  private ScaleOut scaleOut() {
    ShardSplit split = survey.table().split();
    return new ScaleOut(
        survey.table().goal().shards(),
        split == null ? null : split.parent().shard(),
        split == null ? List.of() : split.children(),
        SplitPlanner.next(survey, Duration.ZERO).text());
  }

  private OfMove move(Move move) {
    String to = move.to();
    return new OfMove(
        move.shard(),
        move.from().stream().map(survey::nameOf).toList(),
        to == null ? null : survey.nameOf(to),
        name(move.step()),
        move.copiedBytes(),
        move.totalBytes(),
        progress.secondsLeft(move, survey.table().policy().moveBytesPerSecond()),
        move.problem());
  }

  private static String name(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
