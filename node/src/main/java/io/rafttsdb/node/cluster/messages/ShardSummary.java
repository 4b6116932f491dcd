package io.rafttsdb.node.cluster.messages;

import io.rafttsdb.node.text.JsonObject;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * What a node adds to its brief status once the cluster has a placement table, since its peers can
 * no longer assume that it has the same shards as they do.
 *
 * @param headBytes of each running replica, by shard; 0 for a sealed one
 * @param leaders member ids by shard. A node lists the shards that it leads; shard 0's leader lists
 *     all that it has heard of
 * @param up the names of the members that answer; empty except on shard 0's leader
 */
public record ShardSummary(
    Map<Integer, Long> headBytes, Map<Integer, String> leaders, Set<String> up) {
  public static final String FIELD = "shardView";
  public static final ShardSummary NONE = new ShardSummary(Map.of(), Map.of(), Set.of());

  public JsonObject toJson() {
    return new JsonObject()
        .with("headBytes", json(headBytes))
        .with("leaders", json(leaders))
        .with("up", List.copyOf(up));
  }

  private static JsonObject json(Map<Integer, ?> byShard) {
    JsonObject json = new JsonObject();
    byShard.forEach((shard, value) -> json.with(shard.toString(), value));
    return json;
  }

  static ShardSummary of(JsonObject json) throws IOException {
    return new ShardSummary(
        byShard(json.object("headBytes"), Long::valueOf),
        byShard(json.object("leaders"), id -> id),
        Set.copyOf(json.texts("up")));
  }

  private static <T> Map<Integer, T> byShard(JsonObject json, Function<String, T> parser) {
    Map<Integer, T> values = new TreeMap<>();
    json.texts().forEach((shard, text) -> values.put(Integer.valueOf(shard), parser.apply(text)));
    return values;
  }
}
