package io.rafttsdb.raft;

import io.rafttsdb.raft.fault.OpenFiles;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.SnapshotTaker;
import io.rafttsdb.storage.api.BackgroundWork;
import io.rafttsdb.storage.api.DiskRoom;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;

/**
 * What a {@link RaftNode} needs to run one shard.
 *
 * @param config the member and the address are the same for all shards
 * @param source provides missing snapshots and blocks
 * @param reports asks the other members what they have built
 * @param room the disk space available for anything but the log
 * @param background the same for all shards of the node
 * @param former where a damaged replica of the shard may have been set aside, for its intact blocks
 */
public record ReplicaSetup(
    ReplicaConfig config,
    SnapshotSource source,
    PeerReports reports,
    DiskRoom room,
    BackgroundWork background,
    Optional<Path> former) {

  /** Staggers snapshots: the last member's thresholds are up to this fraction above the first's. */
  private static final double SPREAD = 0.25;

  /** For a shard with limits of its own on background work. */
  public ReplicaSetup(
      ReplicaConfig config, SnapshotSource source, PeerReports reports, DiskRoom room) {
    this(
        config,
        source,
        reports,
        room,
        BackgroundWork.ofOneShard(config.policy(), System::nanoTime),
        Optional.empty());
  }

  /** The options with which the replica opens its storage. */
  Shard.Options storageOptions(
      Supplier<List<Member>> peers,
      DoubleSupplier share,
      BooleanSupplier isAwaited,
      Executor snapshotWriter) {
    ReplicaLimits limits = config.limits();
    return new Shard.Options(
        config.directory(),
        config.groupId(),
        config.threadName(),
        room,
        OpenFiles::isLimitExceeded,
        () -> source.of(peers.get()),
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
        former);
  }
}
