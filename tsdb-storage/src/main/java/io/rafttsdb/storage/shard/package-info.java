/**
 * Everything that a shard has on disk except the Raft log, and the background work on it. Begin
 * with {@link io.rafttsdb.storage.ShardDirectory}. Independent of Raft; network and clock are
 * injected.
 */
@NullMarked
package io.rafttsdb.storage.shard;

import org.jspecify.annotations.NullMarked;
