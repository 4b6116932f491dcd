package io.rafttsdb.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lets the storage ask about its Raft group, which can only start after the storage has been
 * loaded. Until then the group has no other members, and waits for nobody. Thread-safe.
 */
final class GroupHandle {

  private record Running(RaftGroupClient raft, RaftGroupAdmin membership) {}

  private final Member self;
  private volatile @Nullable Running running;

  GroupHandle(Member self) {
    this.self = self;
  }

  /** Call once, when Ratis runs the group. */
  void started(RaftGroupClient raft, RaftGroupAdmin membership) {
    running = new Running(raft, membership);
  }

  /** The other members, which may be asked for blocks. */
  List<Member> blockSources() {
    Running group = running;
    return group == null ? List.of() : group.raft.blockSources();
  }

  /** Whether the group lacks a voter until this replica is complete. */
  boolean awaitsSelf() {
    Running group = running;
    return group != null && group.membership.present().awaits(self);
  }
}
