package io.rafttsdb.node.backup;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.backup.BackupFailure.Kind;

/** A failed backup, import or restore; the message is for the user. */
final class BackupFailure extends Exception {
  private static final long serialVersionUID = 1L;

  enum Kind {
    /** It passes within moments, so {@link ShardJobs#acrossSplits} tries again by itself. */
    PASSING,
    /** Retry later or on another node. */
    NOT_NOW,
    /** A retry would fail in the same way. */
    REFUSED
  }

  private final Kind kind;

  BackupFailure(Kind kind, String message) {
    super(message, null, false, false);
    this.kind = kind;
  }

  static BackupFailure beingSplit(int shard) {
    return new BackupFailure(
        Kind.NOT_NOW,
        "shard " + shard + " is being split; try again when the scale-out has finished");
  }

  Kind kind() {
    return kind;
  }

  ApiError toApiError() {
    return new ApiError(
        switch (kind) {
          case PASSING, NOT_NOW -> ApiError.Type.UNAVAILABLE;
          case REFUSED -> ApiError.Type.EXECUTION;
        },
        getMessage());
  }
}
