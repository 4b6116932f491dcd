package io.rafttsdb.node.shard;

/**
 * The store is unavailable. A transaction may still have been committed; the next read shows
 * whether it was.
 */
public final class StoreUnavailable extends Exception {
  private static final long serialVersionUID = 1L;

  public StoreUnavailable(String reason) {
    super(reason, null, false, false);
  }
}
