package io.rafttsdb.node.cluster.split;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ScaleGoal;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.node.shard.ShardTable;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the nodes of a new cluster from reporting ready until it has split its first shard, since
 * that pauses writes. Thread-safe.
 */
public final class FirstSplit {

  /** The split waits for every founder, and one may have died. */
  public static final Duration WAIT_MAX = Duration.ofMinutes(1);

  private final ShardTable table;
  private final ConfiguredScale configured;
  private final Duration waitMax;

  // Guarded by this.
  private @Nullable Deadline wait;
  private boolean isOver;

  public FirstSplit(ShardTable table, ConfiguredScale configured) {
    this(table, configured, WAIT_MAX);
  }

  FirstSplit(ShardTable table, ConfiguredScale configured, Duration waitMax) {
    this.waitMax = waitMax;
    this.table = table;
    this.configured = configured;
  }

  /**
   * As {@link ShardTable#notReadyReason}, for those who send clients here. The split itself needs
   * nodes that serve.
   */
  public String notReadyReason() {
    String reason = table.notReadyReason();
    return reason.isEmpty() && isAwaited(table.current())
        ? "the new cluster is creating its shards"
        : reason;
  }

  private synchronized boolean isAwaited(ShardMap shards) {
    if (!isOver && !shards.isEmpty()) {
      if (wait == null) {
        wait = Deadline.after(waitMax);
      }
      isOver =
          wait.isOver()
              || configured
                  .firstGoal(shards.members().all().size())
                  .filter(goal -> !shards.hasScaledOut() || isUnderWay(goal, shards.placement()))
                  .isEmpty();
    }
    return !isOver;
  }

  private static boolean isUnderWay(ScaleGoal first, Placement placement) {
    ShardSplit split = placement.split();
    return placement.goal().equals(first)
        && (placement.row(Placement.HOME_SHARD).isPresent()
            || (split != null && split.parent().shard() == Placement.HOME_SHARD));
  }
}
