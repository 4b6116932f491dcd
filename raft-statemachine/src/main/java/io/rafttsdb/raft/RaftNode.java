package io.rafttsdb.raft;

import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.duty.UlidSource;
import io.rafttsdb.raft.fault.FatalHandler;
import io.rafttsdb.raft.fault.ReplicaFaultListener;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.raft.ratis.NativeLibraries;
import io.rafttsdb.raft.ratis.RatisLibrary;
import io.rafttsdb.raft.ratis.RatisServer;
import io.rafttsdb.raft.ratis.RatisThreads;
import io.rafttsdb.raft.ratis.ReadRounds;
import io.rafttsdb.raft.schedule.ReplicaLoops;
import io.rafttsdb.raft.schedule.Rounds;
import io.rafttsdb.storage.ForkedChild;
import io.rafttsdb.storage.api.RetentionFilter;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.manifest.ManifestPart;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * The replicas of all shards that this process has, on one Raft port: each shard a Raft group of
 * its own, with its log, its snapshots and its storage in its own directory. Single replicas can be
 * added and stopped while the others run, but a fatal failure of one is fatal for all. Thread-safe.
 */
public final class RaftNode implements AutoCloseable {
  private static final Duration SETTINGS_PAUSE = Duration.ofMillis(500);

  /** Short, since a shard's other work on blocks waits meanwhile. */
  private static final Duration FILTER_BARRIER_LIMIT = Duration.ofSeconds(1);

  /** How much earlier one voter starts a new group, so that it usually becomes the leader. */
  private static final Duration HEAD_START = Duration.ofMillis(250);

  private final UlidSource names;
  private final FatalHandler fatal;
  final LongSupplier tlsGeneration;
  private final Map<RaftGroupId, TsdbStateMachine> starting = new ConcurrentHashMap<>();
  private final RatisServer.StartupInterceptor startup = new RatisServer.StartupInterceptor();
  private final RatisThreads threads;
  private final RaftServer server;
  final ReadRounds readRounds;
  final FirstElections firstElections;
  final BooleanSupplier isShortOfCpu;
  private final Map<Integer, ShardReplica> shards = new ConcurrentSkipListMap<>();
  private final Runnable onPlacementChange;

  // guarded by this
  private @Nullable Rounds settings;
  private boolean closed;

  private RaftNode(
      List<LoadedReplica> first,
      UlidSource names,
      FatalHandler fatal,
      @Nullable RaftTls tls,
      BooleanSupplier isShortOfCpu,
      Runnable onPlacementChange)
      throws IOException {
    this.isShortOfCpu = isShortOfCpu;
    this.onPlacementChange = onPlacementChange;
    this.names = names;
    this.fatal = fatal;
    this.threads = new RatisThreads(fatal::fatal);
    ReplicaConfig config = first.getFirst().config; // what concerns the server is the same in all
    RaftProperties properties = RatisProperties.of(config, config.directory());
    if (first.stream().allMatch(LoadedReplica::isAlone)) {
      RatisProperties.standAtOnce(properties);
    }
    this.server =
        RatisServer.start(
            config.self().peerId(),
            config.listenAddress(),
            properties,
            group -> Objects.requireNonNull(starting.get(group)),
            startup,
            threads,
            tls == null ? null : new GrpcTlsConfig(tls.key(), tls.trust(), true),
            tls == null ? _ -> true : tls.isTrusted());
    threads.watch(server);
    this.tlsGeneration = tls == null ? () -> 0 : tls.generation();
    this.firstElections = new FirstElections(server.getProperties());
    this.readRounds = new ReadRounds(server, tlsGeneration, isShortOfCpu);
  }

  /** Refuses a version of Ratis that does not fit. Call it before changing the data directory. */
  public static void checkRatis() throws IOException {
    RatisLibrary.check();
  }

  /**
   * To be called before {@link #start}. The folder {@code spare} is made only if the one for
   * temporary files can't hold native libraries.
   */
  public static void prepareNativeLibraries(Path spare) throws IOException {
    NativeLibraries.prepare(spare);
  }

