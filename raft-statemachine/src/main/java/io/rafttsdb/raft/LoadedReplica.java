package io.rafttsdb.raft;

import static io.rafttsdb.raft.RatisProperties.ENTRY_BYTES_MAX;

import io.rafttsdb.raft.ReplicaConfig.FirstRole;
import io.rafttsdb.raft.apply.CommandApplier;
import io.rafttsdb.raft.apply.SnapshotRequests;
import io.rafttsdb.raft.check.ScrubRounds;
import io.rafttsdb.raft.check.StampWatch;
import io.rafttsdb.raft.check.StateHashes;
import io.rafttsdb.raft.duty.UlidSource;
import io.rafttsdb.raft.fault.FatalHandler;
import io.rafttsdb.raft.fault.OpenFiles;
import io.rafttsdb.raft.fault.ReplicaFaultListener;
import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.CommittedEntries;
import io.rafttsdb.raft.log.DirectoryLock;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.raft.log.LogCheck;
import io.rafttsdb.raft.log.RaftPaths;
import io.rafttsdb.raft.schedule.Pace;
import io.rafttsdb.raft.schedule.PeriodicTask;
import io.rafttsdb.raft.schedule.ShardLogContext;
import io.rafttsdb.raft.settings.ConfiguredSettings;
import io.rafttsdb.storage.ForkedChild;
import io.rafttsdb.storage.LogPosition;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.SnapshotTaker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The parts of a shard's replica that exist before Ratis runs it. Its directory is locked, checked,
 * repaired and loaded: what the {@link Shard} has, a lock, the commit mark, and in {@code
 * raft/<group id>/current/} Ratis's log, term and vote.
 */
final class LoadedReplica {

  private static final Logger LOG = LoggerFactory.getLogger(LoadedReplica.class);

  /** Staggers snapshots: the last member's thresholds are up to this fraction above the first's. */
  private static final double SPREAD = 0.25;

  final ReplicaSetup setup;
  final ReplicaConfig config;
  final UlidSource names;
  final ReplicaFaultListener fatal;
  private final DirectoryLock lock;
  final Shard storage;
  final CommitMark mark; // as found at the start
  final LogCheck.Checked log;
  final AtomicReference<ConsistencyCheck.Status> consistency =
      new AtomicReference<>(ConsistencyCheck.Status.CONSISTENT);
  final CommandApplier applier;
  final StateHashes hashes = new StateHashes();
  final StampWatch stamps;
  final ScrubRounds scrub;
  final SnapshotInstaller installer;
  final SnapshotRequests snapshotRequests;
  final TsdbStateMachine machine;

  /** Gives the other members, once the group runs. */
  volatile Supplier<List<Member>> peers = List::of;

  /** Whether the group lacks a voter until this replica is complete. */
  volatile BooleanSupplier isAwaited = () -> false;

  /** Called when something was applied that a duty waits for. */
  volatile Runnable wake = () -> {};

  /** The replicas on this node, which share its budgets. */
  volatile int localReplicas;

  /** Locks, repairs and loads the shard's directory. */
  LoadedReplica(StartupCheck checked, UlidSource names, FatalHandler fatalHandler)
      throws IOException, DirectoryRefused {
    this(checked, null, names, fatalHandler);
  }

