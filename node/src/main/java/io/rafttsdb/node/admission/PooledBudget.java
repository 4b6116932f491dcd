package io.rafttsdb.node.admission;

import io.rafttsdb.storage.model.RequestBudget;

/**
 * The budget of one request: a share of a {@link MemoryPool}, and a {@link Deadline}. Closing it
 * gives the whole share back. Thread-safe.
 *
 * <p>{@link #charge} throws {@link MemoryRefused}; {@link #checkDeadline} throws {@link
 * RequestTimedOut} or {@link RequestCanceled}.
 */
public record PooledBudget(MemoryPool.Share memory, Deadline deadline)
    implements RequestBudget, AutoCloseable {

  @Override
  public void charge(long bytes) {
    memory.add(bytes);
  }

  @Override
  public void release(long bytes) {
    memory.remove(bytes);
  }

  @Override
  public void checkDeadline() {
    deadline.check();
  }

  @Override
  public void close() {
    memory.close();
  }
}
