package io.rafttsdb.client;

/** The outcome of a write request. */
public sealed interface WriteOutcome {

  /** Every sample is on the disks of a majority, and any linearizable read sees it. */
  record Acknowledged() implements WriteOutcome {}

  /**
   * Some samples were refused permanently, as {@code text} explains; all others are stored as if
   * acknowledged.
   *
   * @param status the HTTP status: 400 for refused samples, other 4xx for the whole request
   */
  record Refused(int status, String text) implements WriteOutcome {}

  /**
   * No definite answer came within the deadline: each sample of the request may be stored, or may
   * still be stored later. The same request may be sent again.
   *
   * @param lastError the error of the last attempt
   */
  record Unknown(String lastError) implements WriteOutcome {}
}
