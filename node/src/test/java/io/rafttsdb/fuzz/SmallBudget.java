package io.rafttsdb.fuzz;

import io.rafttsdb.promql.value.QueryException.QueryLimitExceeded;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.concurrent.atomic.AtomicLong;

/** A quarter of the fuzzer's heap, so only code that doesn't charge can run out of memory. */
final class SmallBudget implements RequestBudget {

  private static final long BYTES_MAX = 64 << 20;

  private final AtomicLong charged = new AtomicLong();

  @Override
  public void charge(long bytes) {
    if (charged.addAndGet(bytes) > BYTES_MAX) {
      throw new QueryLimitExceeded("the request needs more than " + BYTES_MAX + " bytes");
    }
  }

  @Override
  public void release(long bytes) {
    charged.addAndGet(-bytes);
  }

  @Override
  public void checkDeadline() {}
}
