package io.rafttsdb.jepsen.history;

/** The consistency that a read is entitled to. */
public enum View {
  /** Everything that was acknowledged before it began. */
  LINEARIZABLE,
  /** The node's local state, however stale. */
  OWN,
  /** The node's local state after it has caught up: nothing may be missing. */
  SETTLED;

  /** Whether everything acknowledged before the read has to be in it. */
  public boolean isComplete() {
    return this != OWN;
  }

  /** Whether the read was made at the end, after all writes had stopped. */
  public boolean isSettled() {
    return this == SETTLED;
  }
}
