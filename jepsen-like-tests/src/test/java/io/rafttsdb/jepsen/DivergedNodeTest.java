package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.jepsen.mutant.MutantGround;
import io.rafttsdb.testing.Nightly;
import java.io.IOException;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Real nodes with a deliberate bug: dropped series count towards their metric's limit until a node
 * restarts. A restarted node then accepts a series that the others refuse, and its refs shift.
 */
@Nightly
class DivergedNodeTest {
  private static final long HOUR_MS = 3_600_000;
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @RegisterExtension final Workshop workshop = new Workshop();

  private final long startMs = (System.currentTimeMillis() / (2 * HOUR_MS) - 4) * 2 * HOUR_MS;
  private final long nowMs = startMs + 5 * HOUR_MS + 1000;
  private HttpClient http;

  @BeforeEach
  void begin() {
    http = workshop.use(HttpClient.newHttpClient());
  }

  @Test
  void aLeaderThatDivergesFindsOutAndNoSampleLandsInAnotherSeries() throws Exception {
    Cluster cluster = withOutdatedCounts(3);
    NodeProcess leader = cluster.awaitLeader();
    NodeProcess restarted = cluster.others(leader).getFirst();
    restarted.terminate();
    restarted.start();
    restarted.awaitReady();
    assertThat(leader.change("POST", "leader?to=" + restarted.name()).statusCode()).isEqualTo(200);

    writeAfterAThirdPod(restarted, leader);
    restarted.awaitOutput("this node has diverged from the majority", PATIENCE);
    restarted.awaitOutput("downloaded a snapshot of the majority's state", PATIENCE);
    for (NodeProcess node : cluster.nodes()) {
      node.awaitReady();
      assertThat(values(node))
          .as(node.name())
          .isEqualTo(
              Map.of(
                  "temperature", List.of(20.0, 21.0, 22.0),
                  "balance", List.of(5000.0, 5001.0, 5002.0)));
    }
    assertThat(cluster.others(restarted))
        .allSatisfy(node -> assertThat(node.output()).doesNotContain("this node has diverged"));
  }

  @Test
  void aSingleNodeKeepsRunningAndReportsIt() throws Exception {
    NodeProcess node = withOutdatedCounts(1).node(1);
    WriteBody filler = new WriteBody().series("__name__", "filler");
    for (int i = 0; i < 12_000; i++) {
      filler.sample(nowMs + i, i);
    }
    store(node, filler);
    long filledIndex = status(node).getLong("appliedIndex");
    node.await("a snapshot", PATIENCE, () -> status(node).getLong("snapshotIndex") >= filledIndex);
    writeAfterAThirdPod(node, node);
    node.kill();
    node.start();
    node.awaitReady();

    node.awaitOutput("acknowledged samples may be missing", PATIENCE);
    assertThat(values(node))
        .isEqualTo(
            Map.of(
                "pod_up", List.of(1.0), "temperature", List.of(20.0), "balance", List.of(5000.0)));
    assertThat(node.get("/metrics").body()).containsPattern("raft_tsdb_state_replay_differs\\S* 1");
    assertThat(new Launcher(workshop).run(5, "status", "--url", node.http().toString()))
        .contains("ready; shard 0: replaying the log gave different results");
    store(node, new WriteBody().series("__name__", "temperature").sample(nowMs + 60_000, 23));
  }

  /** Two pods fill their metric's limit, get a late sample each, and end. */
  private Cluster withOutdatedCounts(int size) throws IOException {
    Ground ground =
        new MutantGround(
            new Ground.Loopback(workshop.ports()), "counted-once", workshop.directory());
    Cluster cluster = workshop.cluster(ground, size, "storage.snapshot-log-bytes = 64KiB").start();
    NodeProcess leader = cluster.awaitLeader();
    assertThat(leader.change("POST", "settings?max_global_series_per_metric=2").statusCode())
        .isEqualTo(200);
    for (long timestampMs : List.of(startMs + 60_000, startMs + 30_000)) {
      store(leader, pod("a", timestampMs));
      store(leader, pod("b", timestampMs));
    }
    AtomicInteger churn = new AtomicInteger();
    leader.await(
        "the late samples are cut off on all nodes",
        PATIENCE,
        () -> {
          String name = "churn" + churn.incrementAndGet();
          store(leader, new WriteBody().series("__name__", name).sample(nowMs, 1));
          return cluster.nodes().stream()
              .allMatch(node -> node.output().contains("cut the out-of-order samples"));
        });
    return cluster;
  }

  private static WriteBody pod(String name, long timestampMs) {
    return new WriteBody().series("__name__", "pod_up", "pod", name).sample(timestampMs, 1);
  }

  private void writeAfterAThirdPod(NodeProcess leader, NodeProcess entrance) throws Exception {
    pod("c", nowMs + 20_000).send(http, leader.http());
    for (int i = 0; i < 3; i++) {
      long timestampMs = nowMs + 30_000 + i * 1000L;
      store(
          entrance,
          new WriteBody()
              .series("__name__", "temperature")
              .sample(timestampMs, 20 + i)
              .series("__name__", "balance")
              .sample(timestampMs, 5000 + i));
    }
  }

  private void store(NodeProcess node, WriteBody body) {
    node.await(
        "a write is stored", PATIENCE, () -> body.send(http, node.http()).statusCode() == 204);
  }

  private static Config status(NodeProcess node) {
    return Objects.requireNonNull(node.status());
  }

  /** The recent values, by metric. */
  private Map<String, List<Double>> values(NodeProcess node) throws Exception {
    Map<String, List<Double>> values = new TreeMap<>();
    for (TimeSeries series :
        Stored.read(node, "pod_up|temperature|balance", Consistency.LINEARIZABLE).series()) {
      List<Double> recent =
          series.samples().stream()
              .filter(sample -> sample.timestampMs() >= nowMs)
              .map(Sample::value)
              .toList();
      if (!recent.isEmpty()) {
        values.put(series.labels().get(TimeSeries.METRIC_NAME), recent);
      }
    }
    return values;
  }
}
