package io.rafttsdb.jepsen.history;

/**
 * One operation of one client.
 *
 * @param client the client's name; a client has one operation in flight at a time
 * @param startNs on the recorder's monotonic clock, which starts at 0
 * @param node the node that was asked, or empty if the client library chose it
 * @param note the last response or error, unless it was a plain success
 */
public record Operation(
    String client,
    Action action,
    Outcome outcome,
    long startNs,
    long endNs,
    String node,
    String note) {

  public Operation {
    if (endNs < startNs) {
      throw new IllegalArgumentException("ends at " + endNs + ", before its start " + startNs);
    }
  }

  public boolean isOk() {
    return outcome == Outcome.OK;
  }

  /** How an operation ended for its client. */
  public enum Outcome {
    /** It took effect between its start and its end. */
    OK,
    /** Definitely refused, or never sent: it did not take effect and never will. */
    FAIL,
    /** Indeterminate: it may have taken effect, may do so at any later time, or never. */
    INFO
  }
}
