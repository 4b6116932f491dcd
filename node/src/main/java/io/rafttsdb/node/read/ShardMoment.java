package io.rafttsdb.node.read;

import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.SampleChanges.Mark;

/**
 * The state from which a replica answered.
 *
 * @param index the result has at least the entries up to this one
 * @param mark taken before the operation ran; only later entries can have changed the result
 * @param changedFromMs since the question's mark, as of the operation's end
 * @param phase as of the operation's end
 */
record ShardMoment(long index, Mark mark, long changedFromMs, Phase phase) {

  /** The names are part of the protocol. */
  enum Phase {
    OPEN,
    /** The result is current unless the shard's children have taken over. */
    SEALED,
    /** The series are gone, so the result may lack any of them. */
    RELEASED;

    static Phase of(ShardReader shard) {
      if (!shard.isSealedOrReleased()) {
        return OPEN;
      }
      return shard.isReleased() ? RELEASED : SEALED;
    }
  }
}
