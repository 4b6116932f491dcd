package io.rafttsdb.node.cluster.replica;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.AnswerFormat;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.shard.LeaderRequest;
import io.rafttsdb.node.shard.LeaderRequest.Repeat;
import io.rafttsdb.node.shard.ShardLeaders;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.node.text.JsonRecords.MayBeAbsent;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ReplicaCopy;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ShardReplica;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;

/** Both sides of the request with which a node asks a shard's leader for a copy. */
final class CopyEndpoint {
  private static final String MEMBER = "member";
  private static final String WANTED = "wanted";
  private static final Duration BARRIER_LIMIT = Duration.ofSeconds(3);

  private static final PeerRoute<Question, Answer> COPY =
      PeerRoute.of("POST", "/api/v1/cluster/copy", Access.ADMIN, Duration.ofSeconds(5))
          .asks(
              (message, asked) ->
                  message.with(MEMBER, asked.receiver()).with(WANTED, asked.votersWanted()),
              CopyEndpoint::read)
          .answers(AnswerFormat.json(Answer.class));

  private CopyEndpoint() {}

  private record Question(String receiver, int votersWanted) {}

  record Answer(
      @JsonProperty("leader") String leaderId,
      @JsonProperty("member") boolean isMember,
      long index,
      @JsonProperty("snapshot") boolean hasSnapshot,
      @MayBeAbsent boolean lacksVoter) {}

  static void register(Router.Builder router, ShardLeaders leaders) {
    COPY.register(
        router,
        leaders.handler((leader, request) -> COPY.answer(request, asked -> offer(leader, asked))));
  }

  private static Question read(HttpRequest request) {
    String receiver = request.parameter(MEMBER);
    if (receiver == null) {
      throw new IllegalArgumentException("the parameter member is missing");
    }
    String wanted = Objects.toString(request.parameter(WANTED), "0");
    if (!wanted.matches("\\d{1,9}")) {
      throw new IllegalArgumentException("the parameter " + WANTED + " is not a number of voters");
    }
    return new Question(receiver, Integer.parseInt(wanted));
  }

  private static HttpReply offer(ShardReplica leader, Question asked) throws InterruptedException {
    try {
      ReplicaCopy.Offer offer = ReplicaCopy.offer(leader, asked.receiver(), BARRIER_LIMIT);
      return COPY.reply(
          new Answer(
              leader.self().id(),
              offer.isMember(),
              offer.index(),
              offer.hasSnapshot(),
              ReplicaCopy.lacksVoter(leader, asked.votersWanted())));
    } catch (ReplicaFailure.Unavailable e) {
      return HttpReply.unavailable(String.valueOf(e.getMessage()));
    }
  }

  /** {@code wanted} is how many voters the shard is to have. */
  static Answer ask(ShardLeaders leaders, int shard, Member self, int wanted)
      throws IOException, InterruptedException {
    Question asked = new Question(self.id(), wanted);
    HttpReply reply;
    try {
      reply =
          leaders.call(
              LeaderRequest.of(shard, COPY, asked, Repeat.SAFE), leader -> offer(leader, asked));
    } catch (StoreUnavailable e) {
      throw new IOException(e.getMessage(), e);
    }
    if (reply.status() != 200) {
      throw new IOException("the leader answered " + reply.status() + ": " + reply.bodyText());
    }
    return COPY.answerFormat().reader().read(reply.bodyText().getBytes(UTF_8));
  }
}
