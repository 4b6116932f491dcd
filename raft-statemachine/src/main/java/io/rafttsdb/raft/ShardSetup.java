package io.rafttsdb.raft;

import io.rafttsdb.storage.api.BackgroundWork;
import io.rafttsdb.storage.api.DiskRoom;

/**
 * What a {@link RaftNode} needs to run one shard.
 *
 * @param config the member and the address are the same for all shards
 * @param source provides missing snapshots and blocks
 * @param reports asks the other members what they have built
 * @param room the disk space available for anything but the log
 * @param background the same for all shards of the node
 */
public record ShardSetup(
    ReplicaConfig config,
    SnapshotSource source,
    PeerReports reports,
    DiskRoom room,
    BackgroundWork background) {

  /** For a shard with limits of its own on background work. */
  public ShardSetup(
      ReplicaConfig config, SnapshotSource source, PeerReports reports, DiskRoom room) {
    this(
        config,
        source,
        reports,
        room,
        BackgroundWork.ofOneShard(config.policy(), System::nanoTime));
  }
}
