package io.rafttsdb.node.ingest;

import io.rafttsdb.storage.model.RequestBudget;
import java.util.function.LongConsumer;

/**
 * Adds up small charges and passes them on to a budget in steps, so that an inner loop pays only an
 * addition. It also checks the deadline as the work adds up. For one thread.
 */
public final class BudgetMeter {

  static final int STEP_BYTES = 16 << 10;

  /** More than this is given back when it is no longer used. */
  private static final int SPARE_BYTES_MAX = 256 << 10;

  private static final int WORK_BETWEEN_CHECKS = 256 << 10;

  private final RequestBudget budget;
  private long used;
  private long charged; // at least used
  private long workLeft = WORK_BETWEEN_CHECKS;

  public BudgetMeter(RequestBudget budget) {
    this.budget = budget;
  }

  public static BudgetMeter unlimited() {
    return new BudgetMeter(RequestBudget.UNLIMITED);
  }

  /** Charges the growth of a buffer to a budget, and releases a negative one. */
  public static LongConsumer growthOf(RequestBudget budget) {
    return bytes -> {
      if (bytes >= 0) {
        budget.charge(bytes);
      } else {
        budget.release(-bytes);
      }
    };
  }

  /** Accounts for memory that is about to be allocated, and for the work of filling it. */
  public void charge(long bytes) {
    if (used + bytes > charged) {
      long more = used + bytes - charged + STEP_BYTES;
      budget.charge(more);
      charged += more;
    }
    used += bytes;
    work(bytes);
  }

  /** Accounts for work that takes about as long as reading this many bytes. */
  public void work(long bytes) {
    workLeft -= bytes;
    if (workLeft < 0) {
      workLeft = WORK_BETWEEN_CHECKS;
      budget.checkDeadline();
    }
  }

  /** What is charged now; a mark for {@link #releaseTo}. */
  public long used() {
    return used;
  }

  /** Releases everything that was charged since {@link #used} returned the mark. */
  public void releaseTo(long mark) {
    used = mark;
    if (charged - used > SPARE_BYTES_MAX) {
      budget.release(charged - used);
      charged = used;
    }
  }

  /** Releases everything. The meter may be used again. */
  public void releaseAll() {
    budget.release(charged);
    charged = 0;
    used = 0;
  }
}
