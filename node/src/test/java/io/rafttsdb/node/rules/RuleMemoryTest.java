package io.rafttsdb.node.rules;

import static io.rafttsdb.storage.model.RequestBudget.UNLIMITED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.rules.file.RuleFile;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.RuleStore;
import io.rafttsdb.node.rules.state.StoredGroup;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.ClusterStore.Proposal;
import io.rafttsdb.node.shard.ClusterStore.Proposer;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.testing.Integration;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The limits on the memory of rules, and of their expressions. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Integration
final class RuleMemoryTest {

  private final PeerTransport peers = new PeerTransport(null);
  private NodesInProcess nodes;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    nodes = new NodesInProcess(directory, 1, "query.max-samples = 100");
    nodes.startAll();
  }

  @AfterAll
  void stop() {
    peers.close();
    nodes.close();
  }

  @Test
  void aRuleWithTooManySamplesNamesTheFlag() {
    load("samples", "{record: r, expr: 'quantile_over_time(0.5, vector(time())[1h:1s])'}");

    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() ->
            assertThat(nodes.get(0, "/api/v1/rules").body())
                .contains("too many samples", "--query.max-samples is 100"));
  }

  @Test
  void theLimitOnAllRulesRefusesOnlyGrowth() throws Exception {
    load("stored", "{record: a, expr: vector(1)}, {record: b, expr: vector(2)}");
    ShardTable table = new ShardTable();
    table.running(List.of(nodes.replica(0).orElseThrow()));
    Proposer proposer =
        (leader, transaction) -> new Proposal(leader.proposals().commit(transaction), 0, 0, 0);
    ClusterStore store = new ClusterStore(table, peers, proposer);
    RuleStore smallHeap = new RuleStore(store, 1);
    RuleGroup shorter = RuleFile.parseGroup("{name: g, rules: [{record: a, expr: vector(1)}]}");

    assertThat(records(smallHeap.applied(""))).containsExactly("a", "b");
    assertThatThrownBy(() ->
            smallHeap.change(
                new RuleStore.Target("", "more", false, Map.of()),
                UNLIMITED,
                all -> all.put("g", shorter)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll("all rules together would exceed the limit", "-Xmx");

    smallHeap.change(
        new RuleStore.Target("", "stored", false, Map.of()),
        UNLIMITED,
        all -> all.put("g", shorter));
    assertThat(records(smallHeap.read(""))).containsExactly("a");
    long bytes = metric("raft_tsdb_rules_bytes");

    smallHeap.change(new RuleStore.Target("", "stored", false, Map.of()), UNLIMITED, Map::clear);
    assertThat(records(smallHeap.read(""))).isEmpty();
    assertThat(bytes - metric("raft_tsdb_rules_bytes"))
        .isEqualTo(RuleGroup.memoryBytes(List.of(shorter)));
    assertThat(metric("raft_tsdb_rules_bytes_max")).isEqualTo(Runtime.getRuntime().maxMemory() / 8);
  }

  private static List<String> records(List<StoredGroup> groups) {
    return groups.stream()
        .filter(each -> each.namespace().equals("stored"))
        .flatMap(each -> each.group().records().stream())
        .toList();
  }

  private long metric(String name) throws Exception {
    Stream<String> lines = nodes.get(0, "/metrics").body().lines();
    String line = lines.filter(each -> each.startsWith(name + " ")).findFirst().orElseThrow();
    return (long) Double.parseDouble(line.substring(name.length()));
  }

  private void load(String namespace, String rules) {
    byte[] group = ("{name: g, interval: 1s, rules: [" + rules + "]}").getBytes(UTF_8);
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(() -> nodes.post(0, "/rules/" + namespace, group).statusCode() == 202);
  }
}
