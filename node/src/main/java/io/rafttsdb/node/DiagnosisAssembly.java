package io.rafttsdb.node;

import io.rafttsdb.node.admission.DiskGauge;
import io.rafttsdb.node.cluster.health.HealthEndpoints;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.diagnosis.BugReportEndpoints;
import io.rafttsdb.node.diagnosis.DiagnosisEndpoints;
import io.rafttsdb.node.diagnosis.MetricsEndpoint;
import io.rafttsdb.node.diagnosis.OtherNodes;
import io.rafttsdb.node.diagnosis.ReadsKeeper;
import io.rafttsdb.node.diagnosis.TenantReports;
import io.rafttsdb.node.diagnosis.VitalsRecorder;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.ingest.KnownSettings;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.monitor.NodeMetrics;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.placement.Replacements;
import io.rafttsdb.node.query.MetricLookups;
import io.rafttsdb.node.query.ReadEndpoints;
import io.rafttsdb.node.settings.FileDifference;
import io.rafttsdb.node.shard.ShardMetrics;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.usage.MetricReads;
import io.rafttsdb.node.usage.QueryCosts;
import io.rafttsdb.node.usage.Senders;
import io.rafttsdb.node.usage.TenantUsage;
import io.rafttsdb.node.web.TenantChoice;
import io.rafttsdb.node.web.WebPage;
import io.rafttsdb.raft.schedule.LoopFailures;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;

/** Builds the endpoints that show how the node and the cluster are doing, and the web page. */
final class DiagnosisAssembly {

  private final VitalsRecorder vitals;
  private final NodeMetrics nodeMetrics;
  private final ReadsKeeper readsKeeper;

  /**
   * It must be the last assembly to be built: a source added to {@code metrics} later is ignored.
   */
  DiagnosisAssembly(
      NodeConfig config,
      Path directory,
      ShardTable table,
      PeerTransport transport,
      ReadEndpoints reads,
      Senders senders,
      TenantUsage tenants,
      QueryCosts queryCosts,
      MetricReads metricReads,
      DiskGauge disk,
      LoopFailures loopFailures,
      Supplier<String> notReadyReason,
      Supplier<List<FileDifference>> fileDifferences,
      Supplier<String> recentLog,
      InstantSource clock,
      InstantSource agreedClock,
      Router.Builder router,
      List<MetricSource> metrics) {
    boolean hasTls = config.security() != null;
    WebPage.register(router, hasTls);
    TenantChoice.register(router, KnownSettings.tenantLabel(table));
    new HealthEndpoints(table, notReadyReason).register(router);

    metrics.add(
        new ShardMetrics(
            table,
            () -> Replacements.notReadyReason(table).isEmpty(),
            config.headBytesMax(),
            senders::refusedBeforeLog));
    metrics.add(sink -> collect(loopFailures, sink));
    this.nodeMetrics = new NodeMetrics(metrics);
    nodeMetrics.register(router);

    this.vitals =
        new VitalsRecorder(
            config.name(),
            config.insecureAddresses(),
            table,
            senders,
            queryCosts,
            disk,
            fileDifferences,
            clock);
    OtherNodes others = new OtherNodes(config.name(), table, transport);
    TenantReports tenantReports = new TenantReports(others, tenants, reads);
    new DiagnosisEndpoints(others, senders, queryCosts, tenantReports, vitals, nodeMetrics)
        .register(router);
    new BugReportEndpoints(others, recentLog, config.adminApi() || hasTls).register(router);

    MetricLookups lookups = reads.metricLookups();
    this.readsKeeper = new ReadsKeeper(directory, metricReads, lookups, table, agreedClock);
    new MetricsEndpoint(others, readsKeeper, lookups, agreedClock).register(router);
  }

  private static void collect(LoopFailures loopFailures, MetricSink sink) {
    loopFailures.forEach((loop, count) ->
        sink.counter(
            "raft_tsdb_loop_failures_total",
            "Rounds of a background loop that ended with an internal error.",
            count,
            "loop",
            loop));
  }

  NodeMetrics nodeMetrics() {
    return nodeMetrics;
  }

  void start(LoopFailures failures) {
    vitals.start(failures);
    readsKeeper.start(failures);
  }

  void stop() {
    vitals.close();
    readsKeeper.stop();
  }

  /** To be called after the last request has ended. */
  void saveReads() {
    readsKeeper.save();
  }
}
