package io.rafttsdb.node.backup;

import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.backup.BackupFailure.Kind;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.http.HttpReply;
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
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.Function;

/**
 * The client of these endpoints. The commands are idempotent, so they are retried until the
 * timeout.
 */
record ShardCommands(ShardTable table, PeerClient peers) {

  /** Longer than a leader change takes. */
  private static final Duration COMMAND_LIMIT = Duration.ofSeconds(30);

  /** Longer than a node takes to answer that it is still fetching. */
  private static final Duration STAGE_LIMIT = Duration.ofMinutes(1);

  private static final Duration PAUSE = Duration.ofMillis(250);

  void freeze(ShardReplica replica, Ulid name) throws BackupFailure, InterruptedException {
    command(
        replica,
        leader -> leader.proposals().freeze(name),
        CommandEndpoints.FREEZE,
        Map.of("name", "" + name));
  }

  void restore(ShardReplica replica, long upToMs, long newestMs, String turns)
      throws BackupFailure, InterruptedException {
    command(
        replica,
        leader -> leader.proposals().restore(upToMs, newestMs, turns),
        CommandEndpoints.RESTORE,
        Map.of("up_to", "" + upToMs, "newest", "" + newestMs),
        turns.getBytes(StandardCharsets.UTF_8));
  }

  void enter(ShardReplica replica, BackupBlock block) throws BackupFailure, InterruptedException {
    command(
        replica,
        leader -> leader.proposals().importBlock(block),
        CommandEndpoints.ENTER,
        CommandEndpoints.blockParameters(block));
  }

  void confirm(ShardReplica replica, Ulid lastPiece) throws BackupFailure, InterruptedException {
    command(
        replica,
        leader -> leader.proposals().confirmImport(lastPiece),
        CommandEndpoints.CONFIRM,
        Map.of("ulid", lastPiece.toString()));
  }

  void drop(ShardReplica replica, Ulid block) throws BackupFailure, InterruptedException {
    command(
        replica,
        leader -> leader.proposals().dropBlock(block),
        CommandEndpoints.DROP,
        Map.of("ulid", block.toString()));
  }

  private void command(
      ShardReplica replica,
      Function<ShardReplica, Future<CommandResult>> here,
      String path,
      Map<String, String> parameters)
      throws BackupFailure, InterruptedException {
    command(replica, here, path, parameters, new byte[0]);
  }

  private void command(
      ShardReplica replica,
      Function<ShardReplica, Future<CommandResult>> here,
      String path,
      Map<String, String> parameters,
      byte[] body)
      throws BackupFailure, InterruptedException {
    ShardLeaders leaders = new ShardLeaders(table, peers.transport());
    Deadline deadline = Deadline.after(COMMAND_LIMIT);
    while (true) {
      Duration left = Duration.ofNanos(Math.max(1, deadline.left().toNanos()));
      String failure;
      try {
        LeaderRequest request =
            LeaderRequest.post(replica.shard(), path, parameters, Repeat.SAFE, left);
        HttpReply reply =
            leaders.call(
                body.length == 0 ? request : request.withBody(body),
                leader -> CommandEndpoints.reply(here.apply(leader), left));
        if (reply.status() == 200) {
          return;
        }
        failure = reply.bodyText();
        if (reply.status() == CommandEndpoints.REFUSED) {
          throw new BackupFailure(Kind.REFUSED, failure);
        }
      } catch (StoreUnavailable e) {
        failure = e.getMessage();
      }
      if (!path.equals(CommandEndpoints.FREEZE) && replica.storage().isSealedOrReleased()) {
        throw BackupFailure.beingSplit(replica.shard());
      }
      boolean isStopped = !table.localReplicas().contains(replica);
      if (isStopped || deadline.left().compareTo(PAUSE) < 0) {
        throw new BackupFailure(Kind.NOT_NOW, "the command failed on the leader: " + failure);
      }
      Pause.of(PAUSE);
    }
  }

  /** Has a node fetch a block from this node's replica, and polls until it is done. */
  void stage(Member node, ShardReplica replica, BackupBlock block)
      throws IOException, InterruptedException {
    Map<String, String> parameters = new HashMap<>(CommandEndpoints.blockParameters(block));
    parameters.put("from", replica.self().id());
    PeerReply answer;
    do {
      answer = peers.command(node, replica, CommandEndpoints.STAGE, parameters, STAGE_LIMIT);
    } while (answer.status() == CommandEndpoints.UNDERWAY);
    if (answer.status() != 200) {
      throw new IOException(node.name() + " responded: " + answer.text());
    }
  }
}
