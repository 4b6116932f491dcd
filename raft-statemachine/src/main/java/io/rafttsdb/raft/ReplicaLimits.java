package io.rafttsdb.raft;

import io.rafttsdb.raft.admission.GroupCommit;
import java.time.Duration;

/**
 * Bounds and periods of a replica.
 *
 * @param electionMin minimum election timeout; a shorter stall changes no leader
 * @param electionMax maximum election timeout
 * @param snapshotLogBytes applied log bytes after which a snapshot is taken; the image's own size,
 *     where that is more
 * @param snapshotInterval time after which one is taken if anything was applied
 * @param snapshotRetry pause after a failed snapshot
 * @param pullBytesPerSecond rate at which this node pulls snapshots and blocks from others
 * @param waitingBytesMax encoded bytes of appends that wait or are under way; more are refused
 * @param segmentBytes of one log segment of each of a node's replicas together; segments are the
 *     unit of purging
 * @param purgeGap entries that must have become superfluous before a purge begins
 * @param checkInterval between consistency checks, if anything was applied; a new leader runs its
 *     first after a sixtieth of it
 * @param groupCommit when an entry waits for more requests
 */
public record ReplicaLimits(
    Duration electionMin,
    Duration electionMax,
    long snapshotLogBytes,
    Duration snapshotInterval,
    Duration snapshotRetry,
    long pullBytesPerSecond,
    long waitingBytesMax,
    int segmentBytes,
    int purgeGap,
    Duration checkInterval,
    GroupCommit groupCommit) {

  static final int SEGMENT_BYTES_MIN = 64 << 10;

  public static final ReplicaLimits DEFAULT =
      new ReplicaLimits(
          Duration.ofMillis(1500),
          Duration.ofMillis(3000),
          64L << 20,
          Duration.ofMinutes(10),
          Duration.ofMinutes(1),
          64L << 20,
          64L << 20,
          32 << 20,
          128,
          Duration.ofMinutes(10),
          GroupCommit.DEFAULT);

  public ReplicaLimits {
    if (electionMin.toMillis() < 100 || electionMax.compareTo(electionMin) <= 0) {
      throw new IllegalArgumentException(
          "invalid election timeout range: " + electionMin + " to " + electionMax);
    }
    if (checkInterval.toMillis() < 1) {
      throw new IllegalArgumentException("invalid check interval: " + checkInterval);
    }
    if (snapshotRetry.isNegative() || pullBytesPerSecond < 1) {
      throw new IllegalArgumentException(
          "invalid snapshot retry delay or download rate: "
              + snapshotRetry
              + ", "
              + pullBytesPerSecond
              + " bytes a second");
    }
    if (snapshotLogBytes < 1 || waitingBytesMax < 1 || segmentBytes < 1 || purgeGap < 1) {
      throw new IllegalArgumentException("replica limits must be at least 1");
    }
  }

  /** The limits of one shard: a node's budgets are split evenly. */
  public ReplicaLimits ofOne(int shards) {
    return new ReplicaLimits(
        electionMin,
        electionMax,
        Math.max(1, snapshotLogBytes / shards),
        snapshotInterval,
        snapshotRetry,
        Math.max(1, pullBytesPerSecond / shards),
        Math.max(1, waitingBytesMax / shards),
        Math.max(SEGMENT_BYTES_MIN, segmentBytes / shards),
        purgeGap,
        checkInterval,
        groupCommit);
  }

  /**
   * The free disk space that the log needs to reach the next snapshot, after which it is purged.
   */
  public long logRoomBytes() {
    return Math.clamp(snapshotLogBytes, 2L * SEGMENT_BYTES_MIN, DEFAULT.snapshotLogBytes);
  }

  public ReplicaLimits withGroupCommit(GroupCommit other) {
    return new ReplicaLimits(
        electionMin,
        electionMax,
        snapshotLogBytes,
        snapshotInterval,
        snapshotRetry,
        pullBytesPerSecond,
        waitingBytesMax,
        segmentBytes,
        purgeGap,
        checkInterval,
        other);
  }

  /** With snapshots after so many log bytes, and segments small enough that a purge frees some. */
  public ReplicaLimits withSnapshotLogBytes(long logBytes) {
    int segment = (int) Math.min(segmentBytes, Math.max(SEGMENT_BYTES_MIN, logBytes / 2));
    return new ReplicaLimits(
        electionMin,
        electionMax,
        logBytes,
        snapshotInterval,
        snapshotRetry,
        pullBytesPerSecond,
        waitingBytesMax,
        segment,
        purgeGap,
        checkInterval,
        groupCommit);
  }
}
