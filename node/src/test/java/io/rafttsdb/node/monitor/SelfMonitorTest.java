package io.rafttsdb.node.monitor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.QueryResult;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.monitor.SelfMonitor.PeerState;
import io.rafttsdb.node.schedule.LoopFailures;
import io.rafttsdb.testing.Integration;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Integration
final class SelfMonitorTest {

  private static final InstantSource CLOCK = InstantSource.system();

  @TempDir Path directory;

  @Test
  void theLeaderWritesForAVoterThatCannot() throws Exception {
    AtomicReference<Map<String, PeerState>> voters = new AtomicReference<>(Map.of());
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "");
        RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(List.of(nodes.uri(0, ""))));
        SelfMonitor monitor =
            new SelfMonitor(
                new NodeMetrics(List.of()),
                "a",
                voters::get,
                CLOCK,
                () -> true,
                request -> {
                  var _ = client.write(request, NodesInProcess.LIMIT);
                  return "";
                },
                new Instruments())) {
      nodes.startAll();
      monitor.start(Duration.ofMillis(50), new LoopFailures());

      voters.set(Map.of("b", PeerState.SILENT, "c", PeerState.READY));
      awaitOthers(client, "b raft_tsdb_ready 0.0", "b up 0.0");
      voters.set(Map.of("b", PeerState.NOT_READY, "c", PeerState.READY));
      awaitOthers(client, "b raft_tsdb_ready 0.0", "b up 1.0");
      voters.set(Map.of("b", PeerState.READY, "c", PeerState.READY));
      awaitOthers(client, "b raft_tsdb_ready 1.0", "b up 1.0");
      voters.set(Map.of("c", PeerState.READY));
      awaitOthers(client);
    }
  }

  private static void awaitOthers(RaftTsdbClient client, String... expected) {
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() -> {
          QueryResult result =
              client.query("{job='raft-tsdb',instance!='a'}", CLOCK.instant(), ReadOptions.DEFAULT);
          assertThat(((QueryResult.Vector) result.value()).series())
              .map(each ->
                  "%s %s %s"
                      .formatted(
                          each.labels().get("instance"),
                          each.metricName(),
                          each.samples().getFirst().value()))
              .containsExactlyInAnyOrder(expected);
        });
  }
}
