package io.rafttsdb.promql;

import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.util.List;

/**
 * The source of one query whose aggregations are pushed down: computed in the shards, so that their
 * series need not travel. Each series must be in exactly one shard. The evaluation may throw {@link
 * io.rafttsdb.promql.value.PushDownDeclined}.
 */
public interface ShardedSource extends SeriesSource {

  /** The text that the evaluated expression was parsed from. */
  String queryText();

  /** False if this source adds samples to the selection that the shards do not have. */
  boolean isStored(Selection selection);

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
   */
  record Selected(List<List<SeriesView>> series, List<byte[]> answers) {}
}
