package io.rafttsdb.node.shard;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.time.Duration;
import java.util.List;

/**
 * What a running replica reports for the judgment of its health.
 *
 * @param dueIndex what it had applied {@link #LAG_MAX} ago, and expects of its followers
 * @param unreadableBlocks how many blocks it can neither read nor rebuild
 * @param unreadable the ULIDs of the first {@link #NAMED_MAX} of them
 * @param fetchedBytes grows while it downloads or verifies a snapshot or a block; -1 if unknown
 */
public record ReplicaCondition(
    long dueIndex,
    long leaderSilenceMs,
    long unreadableBlocks,
    List<String> unreadable,
    long fetchedBytes,
    @JsonProperty("diskFull") boolean isDiskFull) {

  /** A replica keeps up if it is at most this far behind its leader. */
  public static final Duration LAG_MAX = Duration.ofSeconds(10);

  public static final int NAMED_MAX = 16;

  /** Whether this replica is known to lack a block that the other has. */
  public boolean lacksABlockOf(ReplicaCondition other) {
    return unreadableBlocks > other.unreadableBlocks
        || (other.unreadable.size() == other.unreadableBlocks
            && !other.unreadable.containsAll(unreadable));
  }
}
