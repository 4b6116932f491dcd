package io.rafttsdb.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.QueryResult;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.SampleOutcome;
import io.rafttsdb.client.SampleWriter;
import io.rafttsdb.client.WriterOptions;
import io.rafttsdb.client.WriterOptions.WhenFull;
import io.rafttsdb.testing.Integration;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The client's writer and a cluster whose leader goes while it writes. */
@Integration
final class SampleWriterClusterTest {

  private static final int SERIES = 40;
  private static final int SAMPLES = 60;
  private static final WriterOptions OPTIONS =
      new WriterOptions(3, 50, Duration.ofMillis(5), 500, WhenFull.BLOCK, NodesInProcess.LIMIT);

  @TempDir Path directory;

  @Test
  void acknowledgedSamplesAreStoredOnceDespiteLeaderLoss() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, "shards = 2")) {
      nodes.startAll();
      List<URI> addresses = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        int node = i;
        addresses.add(URI.create("http://" + nodes.httpOf(node)));
        await()
            .atMost(NodesInProcess.LIMIT)
            .until(() -> nodes.get(node, "/-/ready").statusCode() == 200);
      }
      long beginMs = System.currentTimeMillis() - SAMPLES * 1000L;
      List<CompletableFuture<SampleOutcome>> outcomes = new ArrayList<>();
      try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(addresses));
          SampleWriter writer = new SampleWriter(client, OPTIONS)) {
        for (int i = 0; i < SAMPLES; i++) {
          if (i == SAMPLES / 2) {
            writer.flush();
            nodes.stop(nodes.leader());
          }
          for (int s = 0; s < SERIES; s++) {
            outcomes.add(writer.write(series(s), Sample.of(beginMs + i * 1000L, i)));
          }
        }
        writer.flush();
        assertThat(outcomes)
            .allSatisfy(
                each -> assertThat(each).isCompletedWithValue(new SampleOutcome.Acknowledged()));
        assertThat(sum(client, "sum(count_over_time(written[10m]))")).isEqualTo(SERIES * SAMPLES);
        assertThat(sum(client, "sum(sum_over_time(written[10m]))"))
            .isEqualTo(SERIES * SAMPLES * (SAMPLES - 1) / 2.0);

        // A request with more refused samples than the answer tells one by one.
        List<CompletableFuture<SampleOutcome>> second = new ArrayList<>();
        for (int s = 0; s < SERIES; s++) {
          second.add(writer.write(series(s), Sample.of(beginMs, 77)));
          second.add(writer.write(series(s), Sample.of(beginMs + SAMPLES * 1000L, 1)));
        }
        writer.flush();
        for (int i = 0; i < second.size(); i += 2) {
          assertThat(second.get(i).join()).isInstanceOf(SampleOutcome.Refused.class);
          assertThat(second.get(i + 1).join()).isEqualTo(new SampleOutcome.Acknowledged());
        }
        assertThat(writer.acknowledged()).isEqualTo(SERIES * (SAMPLES + 1));
        assertThat(writer.refused()).isEqualTo(SERIES);
        assertThat(writer.unknown()).isZero();
      }
    }
  }

  private static Map<String, String> series(int number) {
    return Map.of("__name__", "written", "series", "s" + number);
  }

  private static double sum(RaftTsdbClient client, String expression) throws Exception {
    QueryResult result =
        client.query(expression, Instant.now().plusSeconds(1), ReadOptions.DEFAULT);
    return ((QueryResult.Vector) result.value()).series().getFirst().samples().getFirst().value();
  }
}
