package io.rafttsdb.raft.duty;

import io.rafttsdb.storage.api.RetentionFilter;

/**
 * The retention filters as the first shard has them. The other shards copy its settings with a
 * delay, and must not go on deleting for a filter that the operator has removed.
 */
@FunctionalInterface
public interface ClusterFilters {

  /**
   * Whether the cluster has this filter now; false if that can't be confirmed. May wait briefly.
   */
  boolean confirms(RetentionFilter filter) throws InterruptedException;
}
