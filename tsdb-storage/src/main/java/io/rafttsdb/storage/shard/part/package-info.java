/**
 * One node's copy of the parts in the manifest: the open blocks ({@link
 * io.rafttsdb.storage.shard.part.PartStore}), how they are built ({@link
 * io.rafttsdb.storage.shard.part.PartBuilder}) and how queries read them ({@link
 * io.rafttsdb.storage.shard.part.BlocksView}). Nothing here is replicated state.
 */
@NullMarked
package io.rafttsdb.storage.shard.part;

import org.jspecify.annotations.NullMarked;
