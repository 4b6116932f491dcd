package io.rafttsdb.node.backup;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.backup.BackupFailure.Kind;
import io.rafttsdb.node.backup.CommandEndpoints.Command;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpStatus;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerReply;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.shard.LeaderRequest;
import io.rafttsdb.node.shard.LeaderRequest.Repeat;
import io.rafttsdb.node.shard.ShardLeaders;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.backup.BackupBlock;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/**
 * The client of {@link CommandEndpoints}. The commands are idempotent, so they are retried until
 * the timeout.
 */
record ShardCommands(ShardTable table, PeerClient peers) {

  private static final Duration PAUSE = Duration.ofMillis(250);

  <Q> void run(ShardReplica replica, Command<Q> command, Q question)
      throws BackupFailure, InterruptedException {
    run(replica.shard(), Optional.of(replica), command, question);
  }

  /** Gives up early if this node's replica, where it has one, is sealed or stopped. */
  <Q> void run(int shard, Optional<ShardReplica> replica, Command<Q> command, Q question)
      throws BackupFailure, InterruptedException {
    ShardLeaders leaders = new ShardLeaders(table, peers.transport());
    Deadline deadline = Deadline.after(command.route().timeout());
    while (true) {
      Duration left = Duration.ofNanos(Math.max(1, deadline.left().toNanos()));
      String failure;
      try {
        LeaderRequest request =
            LeaderRequest.of(shard, command.route().withTimeout(left), question, Repeat.SAFE);
        HttpReply reply =
            leaders.call(
                request,
                leader -> CommandEndpoints.reply(command.proposal().apply(leader, question), left));
        if (reply.status() == 200) {
          return;
        }
        failure = reply.bodyText();
        if (reply.status() == HttpStatus.CONFLICT) {
          throw new BackupFailure(Kind.REFUSED, failure);
        }
      } catch (StoreUnavailable e) {
        failure = e.getMessage();
      }
      if (!command.equals(CommandEndpoints.FREEZE)
          && replica.filter(own -> own.storage().isSealedOrReleased()).isPresent()) {
        throw BackupFailure.beingSplit(shard);
      }
      boolean isStopped = replica.filter(own -> !table.localReplicas().contains(own)).isPresent();
      if (isStopped || deadline.left().compareTo(PAUSE) < 0) {
        throw new BackupFailure(Kind.NOT_NOW, "the command failed on the leader: " + failure);
      }
      Pause.of(PAUSE);
    }
  }

  /** Has a node fetch a block from this node's replica, and polls until it is done. */
  void stage(Member node, ShardReplica replica, BackupBlock block)
      throws IOException, InterruptedException {
    var route = CommandEndpoints.STAGE.with(ShardTable.SHARD_PARAMETER, replica.shard());
    var question = new CommandEndpoints.Stage(block, replica.self().id());
    PeerReply answer;
    do {
      answer = route.send(peers.transport(), PeerAddress.of(replica.clusterId(), node), question);
    } while (answer.status() == HttpStatus.ACCEPTED);
    if (answer.status() != 200) {
      throw new IOException(node.name() + " responded: " + answer.text());
    }
  }
}
