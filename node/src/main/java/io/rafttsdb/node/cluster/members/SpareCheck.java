package io.rafttsdb.node.cluster.members;

import io.rafttsdb.node.cluster.identity.DiskHistory;
import io.rafttsdb.node.cluster.identity.StartHistory;
import io.rafttsdb.node.cluster.identity.StartHistory.StartMessage;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.HttpStatus;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerMessage;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.placement.GroupView;
import io.rafttsdb.node.placement.HealingRules;
import io.rafttsdb.node.shard.LeaderRequest;
import io.rafttsdb.node.shard.LeaderRequest.Repeat;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardLeaders;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.log.CommitMark;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Both sides of the question whether the shards can do without the files of a node. */
record SpareCheck(ShardLeaders leaders, PeerClient peers) {
  private static final String NODE = "node";
  private static final String TERM = "term";
  private static final String INDEX = "index";
  private static final int FORKED = HttpStatus.PRECONDITION_FAILED;
  private static final Duration BARRIER_LIMIT = Duration.ofSeconds(3);

  /** A leader waits for followers that lag. */
  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(20);

  private static final PeerRoute<Question, String> SPARE =
      PeerRoute.of("POST", "/api/v1/cluster/healing/spare", Access.NODES, ANSWER_LIMIT)
          .asks(Question::addTo, Question::read);

  private record Question(String name, CommitMark committed) {

    static PeerMessage addTo(PeerMessage message, Question asked) {
      return message
          .with(INDEX, asked.committed.index())
          .with(NODE, asked.name)
          .with(TERM, asked.committed.term());
    }

    static Question read(HttpRequest request) {
      try {
        return new Question(
            Objects.toString(request.parameter(NODE), ""),
            new CommitMark(
                Long.parseLong(Objects.toString(request.parameter(TERM), "0")),
                Long.parseLong(Objects.toString(request.parameter(INDEX), "-1"))));
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException("invalid term or index: " + e.getMessage(), e);
      }
    }
  }

  /**
   * Why a node has to keep its files.
   *
   * @param isFork whether they show a past that the cluster has forgotten
   */
  record Need(String reason, boolean isFork) {

    static Optional<Need> forNow(String reason) {
      return Optional.of(new Need(reason, false));
    }

    static Optional<Need> forFork(String name, String evidence) {
      return Optional.of(
          new Need(
              "the files of "
                  + name
                  + " may have samples that the cluster lacks, since other nodes were put back to"
                  + " older copies of their disks: "
                  + evidence
                  + ". Keep the files; raft-tsdb recover can read them once "
                  + name
                  + " is stopped",
              true));
    }
  }

  void register(Router.Builder router) {
    SPARE.register(router, leaders.handler(this::answer));
  }

  /**
   * Empty if the cluster's past includes that of the files, and the leader of every shard says that
   * the node is spare.
   *
   * @param shards from a linearizable read
   */
  Optional<Need> whyNeeded(String name, DiskHistory history, ShardMap shards)
      throws InterruptedException {
    Placement table = shards.placement();
    List<Need> needs = new ArrayList<>();
    askVoters(name, history, shards).ifPresent(needs::add);
    if (table.split() != null || !table.rebuilds().isEmpty()) {
      needs.add(new Need("a shard is being split or recovered", false));
    } else {
      PeerClient.askAll(
              table.rowsWithHome(shards.members()),
              row -> ask(row.shard(), name, history.committedIn(row.shard())))
          .values()
          .forEach(need -> need.ifPresent(needs::add));
    }
    return needs.stream().filter(Need::isFork).findFirst().or(() -> needs.stream().findFirst());
  }

  /** The question names no start, since a node that hears of one that it lacks would exit. */
  private Optional<Need> askVoters(String name, DiskHistory history, ShardMap shards)
      throws InterruptedException {
    if (history.told().isEmpty()) {
      return Optional.empty();
    }
    List<Member> voters = shards.members().voters();
    StartMessage question = new StartMessage(shards.self().id(), StartHistory.NONE, null);
    Map<String, StartHistory> histories = new HashMap<>();
    PeerClient.askAll(
            voters.stream().filter(voter -> !voter.name().equals(name)).toList(),
            voter -> peers.exchangeStarts(PeerAddress.of(shards.clusterId(), voter), question))
        .forEach((voter, answer) -> histories.put(voter.id(), answer.history()));
    return history
        .forgottenStart(histories)
        .flatMap(evidence -> Need.forFork(name, evidence))
        .or(() ->
            histories.size() > voters.size() / 2
                ? Optional.empty()
                : Need.forNow("without " + name + ", no majority has answered"));
  }

  private Optional<Need> ask(int shard, String name, CommitMark committed)
      throws InterruptedException {
    try {
      HttpReply reply =
          leaders.call(
              LeaderRequest.of(shard, SPARE, new Question(name, committed), Repeat.SAFE),
              leader -> answer(leader, name, committed));
      return switch (reply.status()) {
        case 200 -> Optional.empty();
        case FORKED -> Need.forFork(name, reply.bodyText().strip());
        default -> Need.forNow(reply.bodyText());
      };
    } catch (StoreUnavailable e) {
      return Need.forNow("shard " + shard + ": " + e.getMessage());
    }
  }

  private HttpReply answer(ShardReplica leader, HttpRequest request) throws InterruptedException {
    return SPARE.answer(request, asked -> answer(leader, asked.name, asked.committed));
  }

  private HttpReply answer(ShardReplica leader, String name, CommitMark committed)
      throws InterruptedException {
    VoterChange poll = new VoterChange(leader, peers);
    try {
      ShardMap shards = leaders.table().confirmed(BARRIER_LIMIT);
      long _ = leader.awaitReadable(BARRIER_LIMIT);
      if (DiskHistory.isForgotten(committed, leader.entryFrom(committed.index()).orElse(null))) {
        return HttpReply.text(
            FORKED,
            "shard "
                + leader.shard()
                + " has forgotten its committed entry "
                + committed.index()
                + " of term "
                + committed.term());
      }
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
