/** Starts, forks, copies and deletes this node's replicas, as the placement table says. */
@NullMarked
package io.rafttsdb.node.cluster.replica;

import org.jspecify.annotations.NullMarked;
