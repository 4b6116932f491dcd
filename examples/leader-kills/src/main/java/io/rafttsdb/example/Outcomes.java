package io.rafttsdb.example;

import io.rafttsdb.client.SampleOutcome;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;

/** The outcome that the writer reported for each reading. Thread-safe. */
final class Outcomes {

  private final BitTable acknowledged;
  private final BitTable unknown;
  private final BitTable refused;
  private final LongAdder repeated = new LongAdder();
  private final AtomicReference<String> refusal = new AtomicReference<>("");

  Outcomes(long size) {
    this.acknowledged = new BitTable(size);
    this.unknown = new BitTable(size);
    this.refused = new BitTable(size);
  }

  void settle(long number, SampleOutcome outcome) {
    boolean isFirst =
        switch (outcome) {
          case SampleOutcome.Acknowledged _ -> acknowledged.set(number);
          case SampleOutcome.Unknown _ -> unknown.set(number);
          case SampleOutcome.Refused(String reason) -> {
            refusal.compareAndSet("", reason);
            yield refused.set(number);
          }
        };
    if (!isFirst) {
      repeated.increment();
    }
  }

  boolean isAcknowledged(long number) {
    return acknowledged.get(number);
  }

  boolean isRefused(long number) {
    return refused.get(number);
  }

  /** The number of readings that do not have exactly one outcome. */
  long unsettled(long size) {
    long wrong = repeated.sum();
    for (long number = 0; number < size; number++) {
      int outcomes =
          (acknowledged.get(number) ? 1 : 0)
              + (unknown.get(number) ? 1 : 0)
              + (refused.get(number) ? 1 : 0);
      wrong += outcomes == 1 ? 0 : 1;
    }
    return wrong;
  }

  /** The reason for the first refusal, or the empty string. */
  String refusal() {
    return refusal.get();
  }
}
