package io.rafttsdb.node.read;

import io.rafttsdb.storage.model.RequestBudget;
import java.util.concurrent.atomic.AtomicLong;

/** The part of a request's memory that one shard's answer holds. Thread-safe. */
final class Charges implements RequestBudget {

  private final RequestBudget request;
  private final AtomicLong held = new AtomicLong();

  Charges(RequestBudget request) {
    this.request = request;
  }

  @Override
  public void charge(long bytes) {
    request.charge(bytes);
    held.addAndGet(bytes);
  }

  @Override
  public void release(long bytes) {
    held.addAndGet(-bytes);
    request.release(bytes);
  }

  @Override
  public void checkDeadline() {
    request.checkDeadline();
  }

  long bytes() {
    return held.get();
  }

  void releaseAll() {
    request.release(held.getAndSet(0));
  }
}
