package io.rafttsdb.example;

import io.rafttsdb.client.SampleOutcome;
import java.util.concurrent.atomic.AtomicLongArray;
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

  /** A thread-safe bit set with one bit per reading: 12 MB for a hundred million. */
  static final class BitTable {

    private final AtomicLongArray words;

    BitTable(long size) {
      this.words = new AtomicLongArray(Math.toIntExact((size + Long.SIZE - 1) / Long.SIZE));
    }

    /** Returns whether the bit was not set before. */
    boolean set(long number) {
      long bit = 1L << number;
      return (words.getAndAccumulate(word(number), bit, (word, added) -> word | added) & bit) == 0;
    }

    boolean get(long number) {
      return (words.get(word(number)) & (1L << number)) != 0;
    }

    private static int word(long number) {
      return (int) (number / Long.SIZE);
    }
  }
}
