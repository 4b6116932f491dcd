package io.rafttsdb.raft.admission;

import java.time.Duration;

/**
 * When writes wait to share a log entry.
 *
 * @param entriesPerSecond the budget of a node, for all of its replicas together
 * @param waitMax the longest wait, even if that exceeds the budget; zero if no write ever waits
 */
public record GroupCommit(int entriesPerSecond, Duration waitMax) {

  public static final GroupCommit DEFAULT = new GroupCommit(150, Duration.ofMillis(70));

  public GroupCommit {
    if (entriesPerSecond < 1 || waitMax.isNegative()) {
      throw new IllegalArgumentException(
          "invalid group commit: " + entriesPerSecond + " entries a second, wait of " + waitMax);
    }
  }

  /** The time between one shard's entries. Followers pay for entries too, so all replicas count. */
  public long intervalNanos(int localReplicas) {
    return Math.min(
        waitMax.toNanos(), Duration.ofSeconds(localReplicas).toNanos() / entriesPerSecond);
  }
}
