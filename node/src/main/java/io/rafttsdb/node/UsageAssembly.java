package io.rafttsdb.node;

import io.rafttsdb.node.monitor.Instruments;
import io.rafttsdb.node.monitor.Instruments.HttpMetrics;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.usage.QueryCosts;
import io.rafttsdb.node.usage.Senders;
import io.rafttsdb.node.usage.TenantUsage;
import io.rafttsdb.storage.api.TenantSettings;
import java.time.InstantSource;
import java.util.List;

/** Builds the counters of requests, by route, by sender, by tenant and by query. */
final class UsageAssembly {

  private final Instruments instruments = new Instruments();
  private final TenantUsage tenants;
  private final Senders senders;
  private final QueryCosts queryCosts;

  UsageAssembly(ShardTable table, InstantSource clock, List<MetricSource> metrics) {
    metrics.add(instruments);

    this.tenants =
        new TenantUsage(
            new HttpMetrics(instruments), () -> TenantSettings.in(table.settings()), clock);
    metrics.add(tenants);

    this.senders = new Senders(tenants, instruments, clock);
    metrics.add(senders);

    this.queryCosts = new QueryCosts(clock, tenants::queried);
    metrics.add(queryCosts);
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
}
