/** Makes the shards follow the members and the placement table, and reports how far they are. */
@NullMarked
package io.rafttsdb.node.cluster.moves;

import org.jspecify.annotations.NullMarked;
