package io.rafttsdb.storage.head.chunkfile;

import io.rafttsdb.storage.file.Leases;
import org.jspecify.annotations.Nullable;

/**
 * Epoch-based reclamation: defers freeing a resource until every reader that may have seen it has
 * left.
 *
 * <p>Readers enter the current epoch. Retiring a resource ends that epoch and starts the next. An
 * ended epoch is over once it has no readers and its predecessor is over; then its cleanup runs. So
 * a reader pins everything retired at the end of its epoch or later. Any thread may enter and
 * leave; {@link #retire} and {@link #close} must be called by one thread at a time.
 */
final class Epochs {

  private volatile @Nullable Epoch present = new Epoch();

  static final class Epoch {
    private final Leases leases = new Leases(this::over);
    private Runnable cleanup = () -> {};
    private @Nullable Epoch next;

    private void over() {
      cleanup.run();
      if (next != null) {
        next.leave();
      }
    }

    /** Call exactly once per successful enter. */
    void leave() {
      leases.release();
    }

    private void end(Runnable atEnd, @Nullable Epoch after) {
      cleanup = atEnd;
      next = after;
      leases.close();
    }
  }

  /** Enters the current epoch; returns null after close. */
  @Nullable Epoch enter() {
    while (true) {
      Epoch epoch = present;
      if (epoch == null || epoch.leases.acquire()) {
        return epoch;
      }
    }
  }

  /**
   * Runs the cleanup once, now or on the thread of the last reader to leave. The resource must
   * already be unreachable for readers that enter after this call.
   */
  void retire(Runnable cleanup) {
    Epoch ending = present;
    if (ending == null) {
      throw new IllegalStateException("cannot retire a resource after close");
    }
    Epoch next = new Epoch();
    if (!next.leases.acquire()) {
      throw new IllegalStateException("an epoch ended before it began");
    }
    present = next;
    ending.end(cleanup, next);
  }

  /** Refuses new readers, and runs the cleanup when the last one has left. */
  void close(Runnable cleanup) {
    Epoch ending = present;
    if (ending != null) {
      present = null;
      ending.end(cleanup, null);
    }
  }
}
