package io.rafttsdb.raft;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys.Rpc;
import org.apache.ratis.util.TimeDuration;

/**
 * The timeout of a group's first election, which all groups of a server share. It is short, so that
 * a start is quick. But it also limits the wait for votes, and Ratis asks again at once. On a busy
 * machine those requests would take the time that the answers need, so it grows while an election
 * lasts. Thread-safe.
 */
final class FirstElections {
  static final Duration QUICK_MIN = Duration.ofMillis(300);
  static final Duration QUICK_MAX = Duration.ofMillis(700);

  private static final Duration BACK_OFF_MAX = Duration.ofSeconds(10);

  /**
   * Most votes that a node may ask for at once and still use the short timeout. Each needs an
   * fsync.
   */
  private static final int QUICK_VOTES_MAX = 16;

  private final RaftProperties properties;

  // Guarded by this.
  private final Map<Integer, Long> candidateSinceNanos = new HashMap<>();
  private TimeDuration usualMax;

  FirstElections(RaftProperties properties) {
    this.properties = properties;
    this.usualMax = Rpc.firstElectionTimeoutMax(properties);
  }

  /** Before a group with other voters starts. */
  synchronized void prepare(ReplicaLimits limits, int voters, int localReplicas) {
    boolean isCrowded = (voters - 1) * localReplicas > QUICK_VOTES_MAX;
    TimeDuration min = RatisProperties.duration(isCrowded ? limits.electionMin() : QUICK_MIN);
    usualMax =
        TimeDuration.max(
            usualMax, RatisProperties.duration(isCrowded ? limits.electionMax() : QUICK_MAX));
    // Other groups read both bounds without a lock. So the minimum only rises, and after the
    // maximum.
    Rpc.setFirstElectionTimeoutMax(properties, usualMax);
    Rpc.setFirstElectionTimeoutMin(
        properties, TimeDuration.max(min, Rpc.firstElectionTimeoutMin(properties)));
  }

  /** To be called regularly for each replica, and when it stops. */
  synchronized void observe(int shard, boolean isCandidate, long nowNanos) {
    if (isCandidate) {
      candidateSinceNanos.putIfAbsent(shard, nowNanos);
    } else if (candidateSinceNanos.remove(shard) == null) {
      return;
    }
    long longestNanos =
        candidateSinceNanos.values().stream().mapToLong(since -> nowNanos - since).max().orElse(0);
    Duration backedOff = Duration.ofNanos(Math.min(2 * longestNanos, BACK_OFF_MAX.toNanos()));
    Rpc.setFirstElectionTimeoutMax(
        properties, TimeDuration.max(usualMax, RatisProperties.duration(backedOff)));
  }
}
