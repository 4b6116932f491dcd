package io.rafttsdb.node.read;

import io.rafttsdb.node.admission.ScopedBudget;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.SampleChanges.Mark;
import io.rafttsdb.storage.model.RequestBudget;
import org.jspecify.annotations.Nullable;

/**
 * An operation as one shard is asked it.
 *
 * @param since the shard's mark in a cached result, if the caller wants to know what has changed
 */
record Question<T>(
    ShardOperation<T> operation,
    @Nullable UserLabel label,
    @Nullable Mark since,
    RequestBudget budget) {

  ShardAnswer<T> answerFrom(ShardReader shard) {
    ScopedBudget charges = new ScopedBudget(budget);
    Mark mark = shard.mark();
    T result;
    try {
      result = operation.run(new ShardView(shard, label), charges);
    } catch (RuntimeException e) {
      charges.close();
      throw e;
    }
    long index = operation.index(result);
    ShardMoment moment =
        new ShardMoment(
            index < 0 ? mark.index() : index,
            mark,
            since == null ? Long.MIN_VALUE : shard.changedFromMs(since),
            ShardMoment.Phase.of(shard));
    return new ShardAnswer<>(result, moment, charges, () -> operation.close(result));
  }
}
