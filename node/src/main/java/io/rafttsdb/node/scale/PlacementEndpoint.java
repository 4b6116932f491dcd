package io.rafttsdb.node.scale;

import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.text.JsonObject;
import java.util.Map;

/** Shows the placement table as this node has applied it, so that it answers without a majority. */
public record PlacementEndpoint(ShardTable table) {

  public static final String PATH = "/api/v1/cluster/placement";

  public void register(Router.Builder router) {
    router.get(PATH, _ -> placement());
  }

  private HttpReply placement() {
    ShardMap shards = table.current();
    if (shards.isEmpty()) {
      return HttpReply.unavailable(table.refusal());
    }
    Placement placement = shards.placement();
    ClusterView view = new ClusterView(placement, shards.members(), Map.of());
    return HttpReply.json(
        new JsonObject()
            .with("revision", placement.revision())
            .with("shards", placement.rows(), row -> row(view, row)));
  }

  private static JsonObject row(ClusterView view, ShardRow row) {
    return new JsonObject()
        .with("shard", row.shard())
        .with("piece", row.piece().index())
        .with("of", row.piece().count())
        .with("wanted", row.wanted().stream().map(view::nameOf).toList())
        .with("holders", row.holders().stream().map(view::nameOf).toList());
  }
}
