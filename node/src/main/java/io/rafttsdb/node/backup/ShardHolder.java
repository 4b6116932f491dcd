package io.rafttsdb.node.backup;

import io.rafttsdb.node.backup.BackupFailure.Kind;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpStatus;
import io.rafttsdb.node.peer.AnswerFormat;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerReply;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.peer.PeerRoute.None;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.raft.Member;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Another node, and the shards for which this one asks it. */
record ShardHolder(PeerTransport peers, ShardMap cluster, Member node, List<Integer> shards) {

  /** Longer than a node takes to answer that a job is still running. */
  private static final Duration ANSWER_LIMIT = Duration.ofMinutes(1);

  /** A piece of a file, or the description of some 20,000 blocks and 3 MiB of turns. */
  private static final int ANSWER_BYTES_MAX = 19 << 20;

  /** A route with the timeout and the size limit of requests to a holder. */
  static PeerRoute<None, byte[]> route(String method, String path, Access access) {
    return PeerRoute.of(method, path, access, ANSWER_LIMIT)
        .withHeader("Content-Type", HttpReply.BINARY)
        .answers(AnswerFormat.BYTES.streamed(ANSWER_BYTES_MAX));
  }

  ShardHolder withoutShards() {
    return new ShardHolder(peers, cluster, node, List.of());
  }

  /** Starts a job of its {@link JobEndpoint}, and polls until it is done. */
  <A extends Record, R extends Record> R run(ShardJob<A, R> job, A arguments)
      throws BackupFailure, IOException, InterruptedException {
    var order = new JobEndpoint.Order(cluster.home().newUlid(), job.name(), shards, arguments);
    PeerReply answer;
    do {
      answer = JobEndpoint.ROUTE.send(peers, address(), order);
    } while (answer.status() == HttpStatus.ACCEPTED);
    return JsonRecords.read(bodyOf(answer), job.result());
  }

  /** Returns the body of a successful answer. */
  <Q> byte[] ask(PeerRoute<Q, byte[]> route, Q question)
      throws BackupFailure, IOException, InterruptedException {
    return bodyOf(route.send(peers, address(), question));
  }

  private PeerAddress address() {
    return PeerAddress.of(cluster.clusterId(), node);
  }

  private byte[] bodyOf(PeerReply answer) throws BackupFailure {
    if (answer.status() != 200) {
      throw new BackupFailure(
          answer.status() == HttpStatus.CONFLICT ? Kind.REFUSED : Kind.NOT_NOW,
          node.name() + ": " + answer.text());
    }
    return answer.body();
  }
}
