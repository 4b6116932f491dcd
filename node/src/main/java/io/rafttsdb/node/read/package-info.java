/**
 * Runs an operation on every shard, wherever its replicas are and while shards are being split.
 * {@link io.rafttsdb.node.read.ShardLocator} is the entry point. The protocol between nodes is
 * described in docs/format/shard-read.md.
 */
@NullMarked
package io.rafttsdb.node.read;

import org.jspecify.annotations.NullMarked;
