package io.rafttsdb.node.cluster.messages;

import static java.util.Objects.requireNonNullElse;

import java.time.Duration;

/**
 * A peer's parsed status, with the round-trip time. Until its replica runs, the role is "none" and
 * the applied index -1.
 */
public record NodeState(
    String incarnation,
    String role,
    boolean isReady,
    boolean isStopping,
    long appliedIndex,
    boolean hasRoom,
    boolean isClockOff,
    long headLimitBytes,
    int priority,
    long timeMs,
    long arrivedNanos,
    Duration roundTrip,
    ShardSummary shards) {

  public boolean runs() {
    return !role.equals("none");
  }

  /** A node of release 0.4.0 that has no placement table names no shards, and runs all or none. */
  public boolean runs(int shard) {
    return runs() && (shards.equals(ShardSummary.NONE) || shards.headBytes().containsKey(shard));
  }

  static NodeState of(BriefStatus status, long askedNanos, long arrivedNanos) {
    return new NodeState(
        requireNonNullElse(status.incarnation(), ""),
        status.role(),
        status.ready(),
        status.stopping(),
        status.appliedIndex(),
        status.disk().equals("room"),
        status.clock().equals("unfit"),
        status.headBytesMax(),
        status.leaderPriority(),
        status.timeMs(),
        arrivedNanos,
        Duration.ofNanos(arrivedNanos - askedNanos),
        requireNonNullElse(status.shardView(), ShardSummary.NONE));
  }
}
