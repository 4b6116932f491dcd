/** Brings back a shard or a cluster that has lost its majority. */
@NullMarked
package io.rafttsdb.node.cluster.recovery;

import org.jspecify.annotations.NullMarked;
