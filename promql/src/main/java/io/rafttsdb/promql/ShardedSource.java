package io.rafttsdb.promql;

import io.rafttsdb.promql.value.PushedRow;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.util.List;

/**
 * The source of one query that is pushed down: computed in part by the shards, so that their
 * samples need not travel. Each series must be in exactly one shard. The evaluation may throw
 * {@link io.rafttsdb.promql.value.PushDownDeclined}.
 */
public interface ShardedSource extends SeriesSource {

  /** The text that the evaluated expression was parsed from. */
  String queryText();

  /** False if this source adds samples to the selection that the shards do not have. */
  boolean isStored(Selection selection);

  /** Whether the shards aggregate. Only that changes how sums are rounded, or is declined. */
  default boolean pushesAggregations() {
    return true;
  }

  /** Called if the query has an aggregation for the shards. */
  default void noteAggregation() {}

  /** Whether some shards pass their plain selections through {@link PromQl#computeColumns}. */
  default boolean pushesColumns() {
    return false;
  }

  /**
   * Called instead of {@link #select} if the query has something to push down. Each shard makes all
   * selections from one state, and passes them with the request to {@link PromQl#aggregate}.
   *
   * @param plainCount how many of the selections, from the first on, are also needed as series
   */
  Selected selectAndAggregate(List<Selection> selections, int plainCount, byte[] request);

  /**
   * What the shards have returned.
   *
   * @param series as from {@link #select}, for the plain selections
   * @param answers one from each shard. Their order decides how sums are rounded
   * @param rows of all shards
   * @param replacedCount how many series are missing because their shards have computed the rows
   */
  record Selected(
      List<List<SeriesView>> series,
      List<byte[]> answers,
      List<PushedRow> rows,
      long replacedCount) {
    public Selected(List<List<SeriesView>> series, List<byte[]> answers) {
      this(series, answers, List.of(), 0);
    }
  }
}
