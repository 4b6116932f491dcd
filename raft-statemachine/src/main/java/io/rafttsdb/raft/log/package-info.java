/**
 * Checks and repairs Ratis's log before Ratis opens it, and owns the files beside it: the commit
 * mark and the directory lock. Start at {@link io.rafttsdb.raft.log.LogCheck}.
 */
@NullMarked
package io.rafttsdb.raft.log;

import org.jspecify.annotations.NullMarked;
