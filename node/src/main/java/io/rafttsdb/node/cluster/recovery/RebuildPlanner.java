package io.rafttsdb.node.cluster.recovery;

import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ShardRebuild;
import io.rafttsdb.node.shard.ShardRow;
import java.util.List;
import java.util.Optional;

/** Decides the next placement table while lost shards are recovered. A pure function. */
public final class RebuildPlanner {

  private RebuildPlanner() {}

  /** Equal to the present table if there is nothing to do now. */
  public static Placement next(Survey survey) {
    Placement table = survey.table();
    for (ShardRow row : survey.table().rows()) {
      ShardRebuild rebuild = row.rebuild();
      if (rebuild != null && row.awaitsSuccessor()) {
        table = takeOver(new LostShard(survey.with(table), row), rebuild);
      } else if (rebuild != null && isSafe(survey, row.shard())) {
        table = table.withRow(row.withRebuild(null));
      }
    }
    return table;
  }

  /** The old group may elect a leader and take writes until its holders have stopped. */
  private static Placement takeOver(LostShard lost, ShardRebuild rebuild) {
    Placement table = lost.survey().table();
    if (!lost.awaited(rebuild).isEmpty()) {
      return table;
    }
    Optional<String> newer = lost.newerSurvivor(rebuild);
    if (newer.isPresent()) {
      // The operator has accepted the losses of another node's replica, not of this one.
      return lost.hasNumberLeft() ? lost.ordered(newer.get(), false, true) : table;
    }
    List<String> first = List.of(rebuild.survivor());
    ShardRow successor =
        new ShardRow(rebuild.into(), lost.row().piece(), first, first, rebuild.forkHash(), rebuild);
    return lost.survey()
        .replica(rebuild.survivor(), rebuild.into())
        .filter(built -> built.state() == ReplicaReport.State.FORKED)
        .map(_ ->
            table.withRows(
                table.rows().stream()
                    .map(row -> row.equals(lost.row()) ? successor : row)
                    .toList()))
        .orElse(table);
  }

  /** Whether the lost shard's files may go. A node becomes a voter only once it has every block. */
  private static boolean isSafe(Survey survey, int successor) {
    int copies = Math.min(2, survey.members().all().size());
    return survey
        .replicas(successor)
        .map(ReplicaReport::group)
        .anyMatch(group -> group.isLeader() && group.isReady() && group.voters().size() >= copies);
  }
}
