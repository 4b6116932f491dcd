package io.rafttsdb.node.ingest;

import io.rafttsdb.node.cluster.Pause;
import io.rafttsdb.raft.ShardReplica;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Holds a write while a shard changes its leader, which is quicker than a sender's retry. */
final class LeaderWait {

  /**
   * Longest wait for a new leader to become ready, which usually takes milliseconds. An election
   * plus this is less than the shortest sender timeout, 5 s.
   */
  static final Duration READY_WAIT = Duration.ofMillis(1500);

  /**
   * Enough for a transfer. During an outage, each replica that is asked delays the 503 this much.
   */
  private static final Duration SUCCESSOR_WAIT = Duration.ofMillis(500);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

  private LeaderWait() {}

  /**
   * Waits for the end of a transfer of leadership, which a follower can't tell from an election.
   */
  static void awaitSuccessor(ShardReplica replica, long deadlineNanos) throws InterruptedException {
    pauseWhile(
        () -> replica.membership().isTransferring() || isElecting(replica),
        SUCCESSOR_WAIT,
        deadlineNanos);
  }

  /** A replica that is arriving or has left knows no leader either. */
  private static boolean isElecting(ShardReplica replica) {
    return replica.leader() == null
        && !replica.isDismissed()
        && replica.membership().present().isVoter(replica.self());
  }

  /**
   * A new leader is ready once it has applied the earlier entries of the log, and a majority has
   * confirmed its state.
   */
  static void awaitReady(ShardReplica replica, long deadlineNanos) throws InterruptedException {
    pauseWhile(() -> !replica.takesWrites() && replica.isLeader(), READY_WAIT, deadlineNanos);
  }

  private static void pauseWhile(BooleanSupplier condition, Duration max, long deadlineNanos)
      throws InterruptedException {
    if (!condition.getAsBoolean()) {
      return;
    }
    long now = System.nanoTime();
    long endNanos = now + Math.min(max.toNanos(), deadlineNanos - now);
    while (condition.getAsBoolean() && System.nanoTime() - endNanos < 0) {
      Pause.of(POLL_INTERVAL);
    }
  }
}
