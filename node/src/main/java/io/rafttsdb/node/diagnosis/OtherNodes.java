package io.rafttsdb.node.diagnosis;

import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.peer.AnswerFormat;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerMessage;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.peer.QuestionFormat;
import io.rafttsdb.node.shard.RequestRelay;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Asks the members that this node knows of, whether or not they have a majority. */
public record OtherNodes(String self, ShardTable table, PeerTransport transport) {

  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(5);

  /** A route on which a node reports about itself alone, given {@code local=true}. */
  static <A> PeerRoute<Map<String, String>, A> reportRoute(
      String path, Access access, Class<A> type) {
    return PeerRoute.of("GET", path, access, ANSWER_LIMIT)
        .with("local", true)
        .asks(QuestionFormat.PARAMETERS)
        .answers(AnswerFormat.json(type));
  }

  /** The answers by node name, and the names of the nodes that gave none. */
  record Answers<T>(Map<String, T> byNode, List<String> silent) {}

  private List<Member> members() {
    ShardMap shards = table.current();
    return shards.isEmpty() ? List.of() : shards.members().all();
  }

  <Q, T> Answers<T> gather(PeerRoute<Q, T> route, Q question, T own) throws InterruptedException {
    return gather(route, question, own, List.of());
  }

  /** Does not wait again for the nodes that were {@code silent} in an earlier round. */
  <Q, T> Answers<T> gather(PeerRoute<Q, T> route, Q question, T own, List<String> silent)
      throws InterruptedException {
    List<String> others =
        members().stream()
            .map(Member::name)
            .filter(name -> !name.equals(self))
            .distinct()
            .sorted()
            .toList();
    Map<String, T> answers =
        new TreeMap<>(
            PeerClient.askAll(
                others.stream().filter(name -> !silent.contains(name)).toList(),
                name -> route.ask(transport, addressOf(name), question)));
    answers.put(self, own);
    return new Answers<>(
        answers, others.stream().filter(name -> !answers.containsKey(name)).toList());
  }

  /** Whether these nodes are a majority of every shard, as far as this node knows its voters. */
  boolean areMajority(Set<String> names) {
    ShardMap shards = table.current();
    if (shards.isEmpty() || !areMajority(names, shards.members().voters())) {
      return false;
    }
    for (int shard : shards.routes().shards()) {
      List<Member> voters =
          shards
              .replica(shard)
              .map(replica -> replica.membership().present().voters())
              .orElseGet(() -> shards.holders(shard));
      if (!areMajority(names, voters)) {
        return false;
      }
    }
    return true;
  }

  private static boolean areMajority(Set<String> names, List<Member> voters) {
    return voters.stream().map(Member::name).distinct().filter(names::contains).count()
        > voters.size() / 2;
  }

  HttpReply relay(String node, PeerMessage message) throws InterruptedException {
    try {
      return new RequestRelay(table, transport).toNode(addressOf(node), message, ANSWER_LIMIT);
    } catch (IOException e) {
      return HttpReply.text(502, node + " does not answer: " + FailureText.of(e));
    }
  }

  private PeerAddress addressOf(String node) throws IOException {
    return new RequestRelay(table, transport)
        .find(member -> member.name().equals(node))
        .orElseThrow(() -> new IOException("the cluster has no such member"));
  }
}
