package io.rafttsdb.raft;

import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.jspecify.annotations.Nullable;

/**
 * A replica's status at one moment.
 *
 * @param leader as this node knows it, or null
 * @param commitIndex of the last entry known to be committed; -1 before any
 * @param appliedIndex of the last entry that queries see; -1 before any
 * @param snapshotIndex of the newest snapshot on this disk; -1 without one
 * @param ready whether this node can serve: {@code reason} is empty then
 * @param reason what it waits for, or why it can't
 * @param logFailed whether the log could not be written; it stays so until a restart
 * @param lifecycle of the Ratis division: RUNNING in a healthy replica
 */
public record ReplicaStatus(
    Role role,
    long term,
    @Nullable Member leader,
    long commitIndex,
    long appliedIndex,
    long snapshotIndex,
    boolean ready,
    String reason,
    boolean logFailed,
    String lifecycle) {

  public enum Role {
    LEADER,
    FOLLOWER,
    LISTENER,
    CANDIDATE,
    NONE;

    static Role of(RaftPeerRole role) {
      return switch (role) {
        case LEADER -> LEADER;
        case CANDIDATE -> CANDIDATE;
        case FOLLOWER -> FOLLOWER;
        case LISTENER -> LISTENER;
        default -> NONE;
      };
    }
  }
}
