/** Decides when a write, and whether a delete, may enter the log. */
@NullMarked
package io.rafttsdb.raft.admission;

import org.jspecify.annotations.NullMarked;
