/** The files in which a replica records settings beside its log and its snapshots. */
@NullMarked
package io.rafttsdb.raft.settings;

import org.jspecify.annotations.NullMarked;
