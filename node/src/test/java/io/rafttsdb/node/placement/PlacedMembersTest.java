package io.rafttsdb.node.placement;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.Slow;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes join and leave a cluster whose shards were split. */
@Slow
final class PlacedMembersTest {
  private static final String MEMBERS = "/api/v1/cluster/members";
  private static final String JOIN = "join = true";

  @TempDir Path directory;
  private NodesInProcess nodes;
  private int written;

  @BeforeEach
  void splitOneNode() throws Exception {
    nodes = new NodesInProcess(directory, 7, "");
    nodes.start(0, nodes.dataOf(0), NodesInProcess.ALONE);
    write(0);
    nodes.scaleOut(2);
  }

  @AfterEach
  void stop() {
    nodes.close();
  }

  @Test
  void everyShardFollowsTheMembers() throws Exception {
    add(1);
    add(2);
    assertThat(copies(2)).containsExactly(1, 2);
    write(2);

    nodes.stop(1);
    Files.move(nodes.dataOf(1), directory.resolve("wiped"));
    nodes.start(1, nodes.dataOf(1), JOIN);
    done(() -> nodes.post(2, MEMBERS + "/n1/replace", new byte[0]));
    assertThat(copies(1)).containsExactly(1, 2);
    assertRowsHave(0, 3);

    remove(2, "n0");
    assertRowsHave(2, 2);
    awaitRemoved(0);
    nodes.stop(0);
    write(1);

    add(1, 3);
    nodes.stop(2);
    remove(3, "n2");
    assertRowsHave(3, 2);
    assertHasEverything(3);
  }

  @Test
  @Nightly
  void threeCopiesSpreadOverVotersAndListeners() throws Exception {
    add(1);
    add(2);
    nodes.startScaleOut("shards=2&replicas=3");
    nodes.awaitScaleOut();
    HttpResponse<String> refused = nodes.delete(0, MEMBERS + "/n2");
    assertThat(refused.statusCode()).as(refused.body()).isEqualTo(409);
    assertThat(refused.body()).contains("has nowhere to go");

    AtomicBoolean isGrowing = new AtomicBoolean(true);
    FutureTask<Integer> writer =
        new FutureTask<>(() -> {
          while (isGrowing.get()) {
            write(0);
          }
          return written;
        });
    Thread.startVirtualThread(writer);
    try {
      for (int node = 3; node < 6; node++) {
        add(node);
        assertThat(copies(node)).hasSize(1);
      }
    } finally {
      isGrowing.set(false);
    }
    var _ = writer.get();
    assertRowsHave(0, 3);
    assertARunningListenerIsNotReplaced();
    nodes.stop(
        5); // a listener that dies in the term in which it joined must not fail the next join
    add(6);
    nodes.start(5, nodes.dataOf(5), JOIN);
    assertThat(nodes.shards(0).members().listeners())
        .extracting(Member::name)
        .containsExactly("n5", "n6");
    for (int listener : List.of(5, 6)) {
      await()
          .atMost(LIMIT)
          .untilAsserted(() ->
              assertThat(nodes.get(listener, "/api/v1/cluster/status").body())
                  .contains("\"ready\" : true", "\"clock\" : \"fit\""));
      write(listener);
      assertRowsHave(listener, 3);
    }
    assertThat(nodes.get(6, "/metrics").body())
        .contains("member=\"n4\"")
        .doesNotContain("member=\"n5\"");
    assertTheLastListenerEvaluatesRules();

    int shard = copies(5).getFirst();
    done(() -> nodes.post(6, "/api/v1/cluster/leader?to=n5&shard=" + shard, new byte[0]));
    await().atMost(LIMIT).until(() -> nodes.shards(5).self().equals(nodes.shards(6).leader(shard)));

    remove(6, "n5");
    awaitRemoved(5);
    nodes.stop(5);
    nodes.stop(4);
    remove(6, "n4?force=true");
    assertRowsHave(6, 3);
    await()
        .atMost(LIMIT)
        .untilAsserted(() ->
            assertThat(nodes.shards(6).members().voters())
                .extracting(Member::name)
                .containsExactly("n0", "n1", "n2", "n3", "n6"));
    assertHasEverything(6);
  }

