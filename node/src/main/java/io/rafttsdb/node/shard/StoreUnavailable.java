package io.rafttsdb.node.shard;

/**
 * The store is unavailable. A transaction may still have been committed; the next read shows
 * whether it was.
 */
public final class StoreUnavailable extends Exception {
  private static final long serialVersionUID = 1L;

  private final boolean isSealed;

  public StoreUnavailable(String reason) {
    this(reason, false);
  }

  StoreUnavailable(String reason, boolean isSealed) {
    super(reason, null, false, false);
    this.isSealed = isSealed;
  }

  /** Whether a split has closed the shard to samples. Nothing was committed then. */
  public boolean isSealed() {
    return isSealed;
  }
}
