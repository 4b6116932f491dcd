/**
 * The leader's background decisions: the next command on blocks or on the cluster version, chosen
 * from the replicated state and the members' reports. Start at {@link
 * io.rafttsdb.raft.duty.LeaderDuties}. Independent of Ratis.
 */
@NullMarked
package io.rafttsdb.raft.duty;

import org.jspecify.annotations.NullMarked;
