package io.rafttsdb.storage.model;

/**
 * Whether a native histogram continues the previous one as a counter. The codes are those of
 * Prometheus's protobuf and of our own encodings.
 */
public enum CounterResetHint {
  /** Nothing is known: a reader has to compare the numbers. */
  UNKNOWN(0),
  /** The counter was reset at this histogram, regardless of its values. */
  RESET(1),
  NOT_RESET(2),
  /** A gauge: its numbers rise and fall, nothing is ever reset. */
  GAUGE(3);

  private final int code;

  CounterResetHint(int code) {
    this.code = code;
  }

  public int code() {
    return code;
  }

  public static CounterResetHint of(int code) {
    for (CounterResetHint hint : values()) {
      if (hint.code == code) {
        return hint;
      }
    }
    throw new IllegalArgumentException("expected a counter reset hint from 0 to 3, got " + code);
  }
}
