/** Decides which nodes have which shards, and the steps by which a shard gets there. */
@NullMarked
package io.rafttsdb.node.placement;

import org.jspecify.annotations.NullMarked;
