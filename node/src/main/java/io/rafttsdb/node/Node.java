package io.rafttsdb.node;

import io.rafttsdb.node.activity.ActivityTracker;
import io.rafttsdb.node.admission.Ballast;
import io.rafttsdb.node.admission.ClockGauge;
import io.rafttsdb.node.admission.CpuGauge;
import io.rafttsdb.node.admission.DiskGauge;
import io.rafttsdb.node.admission.DiskGauge.FreeSpace;
import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.admission.HeapPlan;
import io.rafttsdb.node.admission.HeapTrimmer;
import io.rafttsdb.node.backup.BackupEndpoints;
import io.rafttsdb.node.backup.BackupSchedule;
import io.rafttsdb.node.backup.Backups;
import io.rafttsdb.node.backup.CommandEndpoints;
import io.rafttsdb.node.backup.LostBlocks;
import io.rafttsdb.node.backup.ShardJobs;
import io.rafttsdb.node.cluster.bootstrap.Bootstrap;
import io.rafttsdb.node.cluster.bootstrap.BootstrapEndpoints;
import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.bootstrap.StartExchange;
import io.rafttsdb.node.cluster.healing.SelfHealing;
import io.rafttsdb.node.cluster.health.DiskMonitor;
import io.rafttsdb.node.cluster.health.HealthEndpoints;
import io.rafttsdb.node.cluster.health.PeerMonitor;
import io.rafttsdb.node.cluster.health.StatusEndpoint;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.node.cluster.leaders.Resignation;
import io.rafttsdb.node.cluster.members.MembersEndpoints;
import io.rafttsdb.node.cluster.members.OtherClusterWatch;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.cluster.moves.PlacementEndpoint;
import io.rafttsdb.node.cluster.moves.PlacementMetrics;
import io.rafttsdb.node.cluster.moves.PlannerLoop;
import io.rafttsdb.node.cluster.moves.ShardMembershipReconciler;
import io.rafttsdb.node.cluster.recovery.RecoverShardEndpoint;
import io.rafttsdb.node.cluster.replica.ConsistencyEndpoints;
import io.rafttsdb.node.cluster.replica.ReplicaReports;
import io.rafttsdb.node.cluster.replica.SnapshotEndpoints;
import io.rafttsdb.node.cluster.split.ConfiguredScale;
import io.rafttsdb.node.cluster.split.FirstSplit;
import io.rafttsdb.node.cluster.split.ScaleOutEndpoint;
import io.rafttsdb.node.cluster.split.SplitCoordinator;
import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.diagnosis.BugReportEndpoints;
import io.rafttsdb.node.diagnosis.DiagnosisEndpoints;
import io.rafttsdb.node.diagnosis.OtherNodes;
import io.rafttsdb.node.diagnosis.TenantReports;
import io.rafttsdb.node.diagnosis.VitalsRecorder;
import io.rafttsdb.node.ha.HaActivity;
import io.rafttsdb.node.ha.HaEndpoint;
import io.rafttsdb.node.http.ConnectionLimiter;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.HttpServer;
import io.rafttsdb.node.http.HttpServer.HttpLimits;
import io.rafttsdb.node.http.OtherSites;
import io.rafttsdb.node.http.PeerFilter;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.http.TenantCheck;
import io.rafttsdb.node.ingest.KnownSettings;
import io.rafttsdb.node.ingest.TransactionAppender;
import io.rafttsdb.node.ingest.WriteEndpoint;
import io.rafttsdb.node.ingest.exposition.ImportEndpoint;
import io.rafttsdb.node.ingest.influx.InfluxEndpoint;
import io.rafttsdb.node.ingest.otlp.OtlpEndpoint;
import io.rafttsdb.node.monitor.AbsentNodes;
import io.rafttsdb.node.monitor.HostMetrics;
import io.rafttsdb.node.monitor.HostMetrics.HostDevices;
import io.rafttsdb.node.monitor.Instruments;
import io.rafttsdb.node.monitor.Instruments.HttpMetrics;
import io.rafttsdb.node.monitor.JvmMetrics;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.NodeMetrics;
import io.rafttsdb.node.monitor.NodeMetrics.DiskSize;
import io.rafttsdb.node.monitor.NodeMetrics.ResourceMetrics;
import io.rafttsdb.node.monitor.ProcessMetrics;
import io.rafttsdb.node.monitor.SelfMonitor;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.placement.Replacements;
import io.rafttsdb.node.query.LeftoverSeries;
import io.rafttsdb.node.query.ReadEndpoints;
import io.rafttsdb.node.query.SeriesSearch;
import io.rafttsdb.node.query.ServerStatusEndpoints;
import io.rafttsdb.node.read.ShardLocator;
import io.rafttsdb.node.read.ShardReadServer;
import io.rafttsdb.node.retention.AdminEndpoints;
import io.rafttsdb.node.retention.RetentionLoop;
import io.rafttsdb.node.rules.RuleFileLoader;
import io.rafttsdb.node.rules.Rules;
import io.rafttsdb.node.security.NodeSecurity;
import io.rafttsdb.node.security.TokenClock;
import io.rafttsdb.node.settings.DeletionForecast;
import io.rafttsdb.node.settings.FileDifference;
import io.rafttsdb.node.settings.SettingsEdits;
import io.rafttsdb.node.settings.SettingsEndpoint;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.ShardLeaders;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardMetrics;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.usage.Senders;
import io.rafttsdb.node.usage.TenantUsage;
import io.rafttsdb.node.web.TenantChoice;
import io.rafttsdb.node.web.WebPage;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.RaftNode;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.duty.UlidSource;
import io.rafttsdb.raft.fault.FatalHandler;
import io.rafttsdb.raft.fault.OpenFiles;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import io.rafttsdb.storage.ServedFiles;
import io.rafttsdb.storage.api.BackgroundWork;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.api.TenantSettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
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

