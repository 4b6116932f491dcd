package io.rafttsdb.node.backup;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.backup.BackupFailure.Kind;
import io.rafttsdb.storage.api.ClusterVersions;

/** A failed backup, import or restore; the message is for the user. */
final class BackupFailure extends Exception {
  private static final long serialVersionUID = 1L;

  enum Kind {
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

  /**
   * Before that version, an imported block hides the samples that arrive out of order meanwhile. It
   * is a refusal, so that the command goes on to a later block that it can repair.
   */
  static void requireSafeImports(int clusterVersion) throws BackupFailure {
    if (clusterVersion < ClusterVersions.LATE_SAMPLES) {
      throw new BackupFailure(
          Kind.REFUSED,
          "importing or restoring samples needs cluster version "
              + ClusterVersions.LATE_SAMPLES
              + ", and this cluster is at "
              + clusterVersion
              + ": upgrade and start every node, or take one that is gone for good out with"
              + " `raft-tsdb remove-node`. Then try again");
    }
  }

  Kind kind() {
    return kind;
  }

  ApiError toApiError() {
    return new ApiError(
        switch (kind) {
          case NOT_NOW -> ApiError.Type.UNAVAILABLE;
          case REFUSED -> ApiError.Type.EXECUTION;
        },
        getMessage());
  }
}
