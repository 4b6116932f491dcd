package io.rafttsdb.raft.ratis;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets concurrent callers share a barrier. One barrier runs at a time; callers that arrive
 * meanwhile share the next, since a barrier only covers what was committed before it began.
 */
public final class ReadBarrier {
  private final Supplier<CompletableFuture<Void>> start;
  private @Nullable CompletableFuture<Void> underWay; // guarded by this
  private @Nullable CompletableFuture<Void> next; // guarded by this

  public ReadBarrier(Supplier<CompletableFuture<Void>> start) {
    this.start = start;
  }

  /** Completes after a barrier that begins now or later. */
  public CompletableFuture<Void> join() {
    CompletableFuture<Void> mine = new CompletableFuture<>();
    synchronized (this) {
      if (underWay != null) {
        if (next == null) {
          next = mine;
        }
        return next;
      }
      underWay = mine;
    }
    begin(mine);
    return mine;
  }

  private void begin(CompletableFuture<Void> shared) {
    try {
      var _ = start.get().whenComplete((nothing, error) -> end(shared, error));
    } catch (RuntimeException e) {
      end(shared, e); // or all later callers would wait for this barrier
    }
  }

  private void end(CompletableFuture<Void> shared, @Nullable Throwable error) {
    CompletableFuture<Void> following;
    synchronized (this) {
      following = next;
      underWay = next;
      next = null;
    }
    if (following != null) {
      begin(following);
    }
    if (error == null) {
      shared.complete(null);
    } else {
      shared.completeExceptionally(error);
    }
  }
}
