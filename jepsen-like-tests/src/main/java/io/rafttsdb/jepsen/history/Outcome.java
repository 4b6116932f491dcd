package io.rafttsdb.jepsen.history;

/** How an operation ended for its client. */
public enum Outcome {
  /** It took effect between its start and its end. */
  OK,
  /** Definitely refused, or never sent: it did not take effect and never will. */
  FAIL,
  /** Indeterminate: it may have taken effect, may do so at any later time, or never. */
  INFO
}
