package io.rafttsdb.raft;

import io.rafttsdb.raft.ReplicaFailure.Outcome;
import io.rafttsdb.raft.ReplicaFailure.Overloaded;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the entry of an import from coming between a write's comparison with the blocks and that
 * write's entry, which would then hide the imported values. Writes pass side by side, and an import
 * passes alone. Each holds the gate until its entry is applied or has failed. Thread-safe.
 */
public final class ImportGate {

  static final long NO_TERM = -1;

  private static final int WRITES_MAX = Integer.MAX_VALUE;

  /** How long new writes wait behind an import that itself waits for a slow write. */
  private static final Duration IMPORT_WAIT = Duration.ofSeconds(3);

  /** It is fair, or a steady stream of writes would keep an import out. */
  private final Semaphore permits = new Semaphore(WRITES_MAX, true);

  private final Supplier<@Nullable ReplicaFailure> whyNotWriting;
  private final LongSupplier readyTerm;

  /** {@code readyTerm} is the term in which this replica is a ready leader, or {@link #NO_TERM}. */
  ImportGate(Supplier<@Nullable ReplicaFailure> whyNotWriting, LongSupplier readyTerm) {
    this.whyNotWriting = whyNotWriting;
    this.readyTerm = readyTerm;
  }

  /** Call before the comparison. The deadline is a System.nanoTime. */
  public Pass enter(long deadlineNanos) throws TimeoutException, InterruptedException {
    if (!permits.tryAcquire(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)) {
      throw new TimeoutException("timed out waiting for an import to add its block; retry");
    }
    return new Pass(1);
  }

  /** Proposes an import once the writes under way have ended. It may block for seconds. */
  <T> CompletableFuture<T> alone(Supplier<CompletableFuture<T>> proposal) {
    try {
      if (permits.tryAcquire(WRITES_MAX, IMPORT_WAIT.toNanos(), TimeUnit.NANOSECONDS)) {
        try (Pass pass = new Pass(WRITES_MAX)) {
          return pass.append(proposal);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return CompletableFuture.failedFuture(
        new Overloaded("earlier writes are still under way; try again when the load is lower"));
  }

  /** The way of one entry through the gate. For one thread. */
  public final class Pass implements AutoCloseable {
    private final long term = readyTerm.getAsLong();
    private int held;

    private Pass(int held) {
      this.held = held;
    }

    /** Fails if the leader has changed since the pass began, since another may have imported. */
    public <T> CompletableFuture<T> append(Supplier<CompletableFuture<T>> entry) {
      if (term == NO_TERM || term != readyTerm.getAsLong()) {
        ReplicaFailure failure = whyNotWriting.get();
        return CompletableFuture.failedFuture(
            failure != null
                ? failure
                : new Unavailable("the leader has just changed; retry", Outcome.NOT_STORED));
      }
      CompletableFuture<T> result = entry.get();
      int taken = held;
      held = 0;
      var _ = result.whenComplete((_, _) -> permits.release(taken));
      return result;
    }

    /** Leaves the gate, unless an entry holds it now. */
    @Override
    public void close() {
      if (held > 0) {
        permits.release(held);
        held = 0;
      }
    }
  }
}
