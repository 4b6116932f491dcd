package io.rafttsdb.node.rules;

/** Tells whether senders are still delivering what they buffered during an outage. Thread-safe. */
final class Backlog {

  /** Samples that are this old when they arrive were buffered. */
  private static final long OLD_MS = 60_000;

  /** Senders retry at least this often, so after so long without old samples none will come. */
  private static final long QUIET_MS = 60_000;

  /** Some senders always send old samples. */
  private static final long WAIT_MAX_MS = 10 * 60_000;

  private volatile long lastOldMs;

  /** Notes the oldest timestamp that has just been written. */
  void saw(long timestampMs, long nowMs) {
    if (timestampMs < nowMs - OLD_MS) {
      lastOldMs = nowMs;
    }
  }

  /** {@code outageMs} is when the outage ended, or 0 if there was none. */
  boolean isExpected(long outageMs, long nowMs) {
    return nowMs - outageMs < WAIT_MAX_MS && nowMs - Math.max(outageMs, lastOldMs) < QUIET_MS;
  }
}
