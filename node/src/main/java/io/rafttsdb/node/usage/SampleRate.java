package io.rafttsdb.node.usage;

/** A moving average of samples a second. Not thread-safe. */
final class SampleRate {
  /** The average's time constant. */
  private static final double RATE_MS = 60_000;

  /** A first write stands for one scrape interval. */
  private static final long FIRST_WRITE_MS = 15_000;

  private final long firstMs;
  private long lastMs;
  private double decayed;

  SampleRate(long nowMs) {
    firstMs = nowMs;
    lastMs = nowMs;
  }

  void add(long samples, long nowMs) {
    decayed = decayedAt(nowMs) + (double) samples;
    lastMs = nowMs;
  }

  long lastMs() {
    return lastMs;
  }

  private double decayedAt(long nowMs) {
    return decayed * Math.exp(Math.min(0, lastMs - nowMs) / RATE_MS);
  }

  double perSecond(long nowMs) {
    return 1000
        * decayedAt(nowMs)
        / (-RATE_MS * Math.expm1(-Math.max(FIRST_WRITE_MS, nowMs - firstMs) / RATE_MS));
  }
}
