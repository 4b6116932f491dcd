package io.rafttsdb.node;

import io.rafttsdb.node.monitor.Instruments;
import io.rafttsdb.node.monitor.Instruments.HttpMetrics;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.usage.MetricReads;
import io.rafttsdb.node.usage.QueryCosts;
import io.rafttsdb.node.usage.Senders;
import io.rafttsdb.node.usage.TenantUsage;
import io.rafttsdb.storage.api.TenantSettings;
import java.time.InstantSource;
import java.util.List;

/** Builds the counters of requests, by route, by sender, by tenant, by query and by metric. */
final class UsageAssembly {

  private final Instruments instruments = new Instruments();
  private final TenantUsage tenants;
  private final Senders senders;
  private final QueryCosts queryCosts;
  private final MetricReads metricReads;

  UsageAssembly(
      ShardTable table,
      InstantSource clock,
      InstantSource agreedClock,
      List<MetricSource> metrics) {
    metrics.add(instruments);

    this.tenants =
        new TenantUsage(
            new HttpMetrics(instruments), () -> TenantSettings.in(table.settings()), clock);
    metrics.add(tenants);

    this.senders = new Senders(tenants, instruments, clock);
    metrics.add(senders);

    this.queryCosts = new QueryCosts(clock, tenants::queried);
    metrics.add(queryCosts);

    this.metricReads =
        new MetricReads(
            agreedClock,
            () -> TenantSettings.in(table.settings()).label(),
            MetricReads.bytesMaxOf(Runtime.getRuntime().maxMemory()));
  }

  Instruments instruments() {
    return instruments;
  }

  TenantUsage tenants() {
    return tenants;
  }

  Senders senders() {
    return senders;
  }

  QueryCosts queryCosts() {
    return queryCosts;
  }

  MetricReads metricReads() {
    return metricReads;
  }
}
