package io.rafttsdb.node.shard;

import java.time.Duration;

/**
 * What the last {@code scale-out} asked for.
 *
 * @param shards the number to reach
 * @param pauseMax after which a split that has not switched is aborted
 * @param failure why the cluster has given up, or empty
 */
public record ScaleGoal(int shards, Duration pauseMax, String failure) {

  public static final Duration PAUSE_MAX_DEFAULT = Duration.ofMinutes(5);

  public static final ScaleGoal NONE = new ScaleGoal(0, PAUSE_MAX_DEFAULT, "");

  public ScaleGoal failed(String reason) {
    return new ScaleGoal(shards, pauseMax, reason);
  }
}
