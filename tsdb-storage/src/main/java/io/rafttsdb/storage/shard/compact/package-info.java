/**
 * Pure planners that decide what to cut, compact and drop, and the {@link
 * io.rafttsdb.storage.shard.compact.Compactor}, which builds and merges blocks.
 */
@NullMarked
package io.rafttsdb.storage.shard.compact;

import org.jspecify.annotations.NullMarked;
