package io.rafttsdb.node;

import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.query.ReadEndpoints;
import io.rafttsdb.node.query.ServerStatusEndpoints;
import io.rafttsdb.node.read.ShardLocator;
import io.rafttsdb.node.retention.AdminEndpoints;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.usage.MetricReads;
import io.rafttsdb.node.usage.QueryCosts;
import java.time.InstantSource;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/** Builds the endpoints that select series, for clients and for other nodes. */
final class ReadAssembly {

  private final ShardLocator locator;
  private final ReadEndpoints endpoints;

  /** {@code memoryBytesMax} gives the heap that all reads together may take at the moment. */
  ReadAssembly(
      NodeConfig config,
      ShardTable table,
      PeerTransport transport,
      LongSupplier memoryBytesMax,
      QueryCosts costs,
      MetricReads metricReads,
      InstantSource clock,
      RandomGenerator random,
      Router.Builder router,
      List<MetricSource> metrics) {
    this.locator = new ShardLocator(table, transport, config.queries().isRemoteShardsOnly());
    metrics.add(locator);

    this.endpoints =
        new ReadEndpoints(
            table,
            locator,
            costs,
            metricReads,
            clock,
            config.features(),
            config.queries(),
            config.slowQueryThreshold(),
            config.queryCacheBytesMax(),
            memoryBytesMax);
    endpoints.register(router);
    metrics.add(endpoints);
    endpoints.shardServer(locator.served(), random).register(router);

    new ServerStatusEndpoints(config, table::settings, () -> damagedBlocks(table), clock)
        .register(router);
    new AdminEndpoints(table, endpoints, transport, clock, config.adminApi()).register(router);
  }

  private static long damagedBlocks(ShardTable table) {
    return table.localReplicas().stream().mapToLong(each -> each.checks().damagedBlocks()).sum();
  }

  ReadEndpoints endpoints() {
    return endpoints;
  }

  ShardLocator locator() {
    return locator;
  }
}
