package io.rafttsdb.node.shard;

/**
 * The store is unavailable. A transaction may still have been committed; the next read shows
 * whether it was.
 */
public final class StoreUnavailable extends Exception {
  private static final long serialVersionUID = 1L;

  enum Kind {
    SEALED,
    UNANSWERED,
    OTHER
  }

  private final Kind kind;

  public StoreUnavailable(String reason) {
    this(reason, Kind.OTHER);
  }

  StoreUnavailable(String reason, Kind kind) {
    super(reason, null, false, false);
    this.kind = kind;
  }

  /** Whether a split has closed the shard to samples. Nothing was committed then. */
  public boolean isSealed() {
    return kind == Kind.SEALED;
  }

  /** Whether a leader may have executed the request, and its answer is missing. */
  public boolean isUnanswered() {
    return kind == Kind.UNANSWERED;
  }
}
