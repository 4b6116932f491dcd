package io.rafttsdb.node.cluster.messages;

import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.text.JsonObject;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;

/**
 * A peer's parsed status, with the round-trip time. Until its replica runs, the role is "none" and
 * the applied index -1. A Head limit of 0 means that the node reported none.
 */
public record NodeState(
    String incarnation,
    String role,
    boolean isReady,
    long appliedIndex,
    boolean hasRoom,
    long headLimitBytes,
    int priority,
    long timeMs,
    long arrivedNanos,
    Duration roundTrip,
    ShardSummary shards) {

  public static final long NO_TIME = Long.MIN_VALUE;

  public boolean runs() {
    return !role.equals("none");
  }

  /** A node without a placement table runs all shards or none. */
  public boolean runs(int shard) {
    return runs() && (shards.equals(ShardSummary.NONE) || shards.headBytes().containsKey(shard));
  }

  /** Reads an answer; nodes of earlier releases leave fields out. */
  static NodeState parse(byte[] status, long askedNanos, long arrivedNanos) throws IOException {
    JsonObject json = JsonObject.parse(status);
    Map<String, String> fields = json.texts();
    String timeMs = fields.get("timeMs");
    return new NodeState(
        fields.getOrDefault("incarnation", ""),
        fields.getOrDefault("role", ""),
        fields.getOrDefault("ready", "true").equals("true"),
        Long.parseLong(fields.getOrDefault("appliedIndex", "-1")),
        fields.getOrDefault("disk", "room").equals("room"),
        Long.parseLong(fields.getOrDefault("headBytesMax", "0")),
        Integer.parseInt(
            fields.getOrDefault("leaderPriority", "" + NodeConfig.LEADER_PRIORITY_DEFAULT)),
        timeMs == null ? NO_TIME : Long.parseLong(timeMs),
        arrivedNanos,
        Duration.ofNanos(arrivedNanos - askedNanos),
        json.has(ShardSummary.FIELD)
            ? ShardSummary.of(json.object(ShardSummary.FIELD))
            : ShardSummary.NONE);
  }
}
