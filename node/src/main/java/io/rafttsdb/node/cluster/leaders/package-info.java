/** Moves the leadership of shards between their voters. */
@NullMarked
package io.rafttsdb.node.cluster.leaders;

import org.jspecify.annotations.NullMarked;
