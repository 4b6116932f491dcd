package io.rafttsdb.node.backup;

import io.rafttsdb.node.backup.BackupFailure.Kind;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.Piece;
import java.time.Duration;
import java.util.Optional;

/** This node's replica of a shard that owns series. */
record HeldShard(ShardReplica replica, Piece piece) {

  private static final Duration BARRIER_LIMIT = Duration.ofSeconds(10);

  /** Empty also while the replica is arriving or leaving: it may lack blocks, or get no entries. */
  static Optional<HeldShard> of(ShardMap shards, int shard) {
    boolean mayMove = shard != Placement.HOME_SHARD;
    return shards
        .replica(shard)
        .filter(replica -> !mayMove || replica.membership().present().isVoter(shards.self()))
        .flatMap(
            replica -> shards.routes().pieceOf(shard).map(piece -> new HeldShard(replica, piece)));
  }

  /** If so, its children may own its series by now. */
  boolean isSealed() {
    return replica.storage().isSealedOrReleased();
  }

  int number() {
    return replica.shard();
  }

  /** Waits until the replica has applied all that was committed at the call. */
  void catchUp() throws BackupFailure, InterruptedException {
    try {
      long _ = replica.awaitReadable(BARRIER_LIMIT);
    } catch (ReplicaFailure.Unavailable e) {
      throw new BackupFailure(Kind.NOT_NOW, String.valueOf(e.getMessage()));
    }
  }
}
