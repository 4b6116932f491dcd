package io.rafttsdb.node.cluster.members;

import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.cluster.messages.PeerPaths;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.placement.GroupView;
import io.rafttsdb.node.placement.HealingRules;
import io.rafttsdb.node.shard.LeaderRequest;
import io.rafttsdb.node.shard.LeaderRequest.Repeat;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardLeaders;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.Refusal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Both sides of the question whether the shards can do without the files of a node. */
record SpareCheck(ShardLeaders leaders, PeerClient peers) {
  private static final String PATH = PeerPaths.HEALING + "/spare";
  private static final String NODE = "node";
  private static final Duration BARRIER_LIMIT = Duration.ofSeconds(3);

  /** A leader waits for followers that lag. */
  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(20);

  void register(Router.Builder router) {
    router.post(
        PATH,
        Access.NODES,
        leaders.handler(
            (leader, request) -> answer(leader, Objects.toString(request.parameter(NODE), ""))));
  }

  /**
   * Empty if the leader of every shard says that the node is spare.
   *
   * @param shards from a linearizable read
   */
  Optional<Refusal> whyNeeded(String name, ShardMap shards) throws InterruptedException {
    Placement table = shards.placement();
    if (table.split() != null || !table.rebuilds().isEmpty()) {
      return Refusal.because("a shard is being split or recovered");
    }
    return PeerClient.askAll(table.rowsWithHome(shards.members()), row -> ask(row.shard(), name))
        .values()
        .stream()
        .flatMap(Optional::stream)
        .findFirst();
  }

  private Optional<Refusal> ask(int shard, String name) throws InterruptedException {
    try {
      HttpReply reply =
          leaders.call(
              LeaderRequest.post(shard, PATH, Map.of(NODE, name), Repeat.SAFE, ANSWER_LIMIT),
              leader -> answer(leader, name));
      return reply.status() == 200 ? Optional.empty() : Refusal.because(reply.bodyText());
    } catch (StoreUnavailable e) {
      return Refusal.because("shard " + shard + ": " + e.getMessage());
    }
  }

  private HttpReply answer(ShardReplica leader, String name) throws InterruptedException {
    VoterChange poll = new VoterChange(leader, peers);
    try {
      ShardMap shards = leaders.table().confirmed(BARRIER_LIMIT);
      long _ = leader.awaitReadable(BARRIER_LIMIT);
      GroupView group = poll.look(shards, List.of());
      if (!poll.isCommittedAndUnchanged() || poll.hasNewBlocks(group)) {
        return HttpReply.text(
            409, "the members or blocks of shard " + leader.shard() + " are changing");
      }
      return HealingRules.whyNeeded(group, shards.members(), name)
          .map(refusal -> HttpReply.text(409, refusal.reason()))
          .orElseGet(() -> HttpReply.text(200, name + " is spare"));
    } catch (StoreUnavailable | ReplicaFailure.Unavailable e) {
      return HttpReply.unavailable("shard " + leader.shard() + ": " + e.getMessage());
    }
  }
}
