package io.rafttsdb.raft.ratis;

import java.time.Duration;
import org.apache.ratis.protocol.RaftGroupId;
import org.jspecify.annotations.Nullable;

/**
 * Spaces a node's rounds of pre-votes while their answers are late. Otherwise every replica without
 * a leader asks all voters every two seconds, and those questions keep the answers late. Times are
 * those of System.nanoTime. Thread-safe.
 */
final class CampaignPace {
  /**
   * An answer that takes longer would hardly be in time for the vote itself. Also how long a round
   * may take to send its questions.
   */
  static final long SLOW_NANOS = Duration.ofSeconds(1).toNanos();

  static final long PAUSE_NANOS_MAX = Duration.ofSeconds(12).toNanos();

  // Guarded by this.
  private long pauseNanos;
  private @Nullable RaftGroupId campaigning;
  private long sinceNanos;
  private boolean wasPrompt;

  synchronized boolean mayAsk(RaftGroupId group, long nowNanos) {
    if (campaigning == null || nowNanos - sinceNanos >= pauseNanos) {
      pauseNanos =
          nowNanos - sinceNanos > 3 * PAUSE_NANOS_MAX ? 0 : pauseNanos; // of an earlier shortage
      wasPrompt = false;
      campaigning = group;
      sinceNanos = nowNanos;
    }
    return group.equals(campaigning) && nowNanos - sinceNanos < SLOW_NANOS;
  }

  /**
   * Notes that a question was answered, failed or was given up. If others of its round were prompt,
   * the peer is down.
   */
  synchronized void ended(long startNanos, long nowNanos) {
    if (nowNanos - startNanos < SLOW_NANOS) {
      wasPrompt = true;
      pauseNanos = pauseNanos < 2 * SLOW_NANOS ? 0 : pauseNanos / 2;
    } else if (!wasPrompt) {
      pauseNanos = Math.clamp(2 * pauseNanos, SLOW_NANOS, PAUSE_NANOS_MAX);
    }
  }
}
