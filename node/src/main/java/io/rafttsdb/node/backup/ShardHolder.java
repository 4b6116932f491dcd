package io.rafttsdb.node.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.backup.BackupFailure.Kind;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.raft.Member;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;

/** Another node, and the shards for which this one asks it. */
record ShardHolder(PeerTransport peers, ShardMap cluster, Member node, List<Integer> shards) {

  /** Longer than a node takes to answer that a job is still running. */
  private static final Duration ANSWER_LIMIT = Duration.ofMinutes(1);

  /** A piece of a file, or the description of some 20,000 blocks. */
  private static final int ANSWER_BYTES_MAX = 16 << 20;

  ShardHolder withoutShards() {
    return new ShardHolder(peers, cluster, node, List.of());
  }

  /** Starts a job of its {@link JobEndpoint}, and polls until it is done. */
  JsonObject run(String job, JsonObject arguments)
      throws BackupFailure, IOException, InterruptedException {
    byte[] order =
        new JobEndpoint.Order(cluster.home().newUlid(), job, shards, arguments).toJson().toBytes();
    HttpResponse<byte[]> answer;
    do {
      answer = exchange("POST", JobEndpoint.PATH, order);
    } while (answer.statusCode() == CommandEndpoints.UNDERWAY);
    return JsonObject.parse(bodyOf(answer));
  }

  /** Returns the body of a successful answer. */
  byte[] send(String method, String target, byte[] body)
      throws BackupFailure, IOException, InterruptedException {
    return bodyOf(exchange(method, target, body));
  }

  private HttpResponse<byte[]> exchange(String method, String target, byte[] body)
      throws IOException, InterruptedException {
    return peers.send(
        peers
            .request(PeerAddress.of(cluster.clusterId(), node), target)
            .timeout(ANSWER_LIMIT)
            .header("Content-Type", HttpReply.BINARY)
            .method(method, BodyPublishers.ofByteArray(body))
            .build(),
        BodyHandlers.limiting(BodyHandlers.ofByteArray(), ANSWER_BYTES_MAX));
  }

  private byte[] bodyOf(HttpResponse<byte[]> answer) throws BackupFailure {
    if (answer.statusCode() != 200) {
      throw new BackupFailure(
          answer.statusCode() == CommandEndpoints.REFUSED ? Kind.REFUSED : Kind.NOT_NOW,
          node.name() + ": " + new String(answer.body(), UTF_8).strip());
    }
    return answer.body();
  }
}
