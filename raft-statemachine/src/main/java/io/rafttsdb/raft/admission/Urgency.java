package io.rafttsdb.raft.admission;

/** Whether a write may wait briefly, to share a log entry with those of other senders. */
public enum Urgency {
  MAY_WAIT,
  /** Also ends the wait of earlier writes, since the log keeps the order of arrival. */
  AT_ONCE
}
