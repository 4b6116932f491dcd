package io.rafttsdb.promql;

import io.rafttsdb.storage.model.RequestBudget;

/** Refuses nothing. For one thread. */
final class CountingBudget implements RequestBudget {

  long peakBytes;

  /** Of the deadline: one for each node of a query, and one for 65,536 units of work. */
  int checks;

  private long chargedBytes;

  @Override
  public void charge(long bytes) {
    chargedBytes += bytes;
    peakBytes = Math.max(peakBytes, chargedBytes);
  }

  @Override
  public void release(long bytes) {
    chargedBytes -= bytes;
  }

  @Override
  public void checkDeadline() {
    checks++;
  }
}
