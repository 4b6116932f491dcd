package io.rafttsdb.raft.check;

import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.command.Stamp;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The shard's Raft group as the checks see it. Thread-safe.
 *
 * @param <M> the type of its members
 */
public interface PeerGroup<M extends Peer> {

  M self();

  /** The voters of the present configuration. */
  List<M> voters();

  /** The voters and the listeners of the present configuration. */
  List<M> members();

  /** Whether this node is the only voter. */
  boolean isAlone();

  boolean isLeader();

  /** Whether this node leads and has applied the entries of earlier terms. */
  boolean isReadyLeader();

  /** Appends a Freeze entry, at which every replica hashes its state. */
  CompletableFuture<CommandResult> proposeFreeze();

  /** The state hashes of the other voters. Those that don't answer in time are left out. */
  Map<M, ConsistencyReport> consistencyReports() throws InterruptedException;

  /** Asks a member for its digest at the entry at which this node has {@code own}. */
  DigestReport digestReport(M member, Stamp own) throws IOException, InterruptedException;

  /** Hands leadership to a voter; empty if that has succeeded. */
  Optional<FailedTransfer> transferLeadership(M to, Duration limit) throws InterruptedException;

  /** Why leadership was not transferred. {@code isNotLeader} means that this node did not lead. */
  record FailedTransfer(boolean isNotLeader, String reason) {}
}
