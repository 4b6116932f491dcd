package io.rafttsdb.client;

import java.time.Duration;
import java.util.Locale;

/**
 * How a {@link SampleWriter} batches and sends.
 *
 * @param lanes the most concurrent requests. Samples of one series, and samples that are more than
 *     five minutes apart, never overtake each other
 * @param batchSamplesMax the most samples in a request; at most 10,000 are used
 * @param linger how long a sample waits for others to fill its request
 * @param pendingMax the most samples that are queued or in flight. Every 8 buckets of a native
 *     histogram and every exemplar count as one more sample
 * @param whenFull what a write does at that limit
 * @param deadline for a request including its retries; after it, the outcome of its samples is
 *     unknown
 */
public record WriterOptions(
    int lanes,
    int batchSamplesMax,
    Duration linger,
    int pendingMax,
    WhenFull whenFull,
    Duration deadline) {

  /** What a write does while {@code pendingMax} samples are pending. */
  public enum WhenFull {
    /** Waits for room. */
    BLOCK,
    /** Throws {@link BufferFull}; the sample is not queued. */
    FAIL
  }

  public static final WriterOptions DEFAULT =
      new WriterOptions(
          4, 2_000, Duration.ofMillis(100), 100_000, WhenFull.BLOCK, Duration.ofMinutes(1));

  public WriterOptions {
    if (lanes < 1 || batchSamplesMax < 1 || pendingMax < 1) {
      throw new IllegalArgumentException(
          String.format(
              Locale.ROOT,
              "invalid writer options: %s lanes, %s samples per request, %s pending"
                  + " samples, expected at least 1 of each",
              lanes,
              batchSamplesMax,
              pendingMax));
    }
    if (linger.isNegative() || deadline.isNegative() || deadline.isZero()) {
      throw new IllegalArgumentException(
          String.format(
              Locale.ROOT,
              "linger %s and deadline %s, expected at least 0 and more than 0",
              linger,
              deadline));
    }
  }
}
