package io.rafttsdb.raft;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.duty.UlidSource;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.storage.api.RetentionFilter;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.manifest.ManifestPart;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicas of all shards that this process has, on one Raft port: each shard a Raft group of
 * its own, with its log, its snapshots and its storage in its own directory. They start and stop
 * together, and a fatal failure of one is fatal for all. Thread-safe.
 */
public final class RaftNode implements AutoCloseable {
  private static final Duration SETTINGS_PAUSE = Duration.ofMillis(500);

  /** Short, since a shard's other work on blocks waits meanwhile. */
  private static final Duration FILTER_BARRIER_LIMIT = Duration.ofSeconds(1);

  private final RaftServer server;
  private final List<ShardReplica> shards = new ArrayList<>();
  private @Nullable PeriodicTask settings;
  private final AtomicBoolean closed = new AtomicBoolean();

  private RaftNode(RaftServer server) {
    this.server = server;
  }

  /**
   * Starts the replicas. Before Raft runs in any of them, all directories are repaired where
   * nothing acknowledged is at stake. Returns when Raft runs; {@link ShardReplica#status} shows
   * when a replica can serve.
   *
   * @param checked in shard order, at least one
   * @param names generates block ULIDs while this node leads
   * @param fatal called once if the replicas must not continue; they are not closed then
   * @param silentSinceNanos the System.nanoTime since which this node has not taken part in Raft;
   *     see {@link #awaitLeaseOver}
   * @param tls mutual TLS between the nodes; null for no authentication
   * @throws DirectoryRefused if an operator must intervene
   */
  public static RaftNode start(
      List<CheckedShard> checked,
      UlidSource names,
      FatalHandler fatal,
      long silentSinceNanos,
      @Nullable RaftTls tls)
      throws IOException, DirectoryRefused {
    List<ShardSetup> setups = checked.stream().map(shard -> shard.setup).toList();
    requireOneNode(setups);
    FatalHandler once = once(fatal);
    List<PreparedShard> prepared = new ArrayList<>();
    try {
      for (CheckedShard shard : checked) {
        prepared.add(new PreparedShard(shard, names, once));
      }
      if (prepared.stream().anyMatch(PreparedShard::mayHaveGrantedALease)) {
        awaitLeaseOver(setups.getFirst().config().limits(), silentSinceNanos);
      }
      return start(prepared, tls);
    } catch (IOException | DirectoryRefused | RuntimeException | Error e) {
      for (PreparedShard shard : prepared) {
        closeAfter(e, shard::close);
      }
      throw e;
    }
  }

  /**
   * A leader of an earlier release with {@code leader-lease} serves reads on its own for a while
   * after this node's last reply. A restarted node has forgotten that reply and could help elect
   * another leader meanwhile. So every start waits, unless there is no other voter, this node never
   * took part, or the cluster version rules out such members.
   */
  private static void awaitLeaseOver(ReplicaLimits limits, long silentSinceNanos)
      throws IOException {
    long silentNanos = System.nanoTime() - silentSinceNanos;
    try {
      TimeUnit.NANOSECONDS.sleep(Math.max(0, limits.leaseMax().toNanos() - silentNanos));
    } catch (InterruptedException e) {
      throw RatisServer.interrupted(e);
    }
  }