  /**
   * Starts the replicas. Before Raft runs in any of them, all directories are repaired where
   * nothing acknowledged is at stake. Returns when Raft runs; {@link ShardReplica#status} shows
   * when a replica can serve.
   *
   * @param checked in shard order, at least one
   * @param names generates block ULIDs while this node leads
   * @param fatal called once if the replicas must not continue; they are not closed then
   * @param tls mutual TLS between the nodes; null for no authentication
   * @param isShortOfCpu while it is true, reads wait longer
   * @param onPlacementChange runs on an apply thread when the placement table or a seal may have
   *     changed
   * @throws DirectoryRefused if an operator must intervene
   */
  public static RaftNode start(
      List<StartupCheck> checked,
      UlidSource names,
      FatalHandler fatal,
      @Nullable RaftTls tls,
      BooleanSupplier isShortOfCpu,
      Runnable onPlacementChange)
      throws IOException, DirectoryRefused {
    List<ReplicaSetup> setups = checked.stream().map(shard -> shard.setup).toList();
    requireOneNode(setups);
    FatalHandler once = once(fatal);

    List<LoadedReplica> loaded = new ArrayList<>();
    try {
      for (StartupCheck shard : checked) {
        loaded.add(new LoadedReplica(shard, null, names, once, onPlacementChange));
      }
      RaftNode node = new RaftNode(loaded, names, once, tls, isShortOfCpu, onPlacementChange);
      node.startFirst(loaded);
      return node;
    } catch (IOException | DirectoryRefused | RuntimeException | Error e) {
      for (LoadedReplica shard : loaded) {
        closeAfter(e, shard::close);
      }
      throw e;
    }
  }

  private static void awaitElapsed(Duration time, long sinceNanos) throws IOException {
    long elapsedNanos = System.nanoTime() - sinceNanos;
    try {
      TimeUnit.NANOSECONDS.sleep(Math.max(0, time.toNanos() - elapsedNanos));
    } catch (InterruptedException e) {
      throw RatisServer.interrupted(e);
    }
  }

  private static void requireOneNode(List<ReplicaSetup> setups) {
    ReplicaConfig first = setups.getFirst().config();
    for (ReplicaSetup setup : setups) {
      if (!setup.config().self().equals(first.self())
          || !setup.config().listenAddress().equals(first.listenAddress())) {
        throw new IllegalArgumentException(
            "all shards must belong to one node, got "
                + first.self()
                + " and "
                + setup.config().self());
      }
    }
    if (setups.stream().map(setup -> setup.config().groupId()).distinct().count() < setups.size()) {
      throw new IllegalArgumentException("two shards with the same group");
    }
  }

  private static FatalHandler once(FatalHandler fatal) {
    AtomicBoolean called = new AtomicBoolean();
    return (reason, cause) -> {
      if (called.compareAndSet(false, true)) {
        fatal.fatal(reason, cause);
      }
    };
  }

  private synchronized void startFirst(List<LoadedReplica> loaded) throws IOException {
    try {
      for (LoadedReplica shard : loaded) {
        addGroup(shard, loaded.size());
      }
      shards.values().forEach(this::startWork);
    } catch (IOException | RuntimeException | Error e) {
      closeAfter(e, server);
      throw e;
    }
  }

  private ShardReplica addGroup(LoadedReplica shard, int replicas) throws IOException {
    shard.share.setLocalReplicas(replicas);
    starting.put(shard.groupId(), shard.machine);
    try {
      // Groups share the server's properties, so they are added one after the other.
      RatisProperties.prepareGroup(server.getProperties(), shard.config, shard.share.factor());
      if (!shard.isAlone()) {
        firstElections.prepare(shard.config.limits(), shard.config.members().size(), replicas);
      }
      RatisServer.addGroup(server, shard.group());
      threads.watchLogWorker(server.getDivision(shard.groupId()));
    } finally {
      starting.remove(shard.groupId());
    }
    ShardReplica replica = new ShardReplica(shard, server, this);
    shards.put(replica.shard(), replica);
    return replica;
  }

  private void startWork(ShardReplica replica) {
    startup.open(replica.loaded().groupId());
    replica.startWork();
    if (settings == null && shards.size() > 1) {
      settings = new Rounds(replica.self().name() + "-settings", this::syncSettings);
      settings.startWithoutRetries(new ReplicaFaultListener(fatal));
    }
  }

  private Duration syncSettings() throws InterruptedException {
    List<ShardReplica> all = shards();
    if (!all.isEmpty() && all.getFirst().shard() == 0) {
      new SettingsSync(all.getFirst(), all.subList(1, all.size())).round();
    }
    return SETTINGS_PAUSE;
  }