  @Test
  @Nightly
  void aForcedRemovalOfARunningLeaderLeavesFewerCopies() throws Exception {
    add(1);
    add(2);
    nodes.startScaleOut("shards=2&replicas=3");
    nodes.awaitScaleOut();
    done(() -> nodes.post(0, "/api/v1/cluster/leader?to=n2&shard=1", new byte[0]));
    remove(0, "n2?force=true");
    assertRowsHave(0, 2);
    awaitRemoved(2);
    write(1);
    assertHasEverything(1);
  }

  /** It votes in other shards, which would lose that copy before they have another. */
  private void assertARunningListenerIsNotReplaced() throws Exception {
    try (NodesInProcess spare =
        new NodesInProcess(Files.createDirectory(directory.resolve("spare")), 6, "")) {
      spare.start(5, spare.dataOf(5), JOIN);
      String target = MEMBERS + "/n5/replace?http=" + spare.httpOf(5) + "&raft=" + spare.raftOf(5);
      HttpResponse<String> answer =
          await()
              .atMost(LIMIT)
              .until(() -> nodes.post(0, target, new byte[0]), each -> each.statusCode() != 503);
      assertThat(answer.body()).contains("n5 is still running");
    }
  }

  /** The hash of the group's name assigns it to n6. */
  private void assertTheLastListenerEvaluatesRules() throws Exception {
    String group = "{name: g1, interval: 1s, rules: [{record: recorded, expr: vector(1)}]}";
    assertThat(nodes.post(6, "/config/v1/rules/ns", group.getBytes(UTF_8)).statusCode())
        .isEqualTo(202);
    await()
        .atMost(LIMIT)
        .untilAsserted(() -> {
          assertThat(nodes.get(6, "/metrics").body())
              .containsPattern("\nprometheus_rule_group_iterations_total [1-9]");
          assertThat(nodes.get(0, "/api/v1/query?query=recorded").body()).contains("\"recorded\"");
        });
  }

  private void add(int node) throws Exception {
    add(0, node);
  }

  private void add(int asked, int node) throws Exception {
    nodes.start(node, nodes.dataOf(node), JOIN);
    String target =
        MEMBERS + "?name=n" + node + "&http=" + nodes.httpOf(node) + "&raft=" + nodes.raftOf(node);
    done(() -> nodes.post(asked, target, new byte[0]));
  }

  /** A repeated request may find the member gone. */
  private void remove(int asked, String target) {
    await()
        .atMost(LIMIT.multipliedBy(2))
        .untilAsserted(() -> {
          HttpResponse<String> answer = nodes.delete(asked, MEMBERS + "/" + target);
          assertThat(answer.statusCode()).as(answer.body()).isIn(200, 404);
        });
  }

  private static void done(Callable<HttpResponse<String>> request) {
    await()
        .atMost(LIMIT.multipliedBy(2))
        .untilAsserted(() -> {
          HttpResponse<String> answer = request.call();
          assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
        });
  }

  private void awaitRemoved(int node) {
    await()
        .atMost(LIMIT)
        .untilAsserted(
            () -> assertThat(nodes.get(node, "/-/ready").body()).contains("was removed"));
  }

  /** The shards with series in which a node votes. */
  private List<Integer> copies(int node) {
    return nodes.shards(node).localReplicas().stream()
        .filter(replica ->
            replica.shard() > 0 && replica.membership().present().isVoter(replica.self()))
        .map(ShardReplica::shard)
        .toList();
  }

  private void assertRowsHave(int asked, int copies) throws Exception {
    long _ = nodes.shards(asked).home().awaitReadable(LIMIT);
    ShardMap shards = nodes.shards(asked);
    for (ShardRow row : shards.placement().rows()) {
      assertThat(row.holders())
          .isEqualTo(row.wanted())
          .hasSize(copies)
          .allMatch(shards.members()::contains);
    }
  }

  private void write(int node) throws Exception {
    for (int i = 0; i < 6; i++) {
      assertThat(nodes.write(node, "m" + written++, System.currentTimeMillis(), 1, LIMIT))
          .isInstanceOf(WriteOutcome.Acknowledged.class);
    }
  }

  private void assertHasEverything(int node) {
    await()
        .atMost(LIMIT)
        .untilAsserted(() ->
            assertThat(
                    nodes
                        .get(
                            node,
                            "/api/v1/query?lookback_delta=1h&query=count(%7B__name__=~%22m.*%22%7D)")
                        .body())
                .contains("\"" + written + "\"]"));
  }
}