  LoadedReplica(
      StartupCheck checked,
      @Nullable ForkedChild forked,
      UlidSource names,
      FatalHandler fatalHandler)
      throws IOException, DirectoryRefused {
    this.setup = checked.setup;
    this.config = setup.config();
    this.localReplicas = config.policy().shards();
    this.applier = new CommandApplier();
    this.names = names;
    this.fatal = new ReplicaFaultListener(fatalHandler);
    Path directory = config.directory();
    this.lock = DirectoryLock.take(directory);
    try (var _ = ShardLogContext.during(config.shard())) {
      this.storage =
          Shard.open(
              storageSetup(
                  setup,
                  () -> peers.get(),
                  this::share,
                  () -> isAwaited.getAsBoolean(),
                  this::startSnapshotThread),
              setup.background(),
              forked);
    } catch (IOException | RuntimeException | Error e) {
      lock.close();
      throw e;
    }
    try (var _ = ShardLogContext.during(config.shard())) {
      Path logDirectory = RaftPaths.logDirectory(directory, config.groupId());
      long start = storage.publishedIndex();
      Optional<CommitMark> found = CommitMark.read(directory);
      this.mark = found.orElse(CommitMark.NONE);
      long term = storage.snapshots().newest().map(LogPosition::term).orElse(0L);
      this.log = checked.logAfter(new LogPosition(term, start)).repair();
      log.repairs().forEach(repair -> LOG.warn("log repaired: {}", repair));
      if (found.isEmpty()) {
        ConfiguredSettings first =
            config.firstRole() == FirstRole.VOTER
                ? ConfiguredSettings.NEW
                : ConfiguredSettings.OF_OTHERS;
        first.after(config.configured()).write(directory);
        mark.write(directory);
      }
      this.installer =
          new SnapshotInstaller(config, storage, setup.source(), () -> peers.get(), fatal);
      this.snapshotRequests = new SnapshotRequests(hashes, storage, setup.background());
      this.stamps = new StampWatch(storage);
      this.scrub = new ScrubRounds(storage.blocks(), directory, names.clock(), System::nanoTime);
      this.machine =
          new TsdbStateMachine(
              config.shard(),
              storage,
              applier,
              stamps,
              installer,
              snapshotRequests,
              fatal,
              () -> wake.run());
      machine.replay(
          config.threadName(), CommittedEntries.open(logDirectory, start, mark, ENTRY_BYTES_MAX));
    } catch (IOException | DirectoryRefused | RuntimeException | Error e) {
      closeDirectory();
      throw e;
    }
  }

  /**
   * The factor on the rates and queues of {@link #config}, which are those of one among the shards
   * of the bootstrap.
   */
  double share() {
    return (double) config.policy().shards() / localReplicas;
  }

  private void startSnapshotThread(Runnable writing) {
    Thread.ofPlatform()
        .name(config.threadName() + "-snapshot")
        .daemon()
        .uncaughtExceptionHandler(
            (failed, error) -> fatal.fatal("writing a snapshot failed", error))
        .start(() -> {
          ShardLogContext.adoptThread(config.shard());
          writing.run();
        });
  }

  static Shard.Options storageSetup(
      ReplicaSetup setup,
      Supplier<List<Member>> peers,
      DoubleSupplier share,
      BooleanSupplier isAwaited,
      Executor snapshotWriter) {
    ReplicaConfig config = setup.config();
    ReplicaLimits limits = config.limits();
    return new Shard.Options(
        config.directory(),
        config.groupId(),
        config.threadName(),
        setup.room(),
        OpenFiles::isLimitExceeded,
        () -> setup.source().of(peers.get()),
        config.policy(),
        limits.pullBytesPerSecond(),
        new SnapshotTaker.Schedule(
            limits.snapshotLogBytes(),
            limits.snapshotInterval(),
            limits.snapshotRetry(),
            1 + SPREAD * config.position() / config.members().size()),
        config.members().stream().map(Member::description).toList(),
        snapshotWriter,
        System::nanoTime,
        share,
        isAwaited,
        setup.former());
  }

  /** A background thread of this replica, not yet started; its failure is fatal. */
  PeriodicTask task(String name, Duration pause, PeriodicTask.Round round) {
    return task(name, pause, () -> pause, round);
  }

  PeriodicTask task(
      String name, Duration pause, Supplier<Duration> restPause, PeriodicTask.Round round) {
    return new PeriodicTask(
        config.threadName() + "-" + name,
        new Pace(pause, restPause, System::nanoTime),
        () -> {
          ShardLogContext.adoptThread(config.shard());
          return round.run();
        },
        fatal);
  }

  /** Closes everything; call after Ratis has stopped. */
  void close() throws IOException {
    machine.endReplay();
    closeDirectory();
  }

  private void closeDirectory() throws IOException {
    try (lock) {
      storage.close();
    }
  }

  /** Whether no other node votes in this group, nor ever did: no leader waits for this node. */
  boolean isAlone() {
    String self = config.self().id();
    return config.firstRole() == FirstRole.VOTER
        && config.members().size() == 1
        && log.voters().stream().allMatch(self::equals);
  }

  RaftGroupId groupId() {
    return RaftGroupId.valueOf(config.groupId());
  }

  /** The initial group; the configuration in the log takes precedence. */
  RaftGroup group() {
    return RaftGroup.valueOf(groupId(), config.firstPeers());
  }
}
