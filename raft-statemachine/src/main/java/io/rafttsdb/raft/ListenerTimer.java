package io.rafttsdb.raft;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.server.RaftServer;

/**
 * Prevents a deadlock of Ratis 3.3.0. When a listener becomes a voter, Ratis waits for the end of
 * its election timer's thread while it holds the lock that this thread takes each time it wakes up.
 * Nothing needs that wait: a stopped timer starts no election. No public method skips it.
 */
final class ListenerTimer {

  private ListenerTimer() {}

  /** Makes Ratis take a listener's timer for ended as soon as it stops it. */
  static void release(RaftServer.Division division) {
    if (division.getInfo().isListener()) {
      endOf(division).ifPresent(end -> end.complete(null));
    }
  }

  /** What Ratis waits for; empty while no timer runs. */
  static Optional<CompletableFuture<?>> endOf(RaftServer.Division division) {
    return RatisInternals.electionTimer(division)
        .map(each -> (CompletableFuture<?>) RatisInternals.field(each, "stopped"));
  }
}
