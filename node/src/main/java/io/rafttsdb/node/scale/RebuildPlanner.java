package io.rafttsdb.node.scale;

import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ShardRebuild;
import io.rafttsdb.node.shard.ShardRow;
import java.util.List;

/** Decides the next placement table while lost shards are recovered. A pure function. */
final class RebuildPlanner {

  private RebuildPlanner() {}

  /** Equal to the present table if there is nothing to do now. */
  static Placement next(ClusterView view) {
    return view.placement()
        .withRows(view.placement().rows().stream().map(row -> next(view, row)).toList());
  }

  private static ShardRow next(ClusterView view, ShardRow row) {
    ShardRebuild rebuild = row.rebuild();
    if (rebuild == null) {
      return row;
    }
    if (!row.awaitsSuccessor()) {
      return isSafe(view, row.shard()) ? row.withRebuild(null) : row;
    }
    List<String> first = List.of(rebuild.survivor());
    return view.replica(rebuild.survivor(), rebuild.into())
        .filter(built -> built.state() == ReplicaReport.State.FORKED)
        .map(_ ->
            new ShardRow(rebuild.into(), row.piece(), first, first, rebuild.forkHash(), rebuild))
        .orElse(row);
  }

  /** Whether the lost shard's files may go. A node becomes a voter only once it has every block. */
  private static boolean isSafe(ClusterView view, int successor) {
    int copies = Math.min(2, view.members().all().size());
    return view.replicas(successor)
        .map(ReplicaReport::group)
        .anyMatch(group -> group.isLeader() && group.isReady() && group.voters().size() >= copies);
  }
}
