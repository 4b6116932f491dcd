/** Detects and reports the local failures that stall or end a replica. */
@NullMarked
package io.rafttsdb.raft.fault;

import org.jspecify.annotations.NullMarked;
