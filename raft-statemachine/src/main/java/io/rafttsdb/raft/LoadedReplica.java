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
import io.rafttsdb.raft.fault.ReplicaFaultListener;
import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.CommittedEntries;
import io.rafttsdb.raft.log.DirectoryLock;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.raft.log.LogCheck;
import io.rafttsdb.raft.log.RaftPaths;
import io.rafttsdb.raft.schedule.ShardLogContext;
import io.rafttsdb.raft.settings.ConfiguredSettings;
import io.rafttsdb.storage.ForkedChild;
import io.rafttsdb.storage.LogPosition;
import io.rafttsdb.storage.Shard;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The parts of a replica that exist before Ratis runs it: its locked directory, its repaired log,
 * its loaded {@link Shard} and its state machine. Only {@link RaftNode} and {@link ShardReplica}
 * read the fields, and they pass each other class the parts that it uses.
 */
final class LoadedReplica {

  private static final Logger LOG = LoggerFactory.getLogger(LoadedReplica.class);

  final ReplicaSetup setup;
  final ReplicaConfig config;
  final UlidSource names;
  final ReplicaFaultListener fatal;
  private final DirectoryLock lock;
  final Shard storage;
  final CommitMark mark; // as found at the start
  final LogCheck.Checked log;

  final CommandApplier applier;
  final StateHashes hashes;
  final StampWatch stamps;
  final ScrubRounds scrub;
  final SnapshotInstaller installer;
  final SnapshotRequests snapshotRequests;
  final TsdbStateMachine machine;

  final ReplicaSignals signals = new ReplicaSignals();
  final GroupHandle handle;
  final ReplicaShare share;

  /**
   * Locks, repairs and loads the shard's directory.
   *
   * @param forked the shard's state, if a split has just made it in memory
   * @param onPlacementChange runs on the apply thread when the placement table or a seal may have
   *     changed
   */
  LoadedReplica(
      StartupCheck checked,
      @Nullable ForkedChild forked,
      UlidSource names,
      FatalHandler fatalHandler,
      Runnable onPlacementChange)
      throws IOException, DirectoryRefused {
    this.setup = checked.setup;
    this.config = setup.config();
    this.handle = new GroupHandle(config.self());
    this.share = new ReplicaShare(config.policy().shards());
    this.applier = new CommandApplier(signals::commandApplied, onPlacementChange);
    this.hashes = new StateHashes(signals.hashing::wake);
    this.names = names;
    this.fatal = new ReplicaFaultListener(fatalHandler);
    Path directory = config.directory();
    this.lock = DirectoryLock.take(directory);
    try (var _ = ShardLogContext.during(config.shard())) {
      this.storage =
          Shard.open(
              setup.storageOptions(
                  handle::blockSources,
                  share::factor,
                  handle::awaitsSelf,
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
          new SnapshotInstaller(config, storage, setup.source(), handle::blockSources, fatal);
      this.snapshotRequests = new SnapshotRequests(hashes, storage, setup.background());
      this.stamps = new StampWatch(storage, signals.digests::wake);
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
              signals::stateChanged);
      machine.replay(
          config.threadName(), CommittedEntries.open(logDirectory, start, mark, ENTRY_BYTES_MAX));
    } catch (IOException | DirectoryRefused | RuntimeException | Error e) {
      closeDirectory();
      throw e;
    }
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

  /** Whether this node is, and has always been, the only voter of its group. */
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
