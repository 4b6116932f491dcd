/**
 * Replicates shards with Ratis. Start at {@link io.rafttsdb.raft.RaftNode}, which runs all replicas
 * of a process, and {@link io.rafttsdb.raft.ShardReplica}, the entry point for one shard's writes
 * and read barriers. {@code TsdbStateMachine} applies the log to the storage.
 */
@NullMarked
package io.rafttsdb.raft;

import org.jspecify.annotations.NullMarked;
