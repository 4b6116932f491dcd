package io.rafttsdb.raft;

import io.rafttsdb.raft.ConsistencyCheck.StateHashes;
import io.rafttsdb.raft.RaftNode.FatalHandler;
import io.rafttsdb.raft.RaftNode.FaultHandler;
import io.rafttsdb.raft.RaftNode.ShardSetup;
import io.rafttsdb.raft.ReplicaConfig.FirstRole;
import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.CommittedEntries;
import io.rafttsdb.raft.log.DirectoryLock;
import io.rafttsdb.raft.log.DirectoryOwner.FileAccess;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.raft.log.LogCheck;
import io.rafttsdb.storage.model.ClusterVersions;
import io.rafttsdb.storage.shard.RateLimiter.DiskRateLimiter;
import io.rafttsdb.storage.shard.ShardDirectory;
import io.rafttsdb.storage.shard.SnapshotTaker;
import io.rafttsdb.storage.shard.UlidSource;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A shard's replica before Ratis runs it: the directory is locked, checked and loaded. */
final class PreparedShard {

  final ShardSetup setup;
  final ReplicaConfig config;
  final UlidSource names;
  final FaultHandler fatal;
  final ReplicaDirectory directory;
  final CommandApplier applier = new CommandApplier();
  final StateHashes hashes = new StateHashes();
  final SnapshotInstaller installer;
  final SnapshotRequests snapshotRequests;
  final TsdbStateMachine machine;

  /** Gives the other members, once the group runs. */
  volatile Supplier<List<Member>> peers = List::of;

  /** Called when something was applied that a duty waits for. */
  volatile Runnable wake = () -> {};

  /** Locks and loads the shard's directory. If it is refused, nothing was changed. */
  PreparedShard(ShardSetup setup, UlidSource names, FatalHandler fatalHandler)
      throws IOException, DirectoryRefused {
    this.setup = setup;
    this.config = setup.config();
    this.names = names;
    this.fatal = new FaultHandler(fatalHandler);
    this.directory = ReplicaDirectory.open(setup, () -> peers.get(), fatal);
    try {
      ShardDirectory storage = directory.storage();
      DiskRateLimiter limiter =
          new DiskRateLimiter(config.policy().bytesPerSecond(), System::nanoTime);
      this.installer =
          new SnapshotInstaller(config, storage.pull, setup.source(), () -> peers.get(), fatal);
      this.snapshotRequests = new SnapshotRequests(hashes, storage, limiter);
      this.machine =
          new TsdbStateMachine(
              storage, applier, installer, snapshotRequests, fatal, () -> wake.run());
      machine.replay(config.threadName(), directory.committed(config));
    } catch (IOException | RuntimeException | Error e) {
      directory.close();
      throw e;
    }
  }

  /** Closes everything; call after Ratis has stopped. */
  void close() throws IOException {
    machine.endReplay();
    directory.close();
  }

  /** Whether no other node votes in this group, nor ever did: no leader waits for this node. */
  boolean isAlone() {
    String self = config.self().id();
    return config.firstRole() == FirstRole.VOTER
        && config.members().size() == 1
        && directory.log().voters().stream().allMatch(self::equals);
  }

  /**
   * Whether a leader may still hold a lease that this node granted before its restart. The cluster
   * version here comes from the snapshot and the replay, so it may be too low but never too high.
   */
  boolean mayHaveGrantedALease() {
    return directory.log().hasTakenPart()
        && !isAlone()
        && machine.shard().clusterVersion() < ClusterVersions.NO_LEASES;
  }

  RaftGroupId groupId() {
    return RaftGroupId.valueOf(config.groupId());
  }

  /** The initial group; the configuration in the log takes precedence. */
  RaftGroup group() {
    return RaftGroup.valueOf(groupId(), config.firstPeers());
  }

  /**
   * A replica's directory, locked, checked and repaired, ready for Ratis: what {@link
   * ShardDirectory} has, a lock, the commit mark, and in {@code raft/<cluster id>/current/} Ratis's
   * log, term and vote.
   */
  record ReplicaDirectory(
      DirectoryLock lock, ShardDirectory storage, CommitMark mark, LogCheck.Checked log) {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaDirectory.class);

    /**
     * Staggers snapshots: the last member's thresholds are up to this fraction above the first's.
     */
    private static final double SPREAD = 0.25;

    /** Locks and opens a directory; {@code peers} gives the other members at any time. */
    static ReplicaDirectory open(ShardSetup setup, Supplier<List<Member>> peers, FaultHandler fatal)
        throws IOException, DirectoryRefused {
      ReplicaConfig config = setup.config();
      DirectoryLock lock = DirectoryLock.take(config.directory());
      try {
        FileAccess.check(config.directory(), config.groupId());
        ShardDirectory storage = ShardDirectory.open(storageSetup(setup, peers, fatal));
        try {
          return open(config, lock, storage);
        } catch (IOException | DirectoryRefused | RuntimeException | Error e) {
          storage.close();
          throw e;
        }
      } catch (IOException | DirectoryRefused | RuntimeException | Error e) {
        lock.close();
        throw e;
      }
    }

    private static ShardDirectory.Setup storageSetup(
        ShardSetup setup, Supplier<List<Member>> peers, FaultHandler fatal) {
      ReplicaConfig config = setup.config();
      ReplicaLimits limits = config.limits();
      return new ShardDirectory.Setup(
          config.directory(),
          config.groupId(),
          config.shard(),
          config.threadName(),
          setup.room(),
          () -> setup.source().of(peers.get()),
          config.policy().bytesPerSecond(),
          limits.pullBytesPerSecond(),
          new SnapshotTaker.Schedule(
              limits.snapshotLogBytes(),
              limits.snapshotInterval(),
              limits.snapshotRetry(),
              1 + SPREAD * config.position() / config.members().size()),
          config.members().stream().map(Member::description).toList(),
          snapshotWriter(config, fatal),
          System::nanoTime);
    }

    private static Executor snapshotWriter(ReplicaConfig config, FaultHandler fatal) {
      Thread.Builder thread =
          Thread.ofPlatform()
              .name(config.threadName() + "-snapshot")
              .daemon()
              .uncaughtExceptionHandler(
                  (failed, error) -> fatal.fatal("writing a snapshot failed", error));
      return writing -> {
        Thread _ = thread.start(writing);
      };
    }

    private static ReplicaDirectory open(
        ReplicaConfig config, DirectoryLock lock, ShardDirectory storage)
        throws IOException, DirectoryRefused {
      Path directory = config.directory();
      Optional<CommitMark> mark = CommitMark.read(directory);
      LogCheck.Checked checked =
          LogCheck.run(
              log(config),
              mark.orElse(null),
              storage.loaded.index(),
              RatisProperties.ENTRY_BYTES_MAX);
      checked.repairs().forEach(repair -> LOG.warn("log repaired: {}", repair));
      if (mark.isEmpty()) {
        CommitMark.NONE.write(directory);
      }
      return new ReplicaDirectory(lock, storage, mark.orElse(CommitMark.NONE), checked);
    }

    private static Path log(ReplicaConfig config) {
      return raft(config.directory()).resolve(config.groupId().toString()).resolve("current");
    }

    /** The committed entries after the loaded snapshot, which can be applied without a leader. */
    CommittedEntries committed(ReplicaConfig config) throws IOException {
      return CommittedEntries.open(
          log(config), storage.loaded.index(), mark, RatisProperties.ENTRY_BYTES_MAX);
    }

    void close() throws IOException {
      try (lock) {
        storage.close();
      }
    }

    static Path raft(Path directory) {
      return directory.resolve("raft");
    }
  }
}
