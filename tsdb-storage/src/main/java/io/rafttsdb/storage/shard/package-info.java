/**
 * An open shard's state ({@link io.rafttsdb.storage.shard.ShardState}), its queries, and the work
 * that keeps this node's blocks as the manifest says: building, fetching, scrubbing and sweeping.
 * Begin with {@link io.rafttsdb.storage.shard.BlockKeeper}.
 */
@NullMarked
package io.rafttsdb.storage.shard;

import org.jspecify.annotations.NullMarked;
