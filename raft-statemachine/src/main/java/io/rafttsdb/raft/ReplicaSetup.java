package io.rafttsdb.raft;

import io.rafttsdb.storage.api.BackgroundWork;
import io.rafttsdb.storage.api.DiskRoom;
import java.nio.file.Path;
import java.util.Optional;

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
}
