package io.rafttsdb.node;

import io.rafttsdb.node.activity.ActivityTracker;
import io.rafttsdb.node.admission.DiskGauge.FreeSpace;
import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.node.cluster.leaders.Resignation;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.http.HttpServer;
import io.rafttsdb.node.http.PeerFilter;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.http.TenantCheck;
import io.rafttsdb.node.ingest.KnownSettings;
import io.rafttsdb.node.monitor.AbsentNodes;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.monitor.SelfMonitor;
import io.rafttsdb.node.query.LeftoverSeries;
import io.rafttsdb.node.query.ReadEndpoints;
import io.rafttsdb.node.read.ShardLocator;
import io.rafttsdb.node.retention.RetentionLoop;
import io.rafttsdb.node.rules.RuleFileLoader;
import io.rafttsdb.node.rules.Rules;
import io.rafttsdb.node.security.NodeSecurity;
import io.rafttsdb.node.settings.FileDifference;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.RaftNode;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.duty.UlidSource;
import io.rafttsdb.raft.fault.FatalHandler;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running server. HTTP starts at once, and Raft starts on its own thread.
 *
 * <p>The parts are grouped in assemblies, such as {@link WriteAssembly}. An assembly's constructor
 * builds each of its parts, and registers the part's routes and metrics in the same place. This
 * class connects the assemblies, and decides the order in which they start and stop.
 */
