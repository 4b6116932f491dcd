package io.rafttsdb.node.read;

import io.rafttsdb.node.admission.ScopedBudget;
import io.rafttsdb.storage.model.BudgetScope;
import java.util.function.Function;

/** One shard's result, with the memory, files or connection that it holds until it is closed. */
public final class ShardAnswer<T> implements AutoCloseable {

  private final T result;
  private final ShardMoment moment;
  private final ScopedBudget charges;
  private final Runnable release;
  private boolean isClosed;

  ShardAnswer(T result, ShardMoment moment, ScopedBudget charges, Runnable release) {
    this.result = result;
    this.moment = moment;
    this.charges = charges;
    this.release = release;
  }

  public T result() {
    return result;
  }

  /** An answer with a part of the result, to be closed in place of this one. */
  <U> ShardAnswer<U> map(Function<T, U> part) {
    return new ShardAnswer<>(part.apply(result), moment, charges, release);
  }

  ShardMoment moment() {
    return moment;
  }

  /** Closes an answer whose result holds only memory, and charges that to a scope instead. */
  public T moveTo(BudgetScope scope) {
    long bytes = charges.chargedBytes();
    close();
    scope.charge(bytes);
    return result;
  }

  /** Idempotent. */
  @Override
  public void close() {
    if (!isClosed) {
      isClosed = true;
      release.run();
      charges.close();
    }
  }
}
