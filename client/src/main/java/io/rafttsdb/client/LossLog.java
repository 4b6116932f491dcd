package io.rafttsdb.client;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Logs the samples that a {@link SampleWriter} could not store: the first one at once, and then a
 * summary every {@link #INTERVAL} for as long as there are more. Thread-safe.
 */
final class LossLog {

  static final Duration INTERVAL = Duration.ofSeconds(10);

  private static final int EXAMPLE_LENGTH_MAX = 1_000;

  private final Consumer<String> log;
  private final Executor afterInterval;

  // Guarded by this.
  private long refused;
  private long unknown;
  private String example = "";
  private boolean isThrottled;

  LossLog(Consumer<String> log, Executor afterInterval) {
    this.log = log;
    this.afterInterval = afterInterval;
  }

  /** Notes a sample that was not acknowledged. */
  synchronized void add(Pending.OfSample sample, SampleOutcome outcome) {
    if (refused + unknown == 0) {
      String reason =
          outcome instanceof SampleOutcome.Refused refusal
              ? refusal.reason()
              : ((SampleOutcome.Unknown) outcome).lastError();
      example =
          oneLine(sample.series().toString())
              + " at "
              + sample.sample().timestampMs()
              + ": "
              + oneLine(reason);
    }
    if (outcome instanceof SampleOutcome.Refused) {
      refused++;
    } else {
      unknown++;
    }
    if (!isThrottled) {
      reportAndThrottle();
    }
  }

  private static String oneLine(String text) {
    return text.substring(0, Math.min(text.length(), EXAMPLE_LENGTH_MAX))
        .replaceAll("\\p{Cc}", " ");
  }

  private synchronized void reportAndThrottle() {
    isThrottled = refused + unknown > 0;
    if (isThrottled) {
      report();
      afterInterval.execute(this::reportAndThrottle);
    }
  }

  /** Logs what has not been logged yet. */
  synchronized void report() {
    if (refused + unknown > 0) {
      log.accept(
          "failed to write samples to raft-tsdb: "
              + refused
              + " refused, "
              + unknown
              + " with an unknown outcome; the first was "
              + example);
      refused = 0;
      unknown = 0;
    }
  }
}
