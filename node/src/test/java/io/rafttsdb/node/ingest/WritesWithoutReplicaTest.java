package io.rafttsdb.node.ingest;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.testing.Slow;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Four nodes, of which three have shard 1 with all series. */
@Slow
final class WritesWithoutReplicaTest {

  private static final int NODES = 4;
  private static final int GROUPS = 16;
  private static final byte[] NO_BODY = {};

  @Test
  void writesNeedNeitherALocalReplicaNorAMajorityOfShardZero(@TempDir Path directory)
      throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, NODES, "admin-api = true")) {
      nodes.startAll();
      nodes.startScaleOut("shards=1&replicas=3");
      nodes.awaitScaleOut();
      List<Integer> holders =
          await().atMost(LIMIT).until(() -> holders(nodes), all -> all.size() == 3);
      int empty = IntStream.range(0, NODES).filter(node -> !holders.contains(node)).sum();

      write(nodes, empty, "kept");
      write(nodes, empty, "deleted");
      succeeds(
          () -> nodes.post(empty, "/api/v1/admin/tsdb/delete_series?match%5B%5D=deleted", NO_BODY));

      recordOn(nodes, empty);
      writeDuringHandOvers(nodes, holders);

      int leader = leader(nodes, holders);
      nodes.stop(leader);
      write(nodes, empty, "after_failover");

      nodes.stop(empty);
      List<Integer> left = holders.stream().filter(node -> node != leader).toList();
      write(nodes, left.getFirst(), "without_majority");
      assertThat(nodes.get(left.getFirst(), "/metrics").body())
          .contains("raft_tsdb_write_metadata_skipped_total");

      nodes.stop(left.getLast());
      nodes.start(left.getLast());
      write(nodes, left.getLast(), "after_restart");

      assertThat(
              succeeds(() -> nodes.get(left.getFirst(), "/api/v1/query?query=%7Bjob%3D%22j%22%7D")))
          .contains("kept", "after_failover", "without_majority", "after_restart")
          .doesNotContain("deleted");
    }
  }

  /** After a 503, Prometheus would pause for a second. */
  private static void writeDuringHandOvers(NodesInProcess nodes, List<Integer> holders) {
    // On a starved machine, an election may take longer than a write waits.
    await()
        .atMost(LIMIT)
        .ignoreExceptionsInstanceOf(ReplicaFailure.class)
        .untilAsserted(() -> {
          for (int i = 0; i < holders.size(); i++) {
            assertThat(statusesDuringHandOver(nodes, holders)).containsExactly(204);
          }
        });
  }

  private static Set<Integer> statusesDuringHandOver(NodesInProcess nodes, List<Integer> holders)
      throws Exception {
    int leader = leader(nodes, holders);
    Member successor =
        nodes.shards(holders.get((holders.indexOf(leader) + 1) % holders.size())).self();
    Set<Integer> statuses = ConcurrentHashMap.newKeySet();
    AtomicBoolean isOver = new AtomicBoolean();
    List<FutureTask<Boolean>> writers =
        IntStream.range(0, NODES)
            .mapToObj(node ->
                new FutureTask<>(() -> {
                  byte[] sample = ("through_" + node + " 1\n").getBytes(UTF_8);
                  while (!isOver.get()) {
                    statuses.add(
                        nodes.post(node, "/api/v1/import/prometheus", sample).statusCode());
                  }
                  return true;
                }))
            .toList();
    writers.forEach(Thread::startVirtualThread);
    try {
      await().atMost(LIMIT).until(() -> !statuses.isEmpty());
      nodes
          .shards(leader)
          .replica(1)
          .orElseThrow()
          .membership()
          .transfer(successor, Duration.ofSeconds(3));
    } finally {
      isOver.set(true);
      for (var writer : writers) {
        boolean _ = writer.get();
      }
    }
    return statuses;
  }

  private static int leader(NodesInProcess nodes, List<Integer> holders) {
    return await()
        .atMost(LIMIT)
        .until(
            () ->
                holders.stream()
                    .filter(node -> nodes.shards(node).replica(1).orElseThrow().isReadyLeader())
                    .toList(),
            all -> all.size() == 1)
        .getFirst();
  }

  private static List<Integer> holders(NodesInProcess nodes) {
    return IntStream.range(0, NODES)
        .filter(node -> nodes.shards(node).replica(1).isPresent())
        .boxed()
        .toList();
  }

  /** Groups are spread by a hash of their names, and the node gets some of these. */
  private static void recordOn(NodesInProcess nodes, int node) {
    for (int i = 0; i < GROUPS; i++) {
      String group =
          "{name: g%d, interval: 5s, query_offset: 0s, rules: [{record: r%d, expr: sum(kept)}]}"
              .formatted(i, i);
      succeeds(() -> nodes.post(node, "/config/v1/rules/ns", group.getBytes(UTF_8)));
    }
    String query = URLEncoder.encode("count({__name__=~'r[0-9]+'})", UTF_8);
    await()
        .atMost(LIMIT)
        .untilAsserted(() -> {
          assertThat(nodes.get(node, "/api/v1/query?query=" + query).body())
              .contains(",\"" + GROUPS + "\"]");
          assertThat(nodes.get(node, "/metrics").body())
              .containsPattern("\nprometheus_rule_group_iterations_total [1-9]");
        });
    succeeds(() -> nodes.delete(node, "/config/v1/rules/ns"));
  }

  /** A sample with new metadata. */
  private static void write(NodesInProcess nodes, int node, String metric) {
    String text = "# HELP " + metric + " Help.\n" + metric + "{job=\"j\"} 1\n";
    succeeds(() -> nodes.post(node, "/api/v1/import/prometheus", text.getBytes(UTF_8)));
  }

  private static String succeeds(Callable<HttpResponse<String>> request) {
    return await()
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(300))
        .until(
            () -> {
              HttpResponse<String> reply = request.call();
              assertThat(reply.statusCode()).as(reply.body()).isIn(200, 202, 204, 503);
              return reply.statusCode() + " " + reply.body();
            },
            reply -> reply.startsWith("2"));
  }
}
