package io.rafttsdb.raft;

import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Why a replica could not do what it was asked. Expected while running; has no stack trace. */
@SuppressWarnings("serial") // never serialized
public abstract sealed class ReplicaFailure extends Exception {
  private ReplicaFailure(String message, @Nullable Throwable cause) {
    super(message, cause, false, false);
  }

  /** Waits for what this node has proposed as the leader, and throws its failure as it is. */
  public static <T> T await(Future<T> proposed, Duration limit)
      throws ReplicaFailure, TimeoutException, InterruptedException {
    try {
      return proposed.get(limit.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof ReplicaFailure failure) {
        throw failure;
      }
      throw new IllegalStateException("expected a failure of the replica", e);
    }
  }

  /** This node is not the leader, so it accepts no writes. Nothing was stored. */
  public static final class NotLeader extends ReplicaFailure {
    private final @Nullable Member leader;

    public NotLeader(@Nullable Member leader) {
      super(leader == null ? "no leader is known" : "the leader is " + leader.name(), null);
      this.leader = leader;
    }

    /** The leader as this node knows it, or null. */
    public @Nullable Member leader() {
      return leader;
    }
  }

  /** A temporary failure; the request may be retried, here or elsewhere. */
  public static final class Unavailable extends ReplicaFailure {
    private final Outcome outcome;

    Unavailable(String reason, Outcome outcome, @Nullable Throwable cause) {
      super(reason, cause);
      this.outcome = outcome;
    }

    Unavailable(String reason, Outcome outcome) {
      this(reason, outcome, null);
    }

    public Outcome outcome() {
      return outcome;
    }
  }

  /**
   * Too many bytes are already queued, or another change came first. Nothing was stored; try again
   * later.
   */
  public static final class Overloaded extends ReplicaFailure {
    Overloaded(String reason) {
      super(reason, null);
    }
  }

  /** The request exceeds the size of a log entry. Nothing was stored, and a retry can't succeed. */
  public static final class TooLarge extends ReplicaFailure {
    TooLarge(long bytes, long bytesMax) {
      super(
          String.format(
              Locale.ROOT,
              "the request takes %s bytes in the log, which exceeds the limit of %s: send"
                  + " fewer samples at a time",
              bytes,
              bytesMax),
          null);
    }
  }

  /** What became of a request that failed. */
  public enum Outcome {
    /** It was not stored and will not be. */
    NOT_STORED,
    /** It reached this node's log and may still be committed. */
    UNKNOWN
  }
}
