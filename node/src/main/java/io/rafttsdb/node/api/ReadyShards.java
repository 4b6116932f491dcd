package io.rafttsdb.node.api;

import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;

/** Gives an API request its shards, or refuses it while Raft is not running on this node. */
public final class ReadyShards {

  private ReadyShards() {}

  public static ShardMap of(ShardTable table) throws ApiError {
    ShardMap shards = table.current();
    if (shards.isEmpty()) {
      throw ApiError.unavailable(table.refusal());
    }
    return shards;
  }
}
