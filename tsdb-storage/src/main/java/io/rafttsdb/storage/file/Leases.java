package io.rafttsdb.storage.file;

import java.util.concurrent.atomic.AtomicLong;

/**
 * A reference count for a resource that is disposed of once it is closed and has no readers.
 * Thread-safe.
 *
 * <pre>
 *   state            acquire     release                close
 *   open, n leases   n + 1       n - 1                  closed, n leases (dispose if n = 0)
 *   closed, n > 0    refused     n - 1, dispose at 0    nothing
 *   disposed         refused     (can't be)             nothing
 * </pre>
 */
public final class Leases {

  private static final long CLOSED = 1L << 62;

  private final AtomicLong state = new AtomicLong();
  private final Runnable dispose;

  /** {@code dispose} runs once, on the thread of the last release or of the close. */
  public Leases(Runnable dispose) {
    this.dispose = dispose;
  }

  public boolean acquire() {
    long present;
    do {
      present = state.get();
      if ((present & CLOSED) != 0) {
        return false;
      }
    } while (!state.compareAndSet(present, present + 1));
    return true;
  }

  public void release() {
    if (state.decrementAndGet() == CLOSED) {
      dispose.run();
    }
  }

  public void close() {
    long before = state.getAndUpdate(present -> present | CLOSED);
    if (before == 0) {
      dispose.run();
    }
  }
}
