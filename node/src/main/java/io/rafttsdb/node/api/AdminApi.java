package io.rafttsdb.node.api;

import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.query.Reads;
import io.rafttsdb.node.shard.ReplicaSlot;
import io.rafttsdb.raft.ShardReplica;
import java.util.List;

public record AdminApi(ReplicaSlot slot, boolean isEnabled) {

  public List<ShardReplica> shards() throws ApiError {
    requireEnabled();
    return Reads.readyShards(slot);
  }

  /** The shard that the request names, or all shards. */
  public List<ShardReplica> shards(HttpRequest request) throws ApiError {
    List<ShardReplica> shards = shards();
    if (request.parameter(ReplicaSlot.SHARD_PARAMETER) == null) {
      return shards;
    }
    return List.of(
        slot.replica(request)
            .orElseThrow(() ->
                ApiError.badParameter(
                    ReplicaSlot.SHARD_PARAMETER, "the cluster has " + shards.size() + " shards")));
  }

  public void requireEnabled() throws ApiError {
    if (!isEnabled) {
      throw new ApiError(
          ApiError.Type.DISABLED,
          "admin APIs disabled: start the node with --web.enable-admin-api, or with admin-api = true in its configuration file");
    }
  }
}
