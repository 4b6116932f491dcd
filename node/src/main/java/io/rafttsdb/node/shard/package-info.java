/** How the rest of the node reaches the shards and their leaders. */
@NullMarked
package io.rafttsdb.node.shard;

import org.jspecify.annotations.NullMarked;
