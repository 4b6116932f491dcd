package io.rafttsdb.node.shard;

import java.time.Duration;

/**
 * What a {@code scale-out} asked for. It stays in the table until it is reached or replaced.
 *
 * @param shards the number to reach
 * @param replicas becomes {@link Placement#replicas} after the last split, since a shard can't be
 *     split while it moves
 * @param pauseMax after which a split that has not switched is aborted
 * @param failure why the cluster has given up, or empty
 * @param firstRound if below {@code shards}, the cluster first splits into this many and spreads
 *     them, since a node can't hold all
 */
public record ScaleGoal(
    int shards, int replicas, Duration pauseMax, String failure, int firstRound) {

  public static final Duration PAUSE_MAX_DEFAULT = Duration.ofMinutes(5);

  /** Senders keep about two hours of samples. */
  public static final Duration PAUSE_MAX_LIMIT = Duration.ofHours(1);

  public static final ScaleGoal NONE = new ScaleGoal(0, Placement.ALL_NODES, PAUSE_MAX_DEFAULT, "");

  /** A goal that takes one round. */
  public ScaleGoal(int shards, int replicas, Duration pauseMax, String failure) {
    this(shards, replicas, pauseMax, failure, shards);
  }

  public ScaleGoal withFirstRound(int changed) {
    return new ScaleGoal(shards, replicas, pauseMax, failure, changed);
  }

  public ScaleGoal withPauseMax(Duration changed) {
    return new ScaleGoal(shards, replicas, changed, failure, firstRound);
  }

  /** What the splits of the present round lead to. */
  public ScaleGoal round() {
    return new ScaleGoal(firstRound, replicas, pauseMax, failure);
  }

  /** Meanwhile shards differ in size, so balancing their numbers could overfill a node. */
  public boolean isInLastRound() {
    return isPending() && firstRound == shards;
  }

  public boolean isPending() {
    return shards > 0 && failure.isEmpty();
  }

  /** Shard 0 stays on every node, so it hands its series on before there can be fewer copies. */
  public boolean splits(ShardRow row) {
    return row.piece().count() < shards
        || (row.shard() == Placement.HOME_SHARD && replicas != Placement.ALL_NODES);
  }

  public int childrenOf(ShardRow row) {
    return shards / row.piece().count();
  }

  public ScaleGoal failed(String reason) {
    return new ScaleGoal(shards, replicas, pauseMax, reason);
  }
}
