package io.rafttsdb.node.shard;

import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerReply;
import io.rafttsdb.node.peer.PeerRequest;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.raft.Member;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Lets any node answer a GET about one shard, since a client may reach only that node. */
public record HolderRelay(ShardTable table, PeerTransport peers) {

  /** Marks a relayed request, which is not passed on again. */
  private static final String RELAYED = "relayed";

  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(5);

  /** The list of some 10,000 blocks. */
  private static final int ANSWER_BYTES_MAX = 4 << 20;

  /** For a path whose only parameter is the shard, and whose answer is JSON. */
  public Router.Handler around(String path, Router.Handler local) {
    return request -> {
      ShardMap shards = table.current();
      int shard = ShardTable.shardOf(request);
      boolean isElsewhere =
          shards.replica(shard).isEmpty() && shards.routes().pieceOf(shard).isPresent();
      return isElsewhere && request.parameter(RELAYED) == null
          ? relay(shards, shard, path)
          : local.handle(request);
    };
  }

  private HttpReply relay(ShardMap shards, int shard, String path) throws InterruptedException {
    String target = path + "?" + ShardTable.SHARD_PARAMETER + "=" + shard + "&" + RELAYED + "=true";
    List<String> failures = new ArrayList<>();
    for (Member holder : shards.holders(shard)) {
      try {
        PeerReply answer =
            peers.stream(
                    PeerRequest.get(
                        PeerAddress.of(shards.clusterId(), holder), target, ANSWER_LIMIT))
                .whole(ANSWER_BYTES_MAX);
        if (answer.status() == 200) {
          return HttpReply.of(200, HttpReply.JSON, answer.body());
        }
        failures.add(holder.name() + ": status " + answer.status());
      } catch (IOException e) {
        failures.add(holder.name() + ": " + FailureText.of(e));
      }
    }
    return HttpReply.unavailable(
        "no replica of shard " + shard + " answered; try again. " + String.join("; ", failures));
  }
}
