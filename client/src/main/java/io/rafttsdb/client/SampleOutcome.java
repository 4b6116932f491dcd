package io.rafttsdb.client;

/** The outcome of one sample written to a {@link SampleWriter}. */
public sealed interface SampleOutcome {

  /** It is on the disks of a majority, and any linearizable read sees it. */
  record Acknowledged() implements SampleOutcome {}

  /**
   * It is not stored, and would be refused again.
   *
   * @param reason the cluster's message
   */
  record Refused(String reason) implements SampleOutcome {}

  /**
   * It may be stored, or may still be stored later: no answer came in time, or it was refused as
   * too old after an attempt that was not answered. It may be written again.
   *
   * @param lastError the error of the last attempt
   */
  record Unknown(String lastError) implements SampleOutcome {}
}
