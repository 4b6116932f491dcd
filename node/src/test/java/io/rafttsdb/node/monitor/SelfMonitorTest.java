package io.rafttsdb.node.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.QueryResult;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.monitor.SelfMonitor.PeerState;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.testing.Integration;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The tests share one node, and each has instances of its own. */
@Integration
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class SelfMonitorTest {

  private static final InstantSource CLOCK = InstantSource.system();
  private static final String RULES =
      """
      - {source_labels: [instance], regex: '(.*):9090', target_label: instance}
      - {source_labels: [instance], regex: 'relabeled', target_label: site, replacement: here}
      - {source_labels: [grows], regex: '(.+)', target_label: grows, replacement: '${1}x'}
      """;

  private NodesInProcess nodes;
  private RaftTsdbClient client;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    nodes = new NodesInProcess(directory, 1, "admin-api = true, shards = 2");
    client = new RaftTsdbClient(ClientOptions.of(List.of(nodes.uri(0, ""))));
    nodes.startAll();
    String path =
        "/api/v1/cluster/settings?receive_relabel_configs=" + URLEncoder.encode(RULES, UTF_8);
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(
            () -> assertThat(nodes.post(0, path, new byte[0]).statusCode()).isEqualTo(200));
  }

  @AfterAll
  void stop() {
    client.close();
    nodes.close();
  }

  @Test
  void theLeaderWritesForAVoterThatCannot() throws Exception {
    AtomicReference<Map<String, PeerState>> voters = new AtomicReference<>(Map.of());
    AtomicReference<Set<String>> members = new AtomicReference<>(Set.of("a", "b", "c"));
    writeRound("b", CLOCK.millis() - 60_000, "heap");
    writeRound("c", CLOCK.millis() - 60_000, "heap");
    try (SelfMonitor _ = monitor("a", new AbsentNodes(members::get, voters::get), _ -> {})) {
      voters.set(Map.of("b", PeerState.SILENT, "c", PeerState.READY));
      awaitSeries("b", "raft_tsdb_ready 0.0", "up 0.0");
      voters.set(Map.of("b", PeerState.NOT_READY, "c", PeerState.READY));
      awaitSeries("b", "raft_tsdb_ready 0.0", "up 1.0");
      voters.set(Map.of("b", PeerState.READY, "c", PeerState.READY));
      awaitSeries("b", "raft_tsdb_ready 1.0", "up 1.0");
      members.set(Set.of("a", "c"));
      awaitSeries("b");
      awaitSeries("c", "heap 1.0", "up 1.0");
    }
  }

  @Test
  void aNewLeaderEndsANodeThatWasRemovedBeforeItLed() throws Exception {
    AtomicReference<@Nullable Map<String, PeerState>> voters = new AtomicReference<>();
    AtomicReference<Set<String>> members = new AtomicReference<>(Set.of("heir", "removed"));
    writeRound("removed", CLOCK.millis() - 60_000, "heap");
    try (SelfMonitor _ = monitor("heir", new AbsentNodes(members::get, voters::get), _ -> {})) {
      awaitSeries("heir", "up 1.0");
      members.set(Set.of("heir"));
      voters.set(Map.of());
      awaitSeries("removed");
    }
  }

  /** After an election, the rounds that waited for it go on at the same moment. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aNodesOwnSampleFollowsWhatTheLeaderWritesForItInTheSameMillisecond(int offsetMs) {
    String node = "tied-" + offsetMs;
    String leader = "leader-" + offsetMs;
    InstantSource stopped =
        InstantSource.fixed(Instant.ofEpochMilli(CLOCK.millis() / 2 * 2 - 1000 + offsetMs));
    AbsentNodes absent =
        new AbsentNodes(() -> Set.of(leader, node), () -> Map.of(node, PeerState.NOT_READY));
    try (SelfMonitor _ = monitor(leader, absent, _ -> {}, stopped)) {
      awaitSeries(node, "raft_tsdb_ready 0.0", "up 1.0");
    }
    MetricSource ready = sink -> sink.gauge("raft_tsdb_ready", "Whether it serves.", 1);
    try (SelfMonitor _ = monitor(node, new AbsentNodes(Set::of, () -> null), ready, stopped)) {
      awaitSeries(node, "raft_tsdb_ready 1.0", "up 1.0");
    }
  }

  @Test
  void aNodeEndsWhatItNoLongerExportsAndDescribesTheRest() throws Exception {
    AtomicBoolean leads = new AtomicBoolean(true);
    MetricSource source =
        sink -> {
          if (leads.get()) {
            sink.gauge("of_a_leader", "Only while it leads.", 7);
          } else {
            sink.counter("later_total", "Begins later.", 1);
          }
        };
    writeRound("restarted", CLOCK.millis() - 2_000, "of_the_earlier_process");
    try (SelfMonitor _ = monitor("restarted", new AbsentNodes(Set::of, () -> null), source)) {
      awaitSeries("restarted", "of_a_leader 7.0", "up 1.0");
      leads.set(false);
      awaitSeries("restarted", "later_total 1.0", "up 1.0");
      await()
          .atMost(NodesInProcess.LIMIT)
          .untilAsserted(() ->
              assertThat(nodes.get(0, "/api/v1/metadata").body())
                  .contains(
                      "\"of_a_leader\":[{\"type\":\"gauge\",\"unit\":\"\",\"help\":\"Only while it leads.\"",
                      "\"later_total\":[{\"type\":\"counter\""));
    }
  }

  @Test
  void aMarkerComesBeforeTheNextRoundOfANodeThatWasOnlySlow() throws Exception {
    long lastMs = CLOCK.millis() - 60_000;
    writeRound("slow", lastMs, "heap");
    assertThat(markers("slow", lastMs)).as("not overdue").isEmpty();

    List<TimeSeries> markers = markers("slow", lastMs + 1);
    write(markers);
    write(markers); // by the next leader
    assertThat(markers("slow", lastMs + 1)).isEmpty();
    assertThat(series("slow", lastMs)).containsExactlyInAnyOrder("heap 1.0", "up 1.0");
    assertThat(series("slow", CLOCK.millis())).containsExactly("up 1.0");

    writeRound("slow", lastMs + 1000, "heap");
    assertThat(series("slow", lastMs + 1000)).containsExactlyInAnyOrder("heap 1.0", "up 1.0");
    assertThat(series("slow", CLOCK.millis())).containsExactlyInAnyOrder("heap 1.0", "up 1.0");
  }

  @Test
  void whatOthersWriteUnderTheSameInstanceStays() throws Exception {
    long lastMs = CLOCK.millis() - 60_000;
    writeRound("shared", lastMs, "heap");
    write(
        List.of(
            sample("shared", lastMs + 7, "ALERTS", Map.of("alertname", "RaftTsdbNodeDown")),
            sample("shared", lastMs + 9, "heap", Map.of("tenant", "shop")),
            sample("shared", lastMs + 9, SelfMonitor.ROUNDS, Map.of("tenant", "shop"))));

    assertThat(markers("shared", CLOCK.millis()))
        .map(each -> each.metricName() + each.labels().getOrDefault("tenant", ""))
        .containsExactlyInAnyOrder("heap", SelfMonitor.ROUNDS);
  }

  @Test
  void aLastRoundThatReachedOnlySomeShardsEndsToo() throws Exception {
    long lastMs = CLOCK.millis() - 60_000;
    writeRound("torn", lastMs - 5000, "heap");
    write(List.of(sample("torn", lastMs, "heap", Map.of())));

    write(markers("torn", CLOCK.millis()));
    assertThat(series("torn", CLOCK.millis())).containsExactly("up 1.0");
  }

  @Test
  void relabeledSeriesEndUnlessTheirMarkerWouldGetOtherLabels() throws Exception {
    long lastMs = CLOCK.millis() - 60_000;
    writeRound("relabeled:9090", lastMs, "heap");
    write(List.of(sample("relabeled:9090", lastMs, "odd", Map.of("grows", "x"))));

    List<TimeSeries> markers = markers("relabeled:9090", CLOCK.millis());
    assertThat(markers)
        .map(TimeSeries::metricName)
        .containsExactlyInAnyOrder("heap", SelfMonitor.ROUNDS);
    write(markers);
    assertThat(series("relabeled", CLOCK.millis())).containsExactlyInAnyOrder("odd 1.0", "up 1.0");
  }

  private SelfMonitor monitor(String instance, AbsentNodes absent, MetricSource source) {
    return monitor(instance, absent, source, CLOCK);
  }

  private SelfMonitor monitor(
      String instance, AbsentNodes absent, MetricSource source, InstantSource clock) {
    Instruments instruments = new Instruments();
    SelfMonitor monitor =
        new SelfMonitor(
            new NodeMetrics(List.of(source, instruments)),
            instance,
            absent,
            clock,
            () -> true,
            request -> {
              var _ = client.write(request, NodesInProcess.LIMIT);
              return "";
            },
            nodes.leftovers(0),
            instruments);
    monitor.start(Duration.ofMillis(50), new LoopFailures());
    return monitor;
  }

  private List<TimeSeries> markers(String instance, long beforeMs) throws Exception {
    return nodes.leftovers(0).markers(List.of(instance), beforeMs);
  }

  private void writeRound(String instance, long timeMs, String metric) throws Exception {
    write(
        List.of(
            sample(instance, timeMs, "up", Map.of()),
            sample(instance, timeMs, SelfMonitor.ROUNDS, Map.of()),
            sample(instance, timeMs, metric, Map.of())));
  }

  private static TimeSeries sample(
      String instance, long timeMs, String name, Map<String, String> labels) {
    return SelfMonitor.series(instance, name, labels, Sample.of(timeMs, 1));
  }

  private void write(List<TimeSeries> series) throws Exception {
    assertThat(client.write(RemoteWriteRequest.of(series), NodesInProcess.LIMIT))
        .isInstanceOf(WriteOutcome.Acknowledged.class);
  }

  private void awaitSeries(String instance, String... expected) {
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(
            () -> assertThat(series(instance, CLOCK.millis())).containsExactlyInAnyOrder(expected));
  }

  /** Names and values, without those of the monitor itself. */
  private List<String> series(String instance, long timeMs) throws Exception {
    String query = "{instance='%s',__name__!~'raft_tsdb_self_.*'}".formatted(instance);
    QueryResult result = client.query(query, Instant.ofEpochMilli(timeMs), ReadOptions.DEFAULT);
    return ((QueryResult.Vector) result.value())
        .series().stream()
            .map(each -> each.metricName() + " " + each.samples().getFirst().value())
            .toList();
  }
}
