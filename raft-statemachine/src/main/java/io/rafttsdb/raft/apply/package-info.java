/** Applies committed entries to a shard, and serves those who wait for an entry to be applied. */
@NullMarked
package io.rafttsdb.raft.apply;

import org.jspecify.annotations.NullMarked;