public final class Node implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(Node.class);
  private static final Duration READY_CHECK_PERIOD = Duration.ofMillis(100);
  private static final Duration HTTP_CLOSE_LIMIT = Duration.ofSeconds(5);

  private final NodeConfig config;
  private final InstantSource clock;
  private final DataDirectory directory;
  private final ActivityTracker tracker;
  private final ShardTable table = new ShardTable();
  private final LoopFailures loopFailures = new LoopFailures();

  private final ResourceAssembly resources;
  private final PeerAssembly peers;
  private final UsageAssembly usage;
  private final ClusterAssembly cluster;
  private final PlacementAssembly placement;
  private final WriteAssembly writes;
  private final ReadAssembly reads;
  private final SettingsAssembly settings;
  private final Rules rules;
  private final BackupAssembly backups;
  private final DiagnosisAssembly diagnosis;

  private final RaftLifecycle raft;
  private final Router router;
  private final HttpServer server;
  private final CompletableFuture<NodeEnd> end = new CompletableFuture<>();
  private final Rounds readyWatch = new Rounds("ready-watch", this::logOnceReady);
  private boolean closed;

  /**
   * Written only under the lock of {@link #raft}, and never after {@link RaftLifecycle#interrupt}.
   * {@link #stop} reads it after that call, and so sees its final value.
   */
  private @Nullable SelfMonitor selfMonitor;

  private Node(
      NodeConfig config,
      InstantSource clock,
      RandomGenerator random,
      FatalHandler fatal,
      DataDirectory directory,
      ActivityTracker tracker,
      FreeSpace freeSpace,
      Supplier<String> recentLog)
      throws IOException, StartRefused, ConfigError {
    this.config = config;
    this.clock = clock;
    this.directory = directory;
    this.tracker = tracker;
    Path path = directory.path();
    Router.Builder routes = Router.builder();
    List<MetricSource> metrics = new ArrayList<>();

    this.resources = new ResourceAssembly(config, path, table, clock, metrics);
    InstantSource agreedClock = resources.clock().agreedClock();
    UlidSource ulids = new UlidSource(clock, random, resources.clock()::isTrusted);
    this.peers =
        new PeerAssembly(config, directory, table, resources.clock(), random, routes, metrics);
    this.usage = new UsageAssembly(table, clock, agreedClock, metrics);
    this.cluster =
        new ClusterAssembly(
            config,
            path,
            table,
            peers.bootstrap(),
            peers.transport(),
            peers.client(),
            peers.security(),
            freeSpace,
            resources.disk(),
            resources.clock(),
            resources.cpu(),
            resources.head(),
            clock,
            random,
            fatal,
            this::end,
            routes,
            metrics);
    this.placement =
        new PlacementAssembly(
            config,
            table,
            cluster.store(),
            peers.bootstrap(),
            peers.transport(),
            peers.client(),
            cluster.monitor(),
            ulids,
            routes,
            metrics);
    this.writes =
        new WriteAssembly(
            table,
            peers.transport(),
            resources.head(),
            resources::writeRefusal,
            clock,
            agreedClock,
            usage.instruments(),
            routes,
            metrics);
    this.reads =
        new ReadAssembly(
            config,
            table,
            peers.transport(),
            () -> resources.heap().readBytesMax(writes.labelCacheBytes()),
            usage.queryCosts(),
            usage.metricReads(),
            clock,
            random,
            routes,
            metrics);
    writes.registerInflux(reads.endpoints(), placement::notReadyReason, routes);
    this.settings =
        new SettingsAssembly(
            config,
            path,
            table,
            cluster.store(),
            cluster.leaders(),
            peers.client(),
            peers::isAlone,
            placement.retention(),
            reads.endpoints(),
            writes.haActivity(),
            resources.head(),
            clock,
            agreedClock,
            routes,
            metrics);
    this.rules = buildRules(routes, metrics);
    this.backups =
        new BackupAssembly(
            config,
            path,
            table,
            peers.bootstrap(),
            peers.transport(),
            peers.client(),
            cluster.monitor()::answering,
            placement.retention(),
            resources.disk(),
            resources.heap().background(),
            clock,
            random,
            routes,
            metrics);
    this.diagnosis =
        new DiagnosisAssembly(
            config,
            path,
            table,
            peers.transport(),
            reads.endpoints(),
            usage.senders(),
            usage.tenants(),
            usage.queryCosts(),
            usage.metricReads(),
            resources.disk(),
            loopFailures,
            placement::notReadyReason,
            this::fileDifferences,
            recentLog,
            clock,
            agreedClock,
            routes,
            metrics);

    this.raft = buildRaft(ulids, fatal);
    this.router = routes.build();
    this.server = listen(); // last, because requests arrive from here on
  }

  private Rules buildRules(Router.Builder routes, List<MetricSource> metrics) {
    Rules built =
        new Rules(
            table,
            cluster.store(),
            reads.endpoints().ofRules(),
            new PromQl(QueryLimits.DEFAULT, config.features()),
            resources.clock(),
            cluster.monitor()::ready,
            new RuleFileLoader.Source(config.ruleFiles(), directory.path()),
            ownUrl(),
            config.alertmanagers(),
            tracker);
    built.register(routes);
    metrics.add(built);
    return built;
  }

  private RaftLifecycle buildRaft(UlidSource ulids, FatalHandler fatal) {
    NodeSecurity security = peers.security();
    return new RaftLifecycle(
        config,
        cluster.healing(),
        peers.bootstrap(),
        cluster.starts(),
        table,
        peers.transport(),
        ulids,
        resources.heap().background(),
        cluster.replicaReports(),
        () -> resources.cpu().measured().delaysMessages(),
        security == null ? null : security.ofRaft(),
        fatal,
        this::startSelfMonitoring,
        this::end);
  }

  private HttpServer listen() throws IOException {
    NodeSecurity security = peers.security();
    return new HttpServer(
        config.httpBind().resolve(),
        router,
        HttpPolicy.limits(config),
        usage.senders(),
        security == null ? null : security.ofServer(),
        new HttpServer.NodeHooks(
            new PeerFilter(() -> peers.bootstrap().identity().peerName(), cluster.starts()::missed),
            resources.connections(),
            table::isElsewhereBetter,
            tracker,
            HttpPolicy.otherSites(config, peers::ownHosts),
            new TenantCheck(KnownSettings.tenantLabel(table)),
            table::whyClosed),
        peers.transport().loops());
  }

  /** Starts a node and returns without waiting for it to join. See {@link FatalHandler}. */
  public static Node start(
      NodeConfig config, InstantSource clock, RandomGenerator random, FatalHandler fatal)
      throws IOException, StartRefused, ConfigError {
    return start(config, clock, random, fatal, FreeSpace.of(config.storagePath()));
  }

  /** Starts a node that reads its free disk space from {@code freeSpace}. */
  public static Node start(
      NodeConfig config,
      InstantSource clock,
      RandomGenerator random,
      FatalHandler fatal,
      FreeSpace freeSpace)
      throws IOException, StartRefused, ConfigError {
    return start(
        config, clock, random, fatal, freeSpace, () -> "this process does not keep its log lines");
  }

  /** Starts a node whose bug reports include the log lines that {@code recentLog} returns. */
  public static Node start(
      NodeConfig config,
      InstantSource clock,
      RandomGenerator random,
      FatalHandler fatal,
      FreeSpace freeSpace,
      Supplier<String> recentLog)
      throws IOException, StartRefused, ConfigError {
    RaftNode.checkRatis();
    DataDirectory directory = DataDirectory.open(config.storagePath(), config.name());
    ActivityTracker tracker = ActivityTracker.open(directory.path(), clock);
    try {
      RaftNode.prepareNativeLibraries(directory.path().resolve(DataDirectory.NATIVE_LIBRARIES));
      Node node = new Node(config, clock, random, fatal, directory, tracker, freeSpace, recentLog);
      log.info(
          "{} listens on {}, data in {}",
          config.name(),
          config.httpBind(),
          directory.path().toAbsolutePath());
      node.startLoops(fatal);
      return node;
    } catch (IOException | StartRefused | ConfigError | RuntimeException e) {
      tracker.close();
      directory.close();
      throw e;
    }
  }

  /** An Error in a loop that is started with {@code vital} ends the node. The others retry. */
  private void startLoops(FatalHandler fatal) {
    LoopFailures vital = loopFailures.vital(fatal);
    peers.startReloadingSecurity(vital);
    tracker.start(loopFailures);
    diagnosis.start(loopFailures);
    resources.start(loopFailures);
    cluster.start(vital); // measures the free disk space, which must precede opening the logs
    placement.start(vital);
    raft.start();
    backups.start(loopFailures);
    settings.start(loopFailures);
    rules.start(loopFailures);
    placement.startSplitting(vital);
    readyWatch.start(loopFailures);
  }

  /** Polls, because readiness is computed on demand from the state of all shards. */
  private Duration logOnceReady() {
    if (placement.notReadyReason().isEmpty()) {
      String version = Node.class.getPackage().getImplementationVersion();
      log.info(
          "{} is ready: raft-tsdb {} at {}, TLS is {}",
          config.name(),
          version == null ? "(not from a jar)" : version,
          ownUrl(),
          config.security() == null ? "off" : "on");
      readyWatch.close();
    }
    return READY_CHECK_PERIOD;
  }

  private String ownUrl() {
    return (config.security() == null ? "http://" : "https://") + config.self().http();
  }

  private List<FileDifference> fileDifferences() {
    return Stream.of(settings.differences(), placement.differences(), rules.differences())
        .flatMap(List::stream)
        .toList();
  }

  /**
   * Starts self-monitoring the first time the node serves. The instance label is the address by
   * which the cluster knows the node, since its configuration may have only a bind address.
   */
  private void startSelfMonitoring(Member self) {
    Duration interval = config.selfMonitoringInterval();
    if (interval != null && selfMonitor == null) {
      selfMonitor =
          new SelfMonitor(
              diagnosis.nodeMetrics(),
              self.httpAddress(),
              new AbsentNodes(this::memberAddresses, cluster.monitor()::ledVoters),
              clock,
              () -> table.isReady(),
              request -> writes.remoteWrite().writeOwn(request.body()),
              new LeftoverSeries(reads.endpoints(), table::settings),
              usage.instruments());
      selfMonitor.start(interval, loopFailures);
    }
  }

  private Set<String> memberAddresses() {
    ShardMap shards = table.current();
    return shards.isEmpty()
        ? Set.of()
        : shards.members().all().stream().map(Member::httpAddress).collect(Collectors.toSet());
  }

  /** Makes {@link #awaitEnd} return; the first reason wins. */
  public void end(NodeEnd reason) {
    end.complete(reason);
  }

  public NodeEnd awaitEnd() throws InterruptedException {
    try {
      return end.get();
    } catch (ExecutionException e) {
      throw new IllegalStateException("waiting for the node to stop failed unexpectedly", e);
    }
  }

  /** What {@link #awaitEnd} would return now, for tests that must not wait. */
  Optional<NodeEnd> ended() {
    return end.isDone() ? Optional.of(end.join()) : Optional.empty();
  }

  /** The first shard's replica, for tests that need more than the API allows. */
  Optional<ShardReplica> replica() {
    return table.home();
  }

  /** The shards as this node knows them, for tests. */
  ShardTable table() {
    return table;
  }

  ReadEndpoints queries() {
    return reads.endpoints();
  }

  ShardLocator locator() {
    return reads.locator();
  }

  RetentionLoop retention() {
    return placement.retention();
  }

  Router router() {
    return router;
  }

  public InetSocketAddress httpAddress() {
    return server.address();
  }

  /** Hands the leadership of its shards to other nodes, and then closes like {@link #close}. */
  public void handOverAndClose() {
    closeAfter(new Resignation(table, peers.client())::run);
  }

  /**
   * Stops accepting requests, takes a snapshot and closes the log. The shards that this node leads
   * then need an election, as after a crash. Idempotent.
   */
  @Override
  public void close() {
    closeAfter(() -> {});
  }

  private void closeAfter(Runnable handOver) {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
    }
    // An interrupt of the caller would close the storage under Ratis's apply thread.
    CompletableFuture.runAsync(() -> stop(handOver), Thread.ofPlatform().name("node-stop")::start)
        .join();
  }

  /**
   * Each step runs while everything that it needs still works. The loops need the leaders and the
   * transport, a request needs Raft, and Raft needs the lock on the data directory.
   */
  private void stop(Runnable handOver) {
    // 1. Announce the stop, so that nodes that stop together do not hand over to each other.
    table.stopping();
    readyWatch.close();
    raft.interrupt(); // ends a join in progress; replicas that run keep running

    // 2. Stop the background loops. After this, none of them moves a leader back to this node.
    backups.stop();
    settings.stop();
    rules.close();
    placement.stopSplitting();
    cluster.stop();
    resources.stop();
    diagnosis.stop();
    peers.stopReloadingSecurity();
    placement.stop();
    SelfMonitor self = selfMonitor;
    if (self != null) {
      self.close();
    }

    // 3. Hand over the leadership while HTTP still runs, so that writes reach the new leaders.
    handOver.run();

    // 4. Finish the requests in flight, which use the transport, the tracker and Raft.
    server.close(HTTP_CLOSE_LIMIT);
    peers.transport().close();
    tracker.close();
    diagnosis.saveReads();

    // 5. Close Raft, and only then let another process open the directory.
    try {
      raft.close();
      directory.close();
    } catch (IOException e) {
      log.error("shutdown failed; the node recovers on its next start", e);
    }
  }
}
