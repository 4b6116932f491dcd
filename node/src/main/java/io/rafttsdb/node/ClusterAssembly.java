package io.rafttsdb.node;

import io.rafttsdb.node.admission.Ballast;
import io.rafttsdb.node.admission.ClockGauge;
import io.rafttsdb.node.admission.CpuGauge;
import io.rafttsdb.node.admission.DiskGauge;
import io.rafttsdb.node.admission.DiskGauge.FreeSpace;
import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.cluster.bootstrap.Bootstrap;
import io.rafttsdb.node.cluster.bootstrap.StartExchange;
import io.rafttsdb.node.cluster.healing.SelfHealing;
import io.rafttsdb.node.cluster.health.DiskMonitor;
import io.rafttsdb.node.cluster.health.PeerMonitor;
import io.rafttsdb.node.cluster.health.StatusEndpoint;
import io.rafttsdb.node.cluster.members.MembersEndpoints;
import io.rafttsdb.node.cluster.members.OtherClusterWatch;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.cluster.replica.ConsistencyEndpoints;
import io.rafttsdb.node.cluster.replica.ReplicaReports;
import io.rafttsdb.node.cluster.replica.SnapshotEndpoints;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.ingest.TransactionAppender;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.security.NodeSecurity;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.ShardLeaders;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.fault.FatalHandler;
import io.rafttsdb.raft.schedule.LoopFailures;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Builds the parts that watch the members of the cluster, change them, and report on replicas. */
final class ClusterAssembly {

  private final StartExchange starts;
  private final SelfHealing healing;
  private final PeerMonitor monitor;
  private final ClusterStore store;
  private final ShardLeaders leaders;
  private final MembersEndpoints members;
  private final OtherClusterWatch otherClusters;
  private final ReplicaReports replicaReports;

  /** Calls {@code end} if the disk is full and healing can't free any space. */
  ClusterAssembly(
      NodeConfig config,
      Path directory,
      ShardTable table,
      Bootstrap bootstrap,
      PeerTransport transport,
      PeerClient peers,
      @Nullable NodeSecurity security,
      FreeSpace freeSpace,
      DiskGauge disk,
      ClockGauge clockGauge,
      CpuGauge cpu,
      HeadGauge head,
      InstantSource clock,
      RandomGenerator random,
      FatalHandler fatal,
      Consumer<NodeEnd> end,
      Router.Builder router,
      List<MetricSource> metrics) {
    this.starts = new StartExchange(directory, bootstrap, table, random, peers, fatal);
    starts.register(router);

    this.healing = new SelfHealing(config, bootstrap, starts, table, disk, clock);
    healing.register(router);
    metrics.add(healing);

    DiskMonitor diskMonitor =
        new DiskMonitor(
            freeSpace,
            new DiskMonitor.Reserve(
                RaftLifecycle.limits(config).logRoomBytes(), config.freeBytesMargin()),
            new Ballast(directory, random, System::nanoTime),
            disk,
            () -> DiskMonitor.headBytesOf(table.current()),
            reason -> {
              if (!healing.mayFreeSpace()) {
                end.accept(new NodeEnd(NodeEnd.Kind.DISK_FULL, reason));
              }
            },
            System::nanoTime);
    int priority = config.leaderPriority();
    this.monitor = new PeerMonitor(table, peers, starts, diskMonitor, clockGauge, head, priority);
    metrics.add(monitor);
    new StatusEndpoint(
            bootstrap, starts, table, disk, clockGauge, cpu, head, monitor, security, priority)
        .register(router);

    this.store = new ClusterStore(table, transport, new TransactionAppender(head, clock));
    store.register(router);

    this.leaders = new ShardLeaders(table, transport);
    this.members =
        new MembersEndpoints(bootstrap, store, peers, monitor, leaders, clockGauge.agreedClock());
    members.register(router);

    this.otherClusters = new OtherClusterWatch(bootstrap, table, peers);

    this.replicaReports = new ReplicaReports(table, disk, head, cpu, config.zone());
    replicaReports.register(router, transport);
    metrics.add(replicaReports);

    new SnapshotEndpoints(request -> table.replica(request).map(ShardReplica::servedFiles))
        .register(router);
    new ConsistencyEndpoints(table, transport).register(router);
  }

  StartExchange starts() {
    return starts;
  }

  SelfHealing healing() {
    return healing;
  }

  PeerMonitor monitor() {
    return monitor;
  }

  ClusterStore store() {
    return store;
  }

  ShardLeaders leaders() {
    return leaders;
  }

  ReplicaReports replicaReports() {
    return replicaReports;
  }

  void start(LoopFailures failures) {
    monitor.start(failures);
    starts.start(failures);
    members.start(failures);
    otherClusters.start(failures);
  }

  void stop() {
    members.close();
    otherClusters.close();
    monitor.close();
    starts.close();
  }
}
