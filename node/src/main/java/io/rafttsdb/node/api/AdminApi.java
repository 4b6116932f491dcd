package io.rafttsdb.node.api;

import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;

public record AdminApi(ShardTable table, boolean isEnabled) {

  public ShardMap shards() throws ApiError {
    requireEnabled();
    return ReadyShards.of(table);
  }

  public void requireEnabled() throws ApiError {
    if (!isEnabled) {
      throw new ApiError(
          ApiError.Type.DISABLED,
          "admin APIs disabled: start the node with --web.enable-admin-api, or with admin-api = true in its configuration file");
    }
  }
}
