package io.rafttsdb.node.ingest;

import io.rafttsdb.storage.model.RequestBudget;

/** A budget with a fixed limit, whose deadline can be made to pass. For one thread. */
public final class CountingBudget implements RequestBudget {

  /** The memory or the time is used up. */
  public static final class UsedUp extends RuntimeException {
    private static final long serialVersionUID = 1L;

    UsedUp(String what) {
      super(what);
    }
  }

  private final long bytesMax;
  private boolean isLate;
  private long used;
  private long total;

  public CountingBudget(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  public static CountingBudget timedOut() {
    CountingBudget budget = new CountingBudget(Long.MAX_VALUE);
    budget.isLate = true;
    return budget;
  }

  public long used() {
    return used;
  }

  /** All charges, released or not. */
  public long total() {
    return total;
  }

  @Override
  public void charge(long bytes) {
    if (used + bytes > bytesMax) {
      throw new UsedUp("memory");
    }
    used += bytes;
    total += bytes;
  }

  @Override
  public void release(long bytes) {
    used -= bytes;
  }

  @Override
  public void checkDeadline() {
    if (isLate) {
      throw new UsedUp("time");
    }
  }
}
