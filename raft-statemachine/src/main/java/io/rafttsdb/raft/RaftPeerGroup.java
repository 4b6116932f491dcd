package io.rafttsdb.raft;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.command.Stamp;
import io.rafttsdb.raft.ReplicaFailure.NotLeader;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.check.ConsistencyReport;
import io.rafttsdb.raft.check.DigestReport;
import io.rafttsdb.raft.check.PeerGroup;
import io.rafttsdb.raft.duty.UlidSource;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Gives the checks of a replica their view of its running Raft group. Thread-safe. */
record RaftPeerGroup(
    Member self,
    RaftGroupClient raft,
    RaftGroupAdmin membership,
    PeerReports reports,
    UlidSource names)
    implements PeerGroup<Member> {

  @Override
  public List<Member> voters() {
    return membership.present().voters();
  }

  @Override
  public List<Member> members() {
    return membership.present().all();
  }

  @Override
  public boolean isAlone() {
    return raft.isAlone();
  }

  @Override
  public boolean isLeader() {
    return raft.division().getInfo().isLeader();
  }

  @Override
  public boolean isReadyLeader() {
    return raft.isReadyLeader();
  }

  @Override
  public CompletableFuture<CommandResult> proposeFreeze() {
    return raft.propose(new LogCommand.Freeze(names.next()));
  }

  @Override
  public Map<Member, ConsistencyReport> consistencyReports() throws InterruptedException {
    return raft.consistencyReports();
  }

  @Override
  public DigestReport digestReport(Member member, Stamp own)
      throws IOException, InterruptedException {
    return reports.digestReport(member, own);
  }

  @Override
  public Optional<FailedTransfer> transferLeadership(Member to, Duration limit)
      throws InterruptedException {
    try {
      membership.transfer(to, limit);
      return Optional.empty();
    } catch (NotLeader | Unavailable e) {
      return Optional.of(
          new FailedTransfer(e instanceof NotLeader, String.valueOf(e.getMessage())));
    }
  }
}
