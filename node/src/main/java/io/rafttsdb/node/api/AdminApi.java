package io.rafttsdb.node.api;

import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.ShardReplica;
import java.util.List;

public record AdminApi(ShardTable table, boolean isEnabled) {

  public ShardMap shards() throws ApiError {
    requireEnabled();
    return ReadyShards.of(table);
  }

  /** The shard that the request names, or all shards. */
  public List<ShardReplica> replicas(HttpRequest request) throws ApiError {
    ShardMap shards = shards();
    if (request.parameter(ShardTable.SHARD_PARAMETER) == null) {
      return shards.requireAllReplicas();
    }
    return List.of(
        table
            .replica(request)
            .orElseThrow(() ->
                ApiError.badParameter(
                    ShardTable.SHARD_PARAMETER,
                    "the cluster has " + shards.shardCount() + " shards")));
  }

  public void requireEnabled() throws ApiError {
    if (!isEnabled) {
      throw new ApiError(
          ApiError.Type.DISABLED,
          "admin APIs disabled: start the node with --web.enable-admin-api, or with admin-api = true in its configuration file");
    }
  }
}
