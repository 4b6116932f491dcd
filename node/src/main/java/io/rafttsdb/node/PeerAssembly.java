package io.rafttsdb.node;

import io.rafttsdb.node.admission.ClockGauge;
import io.rafttsdb.node.cluster.bootstrap.Bootstrap;
import io.rafttsdb.node.cluster.bootstrap.BootstrapEndpoints;
import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.security.NodeSecurity;
import io.rafttsdb.node.security.TokenClock;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.schedule.LoopFailures;
import java.io.IOException;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Builds this node's identity, its TLS, and its connections to the other nodes. */
final class PeerAssembly {

  private final NodeConfig config;
  private final ShardTable table;
  private final @Nullable NodeSecurity security;
  private final PeerTransport transport;
  private final PeerClient client;
  private final Bootstrap bootstrap;

  PeerAssembly(
      NodeConfig config,
      DataDirectory directory,
      ShardTable table,
      ClockGauge clockGauge,
      RandomGenerator random,
      Router.Builder router,
      List<MetricSource> metrics)
      throws IOException, StartRefused, ConfigError {
    this.config = config;
    this.table = table;

    // The transport needs the security's keys, so the security is built first. It calls ownHosts
    // and reconnect only after this constructor has returned.
    this.security =
        NodeSecurity.of(
            config,
            this::ownHosts,
            this::isAlone,
            this::reconnect,
            directory.path().resolve(DataDirectory.ISSUER_KEYS),
            new TokenClock(clockGauge.agreedClock(), clockGauge::isAgreed, System::nanoTime));
    if (security != null) {
      metrics.add(security);
    }
    this.transport = new PeerTransport(security == null ? null : security.ofClient());
    this.client = new PeerClient(transport);

    this.bootstrap = Bootstrap.of(config, directory, random, client);
    new BootstrapEndpoints(bootstrap).register(router);
  }

  /** Returns null if TLS is off. */
  @Nullable NodeSecurity security() {
    return security;
  }

  PeerTransport transport() {
    return transport;
  }

  PeerClient client() {
    return client;
  }

  Bootstrap bootstrap() {
    return bootstrap;
  }

  /** The hosts at which the other members reach this node. Empty until it has joined. */
  List<String> ownHosts() {
    return bootstrap.identity() instanceof Identity.Joined joined
        ? Stream.of(joined.self().address().http(), joined.self().address().raft())
            .map(Address::host)
            .distinct()
            .toList()
        : List.of();
  }

  /** Whether the cluster has one member. Until Raft runs, the configuration decides. */
  boolean isAlone() {
    ShardMap shards = table.current();
    return (shards.isEmpty() ? config.members().size() : shards.members().all().size()) == 1;
  }

  private void reconnect() {
    transport.reconnect();
  }

  void startReloadingSecurity(LoopFailures failures) {
    if (security != null) {
      security.start(failures);
    }
  }

  void stopReloadingSecurity() {
    if (security != null) {
      security.close();
    }
  }
}
