/** Repairs, recovers and rebuilds the directory of a replica that is not running. */
@NullMarked
package io.rafttsdb.raft.offline;

import org.jspecify.annotations.NullMarked;
