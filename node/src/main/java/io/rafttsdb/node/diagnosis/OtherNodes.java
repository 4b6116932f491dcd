package io.rafttsdb.node.diagnosis;

import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerReply;
import io.rafttsdb.node.peer.PeerRequest;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.text.JsonRecords;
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

  /** By the names of the nodes. */
  record Answers<T>(Map<String, T> byNode, List<String> silent) {}

  private List<Member> members() {
    ShardMap shards = table.current();
    return shards.isEmpty() ? List.of() : shards.members().all();
  }

  <T> Answers<T> gather(String target, Class<T> type, T own) throws InterruptedException {
    return gather(target, type, own, List.of());
  }

  /** Does not wait again for the nodes that were {@code silent} in an earlier round. */
  <T> Answers<T> gather(String target, Class<T> type, T own, List<String> silent)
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
                name -> JsonRecords.read(call(name, "GET", target).body(), type)));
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

  HttpReply relay(String node, String method, String target) throws InterruptedException {
    try {
      return call(node, method, target).relayed(List.of());
    } catch (IOException e) {
      return HttpReply.text(502, node + " does not answer: " + FailureText.of(e));
    }
  }

  private PeerReply call(String node, String method, String target)
      throws IOException, InterruptedException {
    Member member =
        members().stream()
            .filter(each -> each.name().equals(node))
            .findFirst()
            .orElseThrow(() -> new IOException("the cluster has no such member"));
    return transport.call(
        PeerRequest.of(
            PeerAddress.of(table.current().clusterId(), member),
            method,
            target,
            new byte[0],
            ANSWER_LIMIT));
  }
}
