package io.rafttsdb.node.cluster.moves;

import io.rafttsdb.node.cluster.split.SplitPlanner;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.node.text.JsonObject;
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
  static JsonObject table(Survey survey) {
    Placement table = survey.table();
    return new JsonObject()
        .with("revision", table.revision())
        .with("shards", table.rows(), row -> row(survey, row));
  }

  private static JsonObject row(Survey survey, ShardRow row) {
    return new JsonObject()
        .with("shard", row.shard())
        .with("piece", row.piece().index())
        .with("of", row.piece().count())
        .with("wanted", row.wanted().stream().map(survey::nameOf).toList())
        .with("holders", row.holders().stream().map(survey::nameOf).toList());
  }

  JsonObject toJson() {
    Placement table = survey.table();
    // Shorter names first, so that node10 follows node9.
    List<Member> members =
        survey.members().all().stream()
            .sorted(
                Comparator.comparingInt((Member member) -> member.name().length())
                    .thenComparing(Member::name))
            .toList();
    return new JsonObject()
        .with("revision", table.revision())
        .with("replicas", table.isOnAllNodes() ? "all" : Integer.toString(table.replicas()))
        .with("leader", survey.leaderId(Placement.HOME_SHARD).map(survey::nameOf).orElse(null))
        .with("nodes", members, this::node)
        .with("home", home.map(this::shard).orElse(null))
        .with("shards", shards, this::shard)
        .with("scaleOut", SplitPlanner.isActive(table) ? scaleOut() : null)
        .with("moves", moves, this::move);
  }

  private JsonObject node(Member member) {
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
    JsonObject json =
        new JsonObject()
            .with("name", member.name())
            .with("http", member.httpAddress())
            .with("role", survey.members().isVoter(member) ? "voter" : "listener")
            .with("zone", report == null ? table.zoneOf(id) : report.zone())
            .with("draining", table.draining().contains(id))
            .with("up", report != null)
            .with("mayStop", needed.isEmpty())
            .with("whyNeeded", needed.orElse(""))
            .with("shards", held);
    if (report == null) {
      return json;
    }
    List<ReplicaReport> replicas =
        held.stream().flatMap(shard -> report.replica(shard).stream()).toList();
    return withSizes(json, replicas.stream().map(ReplicaReport::size).toList())
        .with("headBytesMax", report.headLimitBytes())
        .with("spareDiskBytes", report.spareDiskBytes())
        .with("lag", report.replicas().stream().mapToLong(this::lag).max().orElse(0));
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

  private static JsonObject withSizes(JsonObject json, List<ReplicaReport.Size> sizes) {
    return json.with("series", sizes.stream().mapToLong(ReplicaReport.Size::series).sum())
        .with("headBytes", sizes.stream().mapToLong(ReplicaReport.Size::headBytes).sum())
        .with("blockBytes", sizes.stream().mapToLong(ReplicaReport.Size::ownBlockBytes).sum());
  }

  private JsonObject shard(ShardHealth shard) {
    return withSizes(row(survey, shard.row()), List.of(shard.size()))
        .with("inheritedBlocks", shard.size().inheritedBlocks())
        .with("leader", shard.leader().map(survey::nameOf).orElse(null))
        .with("paused", isPaused(shard))
        .with("copies", shard.copies())
        .with("wantedCopies", shard.wantedCopies())
        .with("whyMissing", shard.whyMissing())
        .with(
            "replicas",
            shard.row().holders(),
            node ->
                new JsonObject()
                    .with("node", survey.nameOf(node))
                    .with("state", name(shard.state(node)))
                    .with("leaving", shard.isLeaving(node))
                    .with("problem", shard.problem(node)));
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

  private JsonObject scaleOut() {
    ShardSplit split = survey.table().split();
    return new JsonObject()
        .with("shards", survey.table().goal().shards())
        .with("parent", split == null ? null : split.parent().shard())
        .with("children", split == null ? List.of() : split.children())
        .with("step", SplitPlanner.next(survey, Duration.ZERO).text());
  }

  private JsonObject move(Move move) {
    String to = move.to();
    return new JsonObject()
        .with("shard", move.shard())
        .with("from", move.from().stream().map(survey::nameOf).toList())
        .with("to", to == null ? null : survey.nameOf(to))
        .with("step", name(move.step()))
        .with("copiedBytes", move.copiedBytes())
        .with("totalBytes", move.totalBytes())
        .with(
            "secondsLeft", progress.secondsLeft(move, survey.table().policy().moveBytesPerSecond()))
        .with("problem", move.problem());
  }

  private static String name(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
