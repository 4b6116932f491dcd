package io.rafttsdb.node.cluster.replica;

import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.shard.LeaderRequest;
import io.rafttsdb.node.shard.LeaderRequest.Repeat;
import io.rafttsdb.node.shard.ShardLeaders;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ReplicaCopy;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ShardReplica;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;

/** Both sides of the request with which a node asks a shard's leader for a copy. */
final class CopyEndpoint {
  static final String PATH = "/api/v1/cluster/copy";

  private static final Duration BARRIER_LIMIT = Duration.ofSeconds(3);
  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(5);

  private CopyEndpoint() {}

  record Answer(String leaderId, ReplicaCopy.Offer offer) {}

  static HttpReply answer(ShardReplica leader, HttpRequest request) throws InterruptedException {
    String receiver = request.parameter("member");
    if (receiver == null) {
      return HttpReply.text(400, "the parameter member is missing");
    }
    return offer(leader, receiver);
  }

  private static HttpReply offer(ShardReplica leader, String receiver) throws InterruptedException {
    try {
      ReplicaCopy.Offer offer = ReplicaCopy.offer(leader, receiver, BARRIER_LIMIT);
      return HttpReply.json(
          new JsonObject()
              .with("leader", leader.self().id())
              .with("member", offer.isMember())
              .with("index", offer.index())
              .with("snapshot", offer.hasSnapshot()));
    } catch (ReplicaFailure.Unavailable e) {
      return HttpReply.unavailable(String.valueOf(e.getMessage()));
    }
  }

  static Answer ask(ShardLeaders leaders, int shard, Member self)
      throws IOException, InterruptedException {
    LeaderRequest request =
        LeaderRequest.post(shard, PATH, Map.of("member", self.id()), Repeat.SAFE, ANSWER_LIMIT);
    HttpReply reply;
    try {
      reply = leaders.call(request, leader -> offer(leader, self.id()));
    } catch (StoreUnavailable e) {
      throw new IOException(e.getMessage(), e);
    }
    if (reply.status() != 200) {
      throw new IOException("the leader answered " + reply.status() + ": " + reply.bodyText());
    }
    JsonObject json = JsonObject.parse(reply.bodyText().getBytes(StandardCharsets.UTF_8));
    return new Answer(
        json.text("leader"),
        new ReplicaCopy.Offer(json.bool("member"), json.number("index"), json.bool("snapshot")));
  }
}
