package io.rafttsdb.storage.api;

import io.rafttsdb.storage.model.Ulid;

/** Why the storage of this node does not answer a query. */
@SuppressWarnings("serial") // never serialized
public abstract sealed class QueryFailure extends RuntimeException {

  private QueryFailure(String message) {
    super(message);
  }

  private QueryFailure(String message, Throwable cause) {
    super(message, cause);
  }

  /** A query selects more than its caller allows; narrower matchers or a higher limit help. */
  public static final class LimitExceeded extends QueryFailure {

    public LimitExceeded(int seriesMax) {
      super("the query selects more than " + seriesMax + " series; use narrower matchers");
    }
  }

  /**
   * Writes overtook the query several times. The data is fine, and an immediate retry may succeed.
   */
  public static final class QueryOvertaken extends QueryFailure {

    public QueryOvertaken(int tries) {
      super(
          "failed to get a consistent view of the storage: concurrent writes invalidated it "
              + tries
              + " times; try again");
    }
  }

  /** The querying thread was interrupted because the result is no longer wanted. */
  public static final class ReadCanceled extends QueryFailure {

    public ReadCanceled() {
      super("the read was canceled: its caller is no longer waiting");
    }
  }

  /**
   * The engine was closed before the query began: a snapshot replaced it, or the node is stopping.
   */
  public static final class EngineClosed extends QueryFailure {

    public EngineClosed(Throwable cause) {
      super("the storage engine was just replaced; retry the query", cause);
    }
  }

  /**
   * Full chunks of the Head can't be read from this node's disk. Other nodes can; this one gets
   * them again with a snapshot, or when their block is built or fetched.
   */
  public static final class UnreadableChunks extends QueryFailure {

    /** The reason names the file. */
    public UnreadableChunks(String reason, Throwable cause) {
      super(
          "head chunks can't be read on this node: " + reason + "; another node can answer", cause);
    }
  }

  /**
   * A block is missing or unreadable on this node, which will fetch it again. Other nodes can
   * answer.
   */
  public static final class MissingBlock extends QueryFailure {

    private final transient Ulid ulid;

    /** The reason describes the block's state on this node. */
    public MissingBlock(Ulid ulid, String reason) {
      super(
          "block "
              + ulid
              + " can't be read on this node: "
              + reason
              + "; this node restores it automatically; query another node meanwhile. If no"
              + " node has"
              + " it, see `raft-tsdb drop-block --help`");
      this.ulid = ulid;
    }

    public Ulid ulid() {
      return ulid;
    }
  }
}
