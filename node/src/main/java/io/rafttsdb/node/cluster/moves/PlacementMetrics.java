package io.rafttsdb.node.cluster.moves;

import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.shard.ShardTable;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Missing copies and moves, from the planner's surveys. Nodes that do not lead shard 0 report 0.
 */
public final class PlacementMetrics implements MetricSource {

  private static final String PREFIX = "raft_tsdb_placement_";

  /** An older survey is from an earlier time as the leader. */
  private static final Duration AGE_MAX = Duration.ofMinutes(1);

  private final ShardTable table;
  private volatile @Nullable PlacementReport last;

  public PlacementMetrics(ShardTable table) {
    this.table = table;
  }

  /** For the planner's thread. */
  public void observe(Survey survey) {

    PlacementReport previous = last;
    last = PlacementReport.of(survey, previous, System.nanoTime());
  }

  @Override
  public void collect(MetricSink sink) {
    PlacementReport report = last;
    boolean leads = table.home().filter(home -> home.isLeader()).isPresent();
    if (report != null && leads && System.nanoTime() - report.nanos() < AGE_MAX.toNanos()) {
      collect(sink, report.shardsWithHome(), report.moves(), report.progress());
    } else {
      collect(sink, List.of(), List.of(), MoveProgress.NONE);
    }
  }

  private static void collect(
      MetricSink sink, List<ShardHealth> shards, List<Move> moves, MoveProgress progress) {
    sink.gauge(
        PREFIX + "missing_copies",
        "Copies that shards should have, but that are not healthy voters.",
        shards.stream().mapToInt(ShardHealth::missingCopies).sum());
    sink.gauge(
        PREFIX + "leaderless_shards",
        "Shards that no reachable node leads.",
        shards.stream().filter(shard -> shard.leader().isEmpty()).count());
    sink.gauge(PREFIX + "moves", "Replicas that are being moved, added or removed.", moves.size());
    sink.gauge(
        PREFIX + "move_remaining_bytes",
        "Estimated bytes that the present moves have yet to copy.",
        moves.stream().mapToLong(Move::bytesLeft).sum());
    sink.gauge(
        PREFIX + "move_stalled_seconds",
        "The longest time for which a present move or drain has made no progress.",
        progress.longestStall().toSeconds());
  }
}