/** Wires up the parts of a node. HTTP starts at once; Raft starts on its own thread. */
public final class Node implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(Node.class);
  private static final Path PROC = Path.of("/proc");
  private static final Duration READY_CHECK_PERIOD = Duration.ofMillis(100);
  private static final Duration HTTP_CLOSE_LIMIT = Duration.ofSeconds(5);

  private final NodeConfig config;
  private final InstantSource clock;
  private final DataDirectory directory;
  private final ActivityTracker tracker;
  private final Bootstrap bootstrap;
  private final StartExchange starts;
  private final ShardTable table = new ShardTable();
  private final SelfHealing healing;
  private final DiskGauge disk = new DiskGauge();
  private final ClockGauge clockGauge;
  private final LoopFailures loopFailures = new LoopFailures();
  private final CpuGauge cpu = new CpuGauge();
  private final HeapTrimmer trimmer = new HeapTrimmer(() -> table.current().isSplitting());
  private final ConnectionLimiter connections =
      new ConnectionLimiter(HttpLimits.DEFAULT.connections(), OpenFiles::left);
  private final HeadGauge head;
  private final HeapShares shares;
  private final PeerMonitor monitor;
  private final Instruments instruments = new Instruments();
  private final ShardLocator locator;
  private final ReadEndpoints queries;
  private final ShardReadServer shardReads;
  private final ClusterStore store;
  private final Rules rules;
  private final NodeMetrics metrics;
  private final Senders senders;
  private final TenantUsage tenants;
  private final VitalsRecorder vitals;
  private final WriteEndpoint write;
  private final SettingsEndpoint settings;
  private final SettingsEdits edits;
  private final HaEndpoint replicas;
  private final @Nullable NodeSecurity security;
  private final PeerTransport transport;
  private final PeerClient peers;
  private final ShardJobs shardJobs;
  private final BackupEndpoints backups;
  private final BackupSchedule backupSchedule;
  private final MembersEndpoints members;
  private final OtherClusterWatch otherClusters;
  private final ShardMembershipReconciler shardMembers;
  private final PlacementMetrics placementMetrics;
  private final PlannerLoop planner;
  private final RetentionLoop retention;
  private final SplitCoordinator splits;
  private final FirstSplit firstSplit;
  private final Router router;
  private final HttpServer server;
  private final ReplicaReports replicaReports;
  private final RaftLifecycle raft;
  private final CompletableFuture<NodeEnd> end = new CompletableFuture<>();
  private final Rounds readyWatch = new Rounds("ready-watch", this::logOnceReady);
  private boolean closed;
  private volatile Supplier<String> recentLog = () -> "this process does not keep its log lines";

  /**
   * Set under the lock of {@link #raft}, which {@link #close} takes before it reads this, and never
   * afterwards.
   */
  private @Nullable SelfMonitor selfMonitor;

  private Node(
      NodeConfig config,
      InstantSource clock,
      RandomGenerator random,
      FatalHandler fatal,
      DataDirectory directory,
      ActivityTracker tracker,
      FreeSpace freeSpace)
      throws IOException, StartRefused, ConfigError {
    this.config = config;
    this.clock = clock;
    this.directory = directory;
    this.tracker = tracker;

    this.clockGauge = new ClockGauge(clock, System::nanoTime);
    this.security =
        NodeSecurity.of(
            config,
            this::ownHosts,
            this::isAlone,
            directory.path().resolve(DataDirectory.ISSUER_KEYS),
            new TokenClock(clockGauge.agreedClock(), clockGauge::isAgreed, System::nanoTime));
    this.transport = new PeerTransport(security == null ? null : security.ofClient());
    this.peers = new PeerClient(transport);
    this.bootstrap = Bootstrap.of(config, directory, random, peers);
    this.starts = new StartExchange(directory.path(), bootstrap, table, random, peers, fatal);
    this.healing = new SelfHealing(config, bootstrap, starts, table, disk, clock);

    this.head = new HeadGauge(table::localReplicas, config.headBytesMax(), System::nanoTime);
    this.shares = shares(config, table);
    this.monitor =
        new PeerMonitor(
            table,
            peers,
            starts,
            diskMonitor(freeSpace, random),
            clockGauge,
            head,
            config.leaderPriority());

    HaActivity activity = new HaActivity(System::nanoTime);
    this.write =
        new WriteEndpoint(
            table, clockGauge.agreedClock(), head, this::refusal, transport, activity, instruments);
    this.store = new ClusterStore(table, transport, new TransactionAppender(head, clock));
    ShardLeaders leaders = new ShardLeaders(table, transport);
    UlidSource names = new UlidSource(clock, random, clockGauge::isTrusted);
    this.retention = new RetentionLoop(table, transport, names::trustedNowMs);
    this.locator = new ShardLocator(table, transport, config.queries().isRemoteShardsOnly());
    this.queries =
        new ReadEndpoints(
            table,
            locator,
            clock,
            config.features(),
            config.queries(),
            config.slowQueryThreshold(),
            config.queryCacheBytesMax(),
            () -> shares.readBytesMax(write.writer().labelCache().bytes()));
    DeletionForecast forecast =
        new DeletionForecast(
            retention::history, new SeriesSearch(queries), clockGauge.agreedClock());
    this.settings =
        new SettingsEndpoint(
            table, leaders, store, config.settings(), forecast, head, clockGauge.agreedClock());
    this.edits =
        new SettingsEdits(
            config,
            DataDirectory.shard(directory.path(), 0),
            store,
            settings,
            forecast,
            this::isAlone);
    this.replicas = new HaEndpoint(table, activity, peers, settings, clock);
    this.shardReads = queries.shardServer(locator.served(), random);
    this.rules =
        new Rules(
            table,
            store,
            queries.ofRules(),
            new PromQl(QueryLimits.DEFAULT, config.features()),
            clockGauge,
            monitor::answering,
            new RuleFileLoader.Source(config.ruleFiles(), directory.path()),
            (security == null ? "http://" : "https://") + config.self().http(),
            config.alertmanagers(),
            tracker);

    this.shardJobs = new ShardJobs(table, transport, monitor::answering);
    Backups localBackups =
        new Backups(directory.path(), table, shardJobs, peers, disk, clock, shares.background());
    this.backups =
        new BackupEndpoints(
            table,
            localBackups,
            shardJobs,
            peers,
            retention::freeBytes,
            directory.path(),
            clock,
            disk,
            config.adminApi(),
            config.backups().isApiEnabled() || security != null);
    this.backupSchedule =
        new BackupSchedule(config.backups(), localBackups, bootstrap, table, disk, clock, random);
    this.members =
        new MembersEndpoints(bootstrap, store, peers, monitor, leaders, clockGauge.agreedClock());
    this.otherClusters = new OtherClusterWatch(bootstrap, table, peers);
    this.shardMembers = new ShardMembershipReconciler(store, peers, monitor);
    this.placementMetrics = new PlacementMetrics(table);
    this.planner = new PlannerLoop(store, peers, monitor, placementMetrics::observe);
    ConfiguredScale scale =
        new ConfiguredScale(config.shards(), config.replicas(), bootstrap::foundedCounts);
    this.splits = new SplitCoordinator(table, store, peers, scale);
    this.firstSplit = new FirstSplit(table, scale);

    this.replicaReports = new ReplicaReports(table, disk, head, cpu, config.zone());
    this.tenants =
        new TenantUsage(
            new HttpMetrics(instruments), () -> TenantSettings.in(table.settings()), clock);
    queries.usage().reportTo(tenants::queried);
    this.senders = new Senders(tenants, instruments, clock);
    this.vitals =
        new VitalsRecorder(
            config.name(),
            config.insecureAddresses(),
            table,
            senders,
            queries.usage(),
            disk,
            this::fileDifferences,
            clock);
    this.metrics = metrics();

    this.raft =
        new RaftLifecycle(
            config,
            healing,
            bootstrap,
            starts,
            table,
            transport,
            new RaftLifecycle.Resources(
                names,
                shares.background(),
                replicaReports,
                fatal,
                () -> cpu.measured().delaysMessages(),
                security == null ? null : security.ofRaft()),
            this::monitorItself,
            this::end);
    this.router = routes();
    this.server = listen(); // last, because requests arrive from here on
  }

  private static HeapShares shares(NodeConfig config, ShardTable table) {
    HeapPlan plan = HeapPlan.ofThisProcess(config.headBytesMax());
    long rate = config.blockPolicy().bytesPerSecond();
    return new HeapShares(
        plan, table, new BackgroundWork(plan.backgroundJobs(), rate, System::nanoTime));
  }

  private DiskMonitor diskMonitor(FreeSpace freeSpace, RandomGenerator random) {
    return new DiskMonitor(
        freeSpace,
        new DiskMonitor.Reserve(
            RaftLifecycle.limits(config).logRoomBytes(), config.freeBytesMargin()),
        new Ballast(directory.path(), random, System::nanoTime),
        disk,
        reason -> {
          if (!healing.mayFreeSpace()) {
            end(new NodeEnd(NodeEnd.Kind.DISK_FULL, reason));
          }
        },
        System::nanoTime);
  }

  private void collectLoopFailures(MetricSink sink) {
    loopFailures.forEach((loop, count) ->
        sink.counter(
            "raft_tsdb_loop_failures_total",
            "Rounds of a background loop that ended with an internal error.",
            count,
            "loop",
            loop));
  }

  private NodeMetrics metrics() {
    return new NodeMetrics(
        List.of(
            security == null ? sink -> {} : security,
            new ShardMetrics(
                table,
                () -> Replacements.notReadyReason(table).isEmpty(),
                config.headBytesMax(),
                senders::refusedBeforeLog),
            senders,
            tenants,
            queries.usage(),
            replicaReports,
            new ResourceMetrics(disk, clockGauge, cpu, connections, head),
            monitor,
            shares,
            this::collectLoopFailures,
            write.messageMemory(),
            instruments,
            replicas,
            queries,
            locator,
            rules,
            backupSchedule,
            shardJobs.endpoint(),
            splits,
            placementMetrics,
            healing,
            new JvmMetrics(),
            new ProcessMetrics(PROC),
            new DiskSize(directory.path()),
            config.hostMetrics() ? new HostMetrics(PROC) : sink -> {},
            config.hostMetrics() ? new HostDevices(PROC, directory.path()) : sink -> {}));
  }

  private HttpServer listen() throws IOException {
    PeerFilter filter = new PeerFilter(() -> bootstrap.identity().peerName(), starts::missed);
    return new HttpServer(
        config.httpBind().resolve(),
        router,
        httpLimits(config),
        senders,
        security == null ? null : security.ofServer(),
        new HttpServer.NodeHooks(
            filter,
            connections,
            table::isElsewhereBetter,
            tracker,
            otherSites(),
            new TenantCheck(KnownSettings.tenantLabel(table)),
            table::whyClosed),
        transport.loops());
  }

  /** With TLS, the certificate names the hosts. Beyond loopback, the node can't know them all. */
  private OtherSites otherSites() {
    if (security != null || !config.httpBind().resolvesToLoopback()) {
      return new OtherSites(config.allowedOrigins(), null);
    }
    List<String> configured = List.of(config.httpBind().host(), config.self().http().host());
    return new OtherSites(
        config.allowedOrigins(),
        () -> Stream.concat(configured.stream(), ownHosts().stream()).toList());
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
    RaftNode.checkRatis();
    DataDirectory directory = DataDirectory.open(config.storagePath(), config.name());
    ActivityTracker tracker = ActivityTracker.open(directory.path(), clock);
    try {
      RaftNode.prepareNativeLibraries(directory.path().resolve(DataDirectory.NATIVE_LIBRARIES));
      Node node = new Node(config, clock, random, fatal, directory, tracker, freeSpace);
      log.info(
          "{} listens on {}, data in {}",
          config.name(),
          config.httpBind(),
          directory.path().toAbsolutePath());
      LoopFailures vital = node.loopFailures.vital(fatal);
      if (node.security != null) {
        node.security.start(vital, node.transport::reconnect);
      }
      tracker.start(node.loopFailures);
      node.vitals.start(node.loopFailures);
      node.cpu.start(node.loopFailures);
      node.trimmer.start(node.loopFailures);
      node.monitor.start(vital);
      node.starts.start(vital);
      node.members.start(vital);
      node.otherClusters.start(vital);
      node.shardMembers.start(vital);
      node.planner.start(vital);
      node.retention.start(vital);
      node.raft.start();
      node.backupSchedule.start(node.loopFailures);
      node.edits.start(node.loopFailures);
      node.rules.start(node.loopFailures);
      node.splits.start(vital);
      node.readyWatch.start(node.loopFailures);
      return node;
    } catch (IOException | StartRefused | ConfigError | RuntimeException e) {
      tracker.close();
      directory.close();
      throw e;
    }
  }

  /** For those who send clients here, or restart one node after the other. */
  private String notReadyReason() {
    String reason = firstSplit.notReadyReason();
    return reason.isEmpty() ? Replacements.notReadyReason(table) : reason;
  }

  /** Polls, because readiness is computed on demand from the state of all shards. */
  private Duration logOnceReady() {
    if (notReadyReason().isEmpty()) {
      String version = Node.class.getPackage().getImplementationVersion();
      log.info(
          "{} is ready: raft-tsdb {} at {}://{}, TLS is {}",
          config.name(),
          version == null ? "(not from a jar)" : version,
          security == null ? "http" : "https",
          config.self().http(),
          security == null ? "off" : "on");
      readyWatch.close();
    }
    return READY_CHECK_PERIOD;
  }

  private static HttpLimits httpLimits(NodeConfig config) {
    HttpLimits defaults = HttpLimits.DEFAULT;
    HeapPlan heap = HeapPlan.ofThisProcess(config.headBytesMax());
    int bodyBytes = heap.bodyBytesEach(defaults.bodyBytes());
    return new HttpLimits(
        defaults.connections(),
        defaults.requestsInFlight(),
        heap.bodyBytes(defaults.bodyBytesInFlight(), bodyBytes),
        bodyBytes,
        defaults.lineBytes(),
        defaults.headerBytes(),
        defaults.idle());
  }

  private Router routes() {
    Router.Builder router = Router.builder();
    WebPage.register(router, security != null);
    TenantChoice.register(router, KnownSettings.tenantLabel(table));
    metrics.register(router);

    write.register(router);
    new OtlpEndpoint(write.writer(), clock).register(router);
    new ImportEndpoint(write.writer(), clock).register(router);
    new InfluxEndpoint(write.writer(), queries, clock, this::notReadyReason).register(router);

    queries.register(router);
    shardReads.register(router);
    new ServerStatusEndpoints(config, table::settings, this::damagedBlocks, clock).register(router);
    new AdminEndpoints(table, queries, transport, clock, config.adminApi()).register(router);
    backups.register(router);
    shardJobs.endpoint().register(router);

    rules.register(router);

    new HealthEndpoints(table, this::notReadyReason).register(router);
    new StatusEndpoint(
            bootstrap,
            starts,
            table,
            disk,
            clockGauge,
            cpu,
            head,
            monitor,
            security,
            config.leaderPriority())
        .register(router);
    OtherNodes others = new OtherNodes(config.name(), table, transport);
    new DiagnosisEndpoints(
            others,
            senders,
            queries.usage(),
            new TenantReports(others, tenants, queries),
            vitals,
            metrics)
        .register(router);
    new BugReportEndpoints(others, () -> recentLog.get(), config.adminApi() || security != null)
        .register(router);
    settings.register(router);
    store.register(router);
    replicas.register(router);
    members.register(router);
    new PlacementEndpoint(table, peers).register(router);
    new ScaleOutEndpoint(table, store, peers).register(router);
    new RecoverShardEndpoint(store, peers).register(router);

    new BootstrapEndpoints(bootstrap).register(router);
    starts.register(router);
    healing.register(router);
    replicaReports.register(router, transport);
    new SnapshotEndpoints(this::servedFiles).register(router);
    new ConsistencyEndpoints(table, transport).register(router);
    new CommandEndpoints(table, config.adminApi()).register(router);
    new LostBlocks(table, shardJobs, peers, config.adminApi()).register(router);
    return router.build();
  }

  private List<String> ownHosts() {
    return bootstrap.identity() instanceof Identity.Joined joined
        ? Stream.of(joined.self().address().http(), joined.self().address().raft())
            .map(Address::host)
            .distinct()
            .toList()
        : List.of();
  }

  private boolean isAlone() {
    ShardMap shards = table.current();
    return (shards.isEmpty() ? config.members().size() : shards.members().all().size()) == 1;
  }

  private List<FileDifference> fileDifferences() {
    return Stream.of(
            edits.differences(), splits.difference().stream().toList(), rules.differences())
        .flatMap(List::stream)
        .toList();
  }

  private long damagedBlocks() {
    return table.localReplicas().stream().mapToLong(each -> each.checks().damagedBlocks()).sum();
  }

  private Optional<Refusal> refusal() {
    return disk.refusal().or(clockGauge::refusal);
  }

  private Optional<ServedFiles> servedFiles(HttpRequest request) {
    return table.replica(request).map(ShardReplica::servedFiles);
  }

  /**
   * Starts self-monitoring the first time the node serves. The instance label is the address the
   * cluster knows the node by, as its configuration may only have a bind address.
   */
  private void monitorItself(Member self) {
    Duration interval = config.selfMonitoringInterval();
    if (interval != null && selfMonitor == null) {
      selfMonitor =
          new SelfMonitor(
              metrics,
              self.httpAddress(),
              new AbsentNodes(this::memberAddresses, monitor::ledVoters),
              clock,
              () -> table.isReady(),
              request -> write.writeOwn(request.body()),
              new LeftoverSeries(queries, table::settings),
              instruments);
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

  /** For tests, like {@link #replica}. */
  ShardMap shards() {
    return table.current();
  }

  ReadEndpoints queries() {
    return queries;
  }

  ShardLocator locator() {
    return locator;
  }

  Router router() {
    return router;
  }

  /** For bug reports. Only the program knows where the log goes. */
  public void serveLog(Supplier<String> lines) {
    recentLog = lines;
  }

  public InetSocketAddress httpAddress() {
    return server.address();
  }

  /** A planned stop: like {@link #close}, after other nodes have taken over its shards. */
  public void handOverAndClose() {
    closeAfter(new Resignation(table, peers)::run);
  }

  /**
   * Stops accepting requests, takes a snapshot and closes the log. The shards that this node leads
   * need an election, as after its death. Idempotent.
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

  private void stop(Runnable handOver) {
    table.stopping(); // so that nodes that stop together do not hand over to each other
    readyWatch.close();
    raft.interrupt();
    backupSchedule.close();
    shardJobs.endpoint().close();
    edits.close();
    rules.close();
    splits.close();
    members.close();
    otherClusters.close();
    monitor.close();
    starts.close();
    cpu.close();
    trimmer.close();
    vitals.close();
    if (security != null) {
      security.close();
    }
    shardMembers.close();
    planner.close();
    retention.close();
    SelfMonitor self = selfMonitor;
    if (self != null) {
      self.close();
    }
    handOver.run(); // after the jobs that move leaders, and while writes can still be redirected
    server.close(HTTP_CLOSE_LIMIT);
    transport.close();
    tracker.close();
    try {
      raft.close();
      directory.close();
    } catch (IOException e) {
      log.error("shutdown failed; the node recovers on its next start", e);
    }
  }
}
