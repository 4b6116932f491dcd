package io.rafttsdb.client;

/** Whether a native histogram was reset since the previous one. */
public enum CounterReset {
  /** Not known: a reader has to compare the counts. */
  UNKNOWN(0),
  /** The counter restarted with this histogram. */
  RESET(1),
  /** The counter continues from the previous histogram. */
  NOT_RESET(2),
  /** It is a gauge, whose numbers rise and fall. */
  GAUGE(3);

  private final int code;

  CounterReset(int code) {
    this.code = code;
  }

  /** Its number in remote write. */
  int code() {
    return code;
  }
}
