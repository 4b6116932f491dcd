package io.rafttsdb.node;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.testing.Slow;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes whose only shard has several blocks when it is split. */
@Slow
final class BlocksAcrossSplitTest {

  private static final int NODES = 3;
  private static final int SERIES = 40;
  private static final int HOURS = 12;
  private static final long HOUR_MS = 3_600_000;

  /** A tenth of the retention is one block range, so that no blocks are merged. */
  private static final String SETTINGS = "storage.retention-time = 20h";

  @Test
  void childrenRewriteTheirBlocksAndAreSplitAgain(@TempDir Path directory) throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, NODES, SETTINGS)) {
      nodes.startAll();
      writeHistory(nodes);
      await().atMost(LIMIT).until(() -> sum(nodes, 0, "blocks") >= 4);

      nodes.scaleOut(2);
      assertAllSamples(nodes);
      nodes.scaleOut(4);

      await()
          .atMost(LIMIT)
          .until(() -> {
            assertAllSamples(nodes);
            return sum(nodes, 0, "blocks") >= 16 && sum(nodes, 0, "blocks_inherited") == 0;
          });
      assertAllSamples(nodes);
      for (int node = 0; node < NODES; node++) {
        assertThat(sum(nodes, node, "blocks_differing_total")).isZero();
      }
    }
  }

  private static void writeHistory(NodesInProcess nodes) {
    long nowMs = System.currentTimeMillis();
    StringBuilder lines = new StringBuilder();
    for (int hour = HOURS; hour > 0; hour--) {
      for (int i = 0; i < SERIES; i++) {
        lines.append("m{id=\"" + i + "\"} 1 " + (nowMs - hour * HOUR_MS) + "\n");
      }
    }
    byte[] body = lines.toString().getBytes(UTF_8);
    await()
        .atMost(LIMIT)
        .until(() -> nodes.post(0, "/api/v1/import/prometheus", body).statusCode() == 204);
  }

  /** Asks again while a shard has no leader, but never after a wrong answer. */
  private static void assertAllSamples(NodesInProcess nodes) {
    String query = "/api/v1/query?query=" + URLEncoder.encode("sum(count_over_time(m[1d]))", UTF_8);
    IntStream.range(0, NODES)
        .forEach(node ->
            assertThat(
                    await()
                        .atMost(LIMIT)
                        .until(() -> nodes.get(node, query), reply -> reply.statusCode() != 503)
                        .body())
                .contains("\"" + SERIES * HOURS + "\""));
  }

  /** A metric, added up over a node's shards. */
  private static double sum(NodesInProcess nodes, int node, String metric) throws Exception {
    return nodes
        .get(node, "/metrics")
        .body()
        .lines()
        .filter(line -> line.matches("raft_tsdb_" + metric + "[{ ].*"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .reduce(Double::sum)
        .orElseThrow();
  }
}
