package io.rafttsdb.node;

import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.ha.HaActivity;
import io.rafttsdb.node.ha.HaEndpoint;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.query.ReadEndpoints;
import io.rafttsdb.node.query.SeriesSearch;
import io.rafttsdb.node.retention.RetentionLoop;
import io.rafttsdb.node.settings.DeletionForecast;
import io.rafttsdb.node.settings.FileDifference;
import io.rafttsdb.node.settings.RelabelingEndpoint;
import io.rafttsdb.node.settings.SettingsEdits;
import io.rafttsdb.node.settings.SettingsEndpoint;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.ShardLeaders;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.schedule.LoopFailures;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Builds the parts that change the cluster's settings, from requests and from this node's file. */
final class SettingsAssembly {

  private final SettingsEdits edits;

  SettingsAssembly(
      NodeConfig config,
      Path directory,
      ShardTable table,
      ClusterStore store,
      ShardLeaders leaders,
      PeerClient peers,
      BooleanSupplier isAlone,
      RetentionLoop retention,
      ReadEndpoints reads,
      HaActivity haActivity,
      HeadGauge head,
      InstantSource clock,
      InstantSource agreedClock,
      Router.Builder router,
      List<MetricSource> metrics) {
    DeletionForecast forecast =
        new DeletionForecast(retention::history, new SeriesSearch(reads), agreedClock);
    SettingsEndpoint settings =
        new SettingsEndpoint(table, leaders, store, config.settings(), forecast, head, agreedClock);
    settings.register(router);
    new RelabelingEndpoint(table, leaders, settings).register(router);

    this.edits =
        new SettingsEdits(
            config, DataDirectory.shard(directory, 0), store, settings, forecast, isAlone);

    HaEndpoint haPairs = new HaEndpoint(table, haActivity, peers, settings, clock);
    haPairs.register(router);
    metrics.add(haPairs);
  }

  /** Where the settings in this node's file differ from the cluster's. */
  List<FileDifference> differences() {
    return edits.differences();
  }

  void start(LoopFailures failures) {
    edits.start(failures);
  }

  void stop() {
    edits.close();
  }
}
