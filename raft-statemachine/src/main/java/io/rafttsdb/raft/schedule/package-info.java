/** The threads that repeat background work, for the replicas and for the node above them. */
@NullMarked
package io.rafttsdb.raft.schedule;

import org.jspecify.annotations.NullMarked;
