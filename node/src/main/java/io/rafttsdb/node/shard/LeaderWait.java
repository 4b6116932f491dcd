package io.rafttsdb.node.shard;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.raft.ShardReplica;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/**
 * Holds a request while a shard changes its leader, which is quicker than a sender's retry.
 * Thread-safe.
 */
public final class LeaderWait {

  /**
   * Longest wait for a new leader to become ready, which usually takes milliseconds. An election
   * plus this is less than the shortest sender timeout, 5 s.
   */
  public static final Duration READY_WAIT = Duration.ofMillis(1500);

  /** Enough for a transfer on a busy machine. */
  private static final Duration SUCCESSOR_WAIT = Duration.ofSeconds(3);

  /** During an outage, each replica that is asked delays the 503 this much. */
  private static final Duration OUTAGE_WAIT = Duration.ofMillis(500);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

  /** When a write first found no leader in a term. */
  private record Vacancy(long term, long sinceNanos) {}

  private final Map<Integer, Vacancy> vacancies = new ConcurrentHashMap<>();

  /**
   * Waits for the end of a transfer of leadership, which a follower can't tell from an election.
   * Returns whether there was one, and it has ended.
   */
  public boolean awaitSuccessor(ShardReplica replica, long deadlineNanos)
      throws InterruptedException {
    if (!isChanging(replica)) {
      return false;
    }
    pauseWhile(() -> isChanging(replica), OUTAGE_WAIT, deadlineNanos);
    pauseWhile(
        () -> replica.membership().isTransferring() || (isElecting(replica) && !isOutage(replica)),
        SUCCESSOR_WAIT.minus(OUTAGE_WAIT),
        deadlineNanos);
    return !isChanging(replica);
  }

  private static boolean isChanging(ShardReplica replica) {
    return replica.membership().isTransferring() || isElecting(replica);
  }

  /** A transfer begins a new term, which replicas without a majority can't. */
  private boolean isOutage(ShardReplica replica) {
    Vacancy now = new Vacancy(replica.status().term(), System.nanoTime());
    vacancies.merge(replica.shard(), now, (known, _) -> known.term == now.term ? known : now);
    long sinceNanos = vacancies.getOrDefault(replica.shard(), now).sinceNanos;
    return now.sinceNanos - sinceNanos > SUCCESSOR_WAIT.toNanos();
  }

  /** Whether a replica leads, after a wait if it is handing over or taking over. */
  static boolean leads(ShardReplica replica, Deadline deadline) throws InterruptedException {
    long deadlineNanos = deadline.endNanos();
    pauseWhile(replica.membership()::isTransferring, SUCCESSOR_WAIT, deadlineNanos);
    awaitReady(replica, deadlineNanos);
    return replica.isLeader();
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
  public static void awaitReady(ShardReplica replica, long deadlineNanos)
      throws InterruptedException {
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
      // Many writes wait at once, and must leave the CPU to the election.
      Pause.of(POLL_INTERVAL.plusNanos((System.nanoTime() - now) / 8));
    }
  }
}