  /**
   * Loads more replicas in parallel, and starts them beside those that run.
   *
   * @param forked by shard, those that are in memory already
   * @return by shard, why a replica did not start
   */
  public synchronized Map<Integer, Throwable> add(
      List<ReplicaSetup> setups, Map<Integer, ForkedChild> forked) {
    if (closed) {
      throw new IllegalStateException("this node has stopped");
    }
    Map<Integer, CompletableFuture<LoadedReplica>> loading = new TreeMap<>();
    setups.forEach(setup ->
        loading.put(setup.config().shard(), load(setup, forked.get(setup.config().shard()))));
    Map<Integer, Throwable> failures = new TreeMap<>();
    List<LoadedReplica> loaded = new ArrayList<>();
    loading.forEach((shard, result) -> {
      try {
        loaded.add(result.join());
      } catch (CompletionException e) {
        failures.put(shard, result.exceptionNow());
      }
    });
    loaded.sort(Comparator.comparing(RaftNode::yieldsFirstElection));
    int replicas = shards.size() + loaded.size();
    long loadedNanos = System.nanoTime();
    for (LoadedReplica shard : loaded) {
      try {
        if (yieldsFirstElection(shard)) {
          awaitElapsed(HEAD_START, loadedNanos);
        }
        ShardReplica replica = addGroup(shard, replicas);
        replica.markArriving();
        startWork(replica);
      } catch (IOException e) {
        closeAfter(e, shard::close);
        failures.put(shard.config.shard(), e);
      }
    }
    divideLimits();
    return failures;
  }

  private CompletableFuture<LoadedReplica> load(ReplicaSetup setup, @Nullable ForkedChild forked) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return new LoadedReplica(
                StartupCheck.of(setup), forked, names, fatal, onPlacementChange);
          } catch (IOException | DirectoryRefused e) {
            throw new CompletionException(e);
          }
        },
        Thread.ofPlatform().name(setup.config().threadName() + "-load").daemon()::start);
  }

  private static boolean yieldsFirstElection(LoadedReplica shard) {
    ReplicaConfig config = shard.config;
    return shard.log.voters().isEmpty()
        && config.shard() % config.members().size() != config.position();
  }

  private void divideLimits() {
    shards.values().forEach(each -> each.loaded().share.setLocalReplicas(shards.size()));
  }

  /** Stops a replica, if it runs, and unlocks its directory. Open query results stay readable. */
  public synchronized void stop(int shard) throws IOException {
    ShardReplica replica = closed ? null : shards.remove(shard);
    if (replica == null) {
      return;
    }
    RaftGroupId group = replica.loaded().groupId();
    startup.close(group);
    replica.prepareStop();
    firstElections.observe(shard, false, System.nanoTime());
    boolean isClean = false;
    try {
      RatisServer.removeGroup(server, group);
      isClean = true;
    } finally {
      divideLimits();
      replica.finishStop(isClean);
    }
  }

  private static void closeAfter(Throwable failure, Closeable closing) {
    try {
      closing.close();
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
  }

  /** For each replica, the inherited blocks that it has on this node, oldest first. */
  List<List<ManifestPart>> inheritedBlocks() {
    return shards().stream().map(ShardReplica::inheritedBlocks).toList();
  }

  /** Whether the first shard has a retention filter, after a read barrier. */
  boolean confirmsFilter(RetentionFilter filter) throws InterruptedException {
    ShardReplica home = shards.get(0);
    if (home == null) {
      return false;
    }
    try {
      long _ = home.awaitReadable(FILTER_BARRIER_LIMIT);
    } catch (Unavailable e) {
      return false; // the next round asks again, and the filter's lag shows the wait
    }
    Settings present = home.storage().settings();
    return present != null && present.history().retentionFilters().contains(filter);
  }

  /** The replicas, in the order of the shards' numbers. */
  public List<ShardReplica> shards() {
    return List.copyOf(shards.values());
  }

  public Optional<ShardReplica> replica(int shard) {
    return Optional.ofNullable(shards.get(shard));
  }

  /**
   * Takes snapshots, stops Raft, writes the commit marks and unlocks the directories. Idempotent.
   */
  @Override
  public synchronized void close() throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    Rounds sharing = settings;
    if (sharing != null) {
      sharing.closeWithin(ReplicaLoops.STOP_TIMEOUT);
    }
    shards.values().forEach(ShardReplica::prepareStop);
    readRounds.close();
    threads.forgetServer();
    IOException failure = null;
    try {
      server.close();
    } catch (IOException e) {
      failure = e;
    }
    for (ShardReplica shard : shards.values()) {
      try {
        shard.finishStop(failure == null);
      } catch (IOException e) {
        failure = joined(failure, e);
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  private static IOException joined(@Nullable IOException first, IOException next) {
    if (first == null) {
      return next;
    }
    first.addSuppressed(next);
    return first;
  }
}
