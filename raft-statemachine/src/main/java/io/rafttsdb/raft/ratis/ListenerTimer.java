package io.rafttsdb.raft.ratis;

import org.apache.ratis.server.RaftServer;

/**
 * Prevents a deadlock of Ratis 3.3.0. When a listener becomes a voter, Ratis waits for the end of
 * its election timer's thread while it holds the lock that this thread takes each time it wakes up.
 * Nothing needs that wait: a stopped timer starts no election. No public method skips it.
 */
public final class ListenerTimer {

  private ListenerTimer() {}

  /** Makes Ratis take a listener's timer for ended as soon as it stops it. */
  public static void release(RaftServer.Division division) {
    if (division.getInfo().isListener()) {
      RatisInternals.timerEnd(division).ifPresent(end -> end.complete(null));
    }
  }
}
