package io.rafttsdb.node;

import io.rafttsdb.node.cluster.bootstrap.Bootstrap;
import io.rafttsdb.node.cluster.health.PeerMonitor;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.cluster.moves.PlacementEndpoint;
import io.rafttsdb.node.cluster.moves.PlacementMetrics;
import io.rafttsdb.node.cluster.moves.PlannerLoop;
import io.rafttsdb.node.cluster.moves.RowReconciler;
import io.rafttsdb.node.cluster.recovery.RecoverShardEndpoint;
import io.rafttsdb.node.cluster.split.ConfiguredScale;
import io.rafttsdb.node.cluster.split.FirstSplit;
import io.rafttsdb.node.cluster.split.ScaleOutEndpoint;
import io.rafttsdb.node.cluster.split.SplitCoordinator;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.placement.Replacements;
import io.rafttsdb.node.retention.RetentionLoop;
import io.rafttsdb.node.settings.FileDifference;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.duty.UlidSource;
import io.rafttsdb.raft.schedule.LoopFailures;
import java.util.List;

/** Builds the parts that move replicas, split and recover shards, and apply the retention. */
final class PlacementAssembly {

  private final ShardTable table;
  private final RowReconciler shardMembers;
  private final PlannerLoop planner;
  private final RetentionLoop retention;
  private final SplitCoordinator splits;
  private final FirstSplit firstSplit;

  PlacementAssembly(
      NodeConfig config,
      ShardTable table,
      ClusterStore store,
      Bootstrap bootstrap,
      PeerTransport transport,
      PeerClient peers,
      PeerMonitor monitor,
      UlidSource ulids,
      Router.Builder router,
      List<MetricSource> metrics) {
    this.table = table;
    this.shardMembers = new RowReconciler(store, peers, monitor);

    PlacementMetrics placementMetrics = new PlacementMetrics(table);
    metrics.add(placementMetrics);
    this.planner = new PlannerLoop(store, peers, monitor, placementMetrics::observe);
    new PlacementEndpoint(table, peers).register(router);

    this.retention = new RetentionLoop(table, transport, ulids::trustedNowMs);

    ConfiguredScale scale =
        new ConfiguredScale(config.shards(), config.replicas(), bootstrap::foundedCounts);
    this.firstSplit = new FirstSplit(table, scale);
    this.splits = new SplitCoordinator(table, store, peers, scale);
    metrics.add(splits);
    new ScaleOutEndpoint(table, store, peers).register(router);

    new RecoverShardEndpoint(store, peers).register(router);
  }

  RetentionLoop retention() {
    return retention;
  }

  /** Where the configured numbers of shards and replicas differ from the cluster's. */
  List<FileDifference> differences() {
    return splits.difference().stream().toList();
  }

  /**
   * Why a load balancer or a rolling restart must still wait for this node; empty if it is ready.
   */
  String notReadyReason() {
    String reason = firstSplit.notReadyReason();
    return reason.isEmpty() ? Replacements.notReadyReason(table) : reason;
  }

  void start(LoopFailures failures) {
    shardMembers.start(failures);
    planner.start(failures);
    retention.start(failures);
  }

  void stop() {
    shardMembers.close();
    planner.close();
    retention.close();
  }

  void startSplitting(LoopFailures failures) {
    splits.start(failures);
  }

  void stopSplitting() {
    splits.close();
  }
}
