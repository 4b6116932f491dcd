package io.rafttsdb.node.admission;

import io.rafttsdb.storage.model.RequestBudget;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A request's budget as one step of the request sees it. Closing it releases what the step still
 * has charged, however the step ended. Thread-safe.
 */
public final class ScopedBudget implements RequestBudget, AutoCloseable {

  private final RequestBudget request;
  private final AtomicLong chargedBytes = new AtomicLong();

  public ScopedBudget(RequestBudget request) {
    this.request = request;
  }

  @Override
  public void charge(long bytes) {
    request.charge(bytes);
    chargedBytes.addAndGet(bytes);
  }

  @Override
  public void release(long bytes) {
    chargedBytes.addAndGet(-bytes);
    request.release(bytes);
  }

  @Override
  public void checkDeadline() {
    request.checkDeadline();
  }

  public long chargedBytes() {
    return chargedBytes.get();
  }

  /** Leaves what has been charged so far with the request, as the step's result outlives it. */
  public void keep() {
    chargedBytes.set(0);
  }

  @Override
  public void close() {
    request.release(chargedBytes.getAndSet(0));
  }
}
