package io.rafttsdb.node.read;

import io.rafttsdb.storage.api.QueryFailure;
import io.rafttsdb.storage.api.QueryFailure.EngineClosed;
import io.rafttsdb.storage.api.QueryFailure.MissingBlock;
import io.rafttsdb.storage.api.QueryFailure.QueryOvertaken;
import io.rafttsdb.storage.api.QueryFailure.UnreadableChunks;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** One replica gave no answer; another one may. The message says why. */
public final class ReplicaMiss extends IOException {
  private static final long serialVersionUID = 1L;

  /** The names are part of the protocol. */
  public enum Kind {
    /** The node has no replica that may be read. */
    ABSENT,
    /** Worth asking again soon, as during an election. */
    TEMPORARY,
    /** Other reads have the node's memory. They may be waiting for what the asker holds. */
    BUSY,
    /** The node is down, has long had no leader, or its data is damaged. */
    FAILED;

    /** Whether the asker should retry while it keeps its memory. */
    boolean isWorthWaiting() {
      return this == ABSENT || this == TEMPORARY;
    }
  }

  private final Kind kind;

  public ReplicaMiss(Kind kind, @Nullable String message) {
    super(message);
    this.kind = kind;
  }

  /** Throws the failure if another replica would fail likewise. */
  static ReplicaMiss of(QueryFailure failure) {
    return switch (failure) {
      case EngineClosed _, QueryOvertaken _ ->
          new ReplicaMiss(Kind.TEMPORARY, failure.getMessage());
      case MissingBlock _, UnreadableChunks _ -> new ReplicaMiss(Kind.FAILED, failure.getMessage());
      default -> throw failure;
    };
  }

  Kind kind() {
    return kind;
  }
}
