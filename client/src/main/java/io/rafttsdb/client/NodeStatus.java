package io.rafttsdb.client;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A node's status, as it sees itself.
 *
 * @param ready whether it can serve
 * @param reason what it is waiting for if it is not ready
 * @param series in the Heads of all shards; -1 until the node runs a replica
 * @param samples in the Heads of all shards; -1 until the node runs a replica
 * @param blocks of all shards; -1 until the node runs a replica
 * @param agreedIndex the last log index at which a majority was found to have the same state as
 *     this node; -1 if there is none yet
 * @param disk {@code room}, {@code low} or {@code full}
 * @param clock {@code fit}, {@code unfit}, {@code disputed} or {@code unknown}
 * @param shards in order; empty until the node runs a replica
 */
public record NodeStatus(
    String name,
    String version,
    boolean ready,
    String reason,
    long series,
    long samples,
    long blocks,
    long agreedIndex,
    String disk,
    String clock,
    List<ShardStatus> shards) {

  public NodeStatus {
    shards = List.copyOf(shards);
  }

  /**
   * The node's Raft state in one shard.
   *
   * @param role {@code leader}, {@code follower}, {@code listener}, {@code candidate} or {@code
   *     none}
   * @param leader name of the leader as this node knows it; empty if it knows none
   */
  public record ShardStatus(
      String role, String leader, long term, long commitIndex, long appliedIndex) {}

  static NodeStatus of(Json json) throws IOException {
    List<ShardStatus> shards = new ArrayList<>();
    for (Json shard : json.get("shards").items()) {
      Json leader = shard.get("leader");
      shards.add(
          new ShardStatus(
              shard.get("role").text(),
              leader.isNull() ? "" : leader.get("name").text(),
              shard.get("term").number().longValue(),
              shard.get("commitIndex").number().longValue(),
              shard.get("appliedIndex").number().longValue()));
    }
    return new NodeStatus(
        json.get("node").text(),
        json.get("version").text(),
        json.get("ready").truth(),
        json.get("reason").text(),
        json.get("series").numberOr(-1),
        json.get("samples").numberOr(-1),
        json.get("blocks").numberOr(-1),
        json.get("agreedIndex").numberOr(-1),
        json.get("disk").text(),
        json.get("clock").text(),
        shards);
  }
}