  private static void requireOneNode(List<ShardSetup> setups) {
    ReplicaConfig first = setups.getFirst().config();
    for (ShardSetup setup : setups) {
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

  private static RaftNode start(List<PreparedShard> prepared, @Nullable RaftTls tls)
      throws IOException {
    Map<RaftGroupId, TsdbStateMachine> machines =
        prepared.stream().collect(Collectors.toMap(PreparedShard::groupId, each -> each.machine));
    RatisServer.StartupInterceptor startup = new RatisServer.StartupInterceptor();
    RaftServer server =
        RatisServer.start(
            prepared.getFirst().config,
            prepared.stream().allMatch(PreparedShard::isAlone),
            group -> Objects.requireNonNull(machines.get(group)),
            startup,
            tls);
    RaftNode node = new RaftNode(server);
    try {
      for (PreparedShard shard : prepared) {
        RatisServer.addGroup(server, shard);
        node.shards.add(new ShardReplica(shard, server, node));
      }
      startup.open();
      node.startWork(prepared.getFirst());
      return node;
    } catch (IOException | RuntimeException | Error e) {
      closeAfter(e, server);
      throw e;
    }
  }

  private void startWork(PreparedShard home) {
    shards.forEach(ShardReplica::startWork);
    if (shards.size() > 1) {
      settings =
          home.task(
              "settings",
              SETTINGS_PAUSE,
              new SettingsSync(shards.getFirst(), shards.subList(1, shards.size()))::round);
      settings.start();
    }
  }

  private static void closeAfter(Throwable failure, Closeable closing) {
    try {
      closing.close();
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
  }

  /** Of each replica, the inherited blocks that it has on this node, oldest first. */
  List<List<ManifestPart>> inheritedBlocks() {
    return shards().stream().map(ShardReplica::inheritedBlocks).toList();
  }

  /** Whether the first shard has a retention filter, after a read barrier. */
  boolean confirmsFilter(RetentionFilter filter) throws InterruptedException {
    ShardReplica home = shards.getFirst();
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
    return List.copyOf(shards);
  }

  /**
   * Takes snapshots, stops Raft, writes the commit marks and unlocks the directories. Idempotent.
   */
  @Override
  public void close() throws IOException {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    PeriodicTask sharing = settings;
    if (sharing != null) {
      sharing.close();
    }
    shards.forEach(ShardReplica::prepareStop);
    IOException failure = null;
    try {
      server.close();
    } catch (IOException e) {
      failure = e;
    }
    for (ShardReplica shard : shards) {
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

  /**
   * Copies the settings of the first (home) shard to the others: each shard's leader proposes them
   * if its own differ. It reads them after a read barrier on the home shard, so that a lagging
   * replica never brings back an older value. Single-threaded.
   */
  record SettingsSync(ShardReplica home, List<ShardReplica> others) {
    private static final Logger LOG = LoggerFactory.getLogger(SettingsSync.class);
    private static final Duration BARRIER_LIMIT = Duration.ofSeconds(2);
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(5);

    /** One round; false, so that the thread pauses after each. */
    boolean round() throws InterruptedException {
      for (ShardReplica shard : others) {
        if (shard.isReadyLeader() && shard.mayBegin() && differs(shard)) {
          follow(shard);
        }
      }
      return false;
    }

    private boolean differs(ShardReplica shard) {
      Settings wanted = wanted(shard);
      return wanted != null && !wanted.equals(shard.storage().settings());
    }

    /** The home shard's settings, as far as the other shard's cluster version supports them. */
    private @Nullable Settings wanted(ShardReplica shard) {
      Settings wanted = home.storage().settings();
      return wanted == null ? null : wanted.knownAt(shard.storage().clusterVersion());
    }

    private void follow(ShardReplica shard) throws InterruptedException {
      try {
        long _ = home.awaitReadable(BARRIER_LIMIT);
        Settings wanted = wanted(shard);
        if (wanted != null && differs(shard)) {
          CommandResult result =
              shard
                  .propose(new LogCommand.Configure(wanted))
                  .get(ANSWER_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
          if (result instanceof CommandResult.Refused(String reason)) {
            LOG.warn("shard {} rejected the cluster's settings: {}", shard.shard(), reason);
          }
        }
      } catch (Unavailable | TimeoutException e) {
        LOG.info(
            "updating the settings of shard {} failed; retrying: {}",
            shard.shard(),
            e.getMessage());
      } catch (ExecutionException e) {
        LOG.info(
            "updating the settings of shard {} failed; retrying: {}", shard.shard(), e.getCause());
      }
    }
  }
}
