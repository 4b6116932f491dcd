package io.rafttsdb.jepsen;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import io.rafttsdb.cli.format.SampleBlocks;
import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.SampleWriter;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.client.WriterOptions;
import io.rafttsdb.node.RandomHistory;
import io.rafttsdb.node.ingest.RawRequest;
import io.rafttsdb.promql.RandomData;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.Seeds;
import io.rafttsdb.testing.ServerProcess;
import io.rafttsdb.testing.Slow;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Three nodes of a release are upgraded one by one, while they are written to and queried without
 * pause.
 */
@Slow
class RollingUpgradeTest {

  private static final String OLDEST = "0.1.0";

  private static final int OLDEST_VERSION = 5;
  private static final long SEED = Seeds.first();
  private static final int STEP = 100;

  private static final int SERIES_OF_METRIC_MAX = 1_000;
  private static final long HOUR_MS = Duration.ofHours(1).toMillis();
  private static final long SCRAPE_MS = 15_000;
  private static final int SCRAPES_OF_ROUND = 5;

  /** A leader that is gone is missed and followed by another one, on a busy machine. */
  private static final Duration CHANGE_OF_LEADER_MAX = Duration.ofSeconds(15);

  private static final Duration LIMIT = Duration.ofSeconds(60);

  @RegisterExtension final Workshop workshop = new Workshop();

  private final Launcher launcher = new Launcher(workshop);
  private final InstantSource clock = InstantSource.system();
  private final long startMs = clock.millis();
  private int rounds;
  private int fillers;

  @Test
  void fromTheLastRelease() throws Exception {
    upgrade(Releases.last());
  }

  @ParameterizedTest
  @MethodSource(Releases.OLDER)
  @Nightly
  void fromAnOlderRelease(String release) throws Exception {
    upgrade(release);
  }

  /** Each version leads the other once. */
  private void upgrade(String release) throws Exception {
    Path earlier = new EarlierProgram(workshop, release).launcher();
    launcher.run(0, "--version"); // builds it, if need be, before anything waits for it
    Cluster cluster =
        workshop
            .cluster(new LinkedGround(workshop.ports(), earlier), 3, "admin-api = true")
            .start();
    WriteLoad load = workshop.use(WriteLoad.start(cluster, 2, 5, SEED));
    QueryLoad queries = workshop.use(new QueryLoad(cluster, load));
    load.awaitAcknowledged(STEP);

    for (NodeProcess node : cluster.nodes()) {
      assertThat(program(node)).isEqualTo(release);
      install(node, load);
      assertThat(program(node)).isNotEqualTo(release);
      if (!node.equals(cluster.nodes().getLast())) {
        var moved = node.change("POST", "leader?to=node2");
        assertThat(moved.statusCode()).as(moved.body()).isEqualTo(200);
        change(cluster);
      }
    }
    awaitVersion(cluster, ClusterVersions.KNOWN);

    assertThat(queries.stop()).as("queries answered").isPositive();
    Ledger ledger = load.stop();
    assertThat(ledger.count(WriteOutcome.Refused.class)).isZero();
    Stored.assertHolds(cluster.nodes(), ledger, Ledger.METRIC);
    assertSameState(cluster);
    for (NodeProcess node : cluster.nodes()) {
      assertThat(samples(node, "steady")).isEqualTo(rounds * SCRAPES_OF_ROUND);
      assertThat(samples(node, "counted")).as("a zero and a sample each").isEqualTo(2 * rounds);
    }
  }

  /** Restarts a node with this version. Writes go on while it is down, and afterwards. */
  private static void install(NodeProcess node, WriteLoad load) {
    assertThat(node.terminate()).as(node.describe()).isZero();
    load.awaitAcknowledged(STEP);
    LinkedGround.install(node, Path.of(CommandLineTest.launcher()));
    node.start();
    node.awaitReady();
    load.awaitAcknowledged(STEP);
  }

  static String program(NodeProcess node) {
    return Objects.requireNonNull(node.status(), node::describe).getString("version");
  }

  /**
   * From 0.1.0, by its steps in docs/upgrading.md. The nodes have a series limit per metric and an
   * HA pair, and start in a state in which a restart without those steps makes them diverge. As
   * long as one old node is left, all apply each entry as it does.
   */
  @Test
  @Nightly
  void anUpgradePreservesDataAndEnablesFeaturesAfterTheLastNode() throws Exception {
    Path earlier = new EarlierProgram(workshop, OLDEST).launcher();
    Path present = Path.of(CommandLineTest.launcher());
    launcher.run(0, "--version"); // builds it, if need be, before anything waits for it
    LinkedGround ground = new LinkedGround(workshop.ports(), earlier);
    Cluster cluster =
        workshop
            .cluster(ground, 3, "admin-api = true", "storage.snapshot-log-bytes = 1MiB")
            .start();
    awaitVersion(cluster, OLDEST_VERSION);
    String window = leaveStateThatSnapshotsLack(cluster);
    WriteLoad load = workshop.use(WriteLoad.start(cluster, 2, 5, SEED));
    QueryLoad queries = workshop.use(new QueryLoad(cluster, load));
    load.awaitAcknowledged(STEP);
    scrape(cluster, "steady", startMs - HOUR_MS, SCRAPE_MS);

    // Step 2 need not wait for another cut: all out-of-order samples are in ranges that were cut.
    settings(cluster, "max_global_series_per_metric=none", "out_of_order_window=0s");
    awaitBlocks(cluster, 4);
    assertSameState(cluster);
    awaitSnapshots(cluster);

    List<NodeProcess> upgraded = new ArrayList<>();
    for (NodeProcess node : cluster.nodes()) {
      install(node, load);
      upgraded.add(node);
      if (upgraded.size() < cluster.nodes().size()) {
        assertActsAsOldest(cluster, node);
        assertActsAsOldest(cluster, cluster.nodes().getLast());
      }
    }
    awaitVersion(cluster, ClusterVersions.KNOWN);
    assertThat(ClusterVersions.KNOWN).isGreaterThan(OLDEST_VERSION);
    settings(cluster, "max_global_series_per_metric=" + SERIES_OF_METRIC_MAX, window);
    assertThat(write(cluster, pods("new", SERIES_OF_METRIC_MAX, clock.millis())))
        .as("the limit holds again")
        .isInstanceOf(WriteOutcome.Refused.class);
    assertThat(storedOfSlowScrapes(cluster)).isEqualTo(SCRAPES_OF_ROUND + 1);
    change(cluster);
    load.awaitAcknowledged(STEP);

    System.out.println("queries answered: " + queries.stop());
    Ledger ledger = load.stop();
    System.out.println("longest pause of writes: " + ledger.longestPause());
    assertThat(ledger.count(WriteOutcome.Refused.class)).isZero();
    assertThat(ledger.longestPause()).isLessThan(CHANGE_OF_LEADER_MAX);
    Stored.assertHolds(cluster.nodes(), ledger, Ledger.METRIC);
    for (NodeProcess node : cluster.nodes()) {
      assertThat(samples(node, "steady")).isEqualTo((rounds + 1) * SCRAPES_OF_ROUND);
      assertThat(samples(node, "resumed")).isEqualTo(rounds * SCRAPES_OF_ROUND);
      assertThat(samples(node, "counted")).as("a zero and a sample each").isEqualTo(2 * rounds);
    }
    assertSameState(cluster);
    assertNoWayBack(cluster.node(2), earlier, present);
  }

  @Test
  @Nightly
  void applicationsMayBeUpgradedBeforeTheNodes() throws Exception {
    Path earlier = new EarlierProgram(workshop, OLDEST).launcher();
    LinkedGround ground = new LinkedGround(workshop.ports(), earlier);
    Cluster cluster = workshop.cluster(ground, 3, "admin-api = true").start();
    awaitVersion(cluster, OLDEST_VERSION);
    NodeProcess leader = cluster.awaitLeader();
    try (RaftTsdbClient client = leader.onlyClient()) {
      client.admin().changeSettings(RandomHistory.SETTINGS, LIMIT);
      RandomHistory history = new RandomHistory(SEED, startMs - RandomHistory.LENGTH_MS);
      try (SampleWriter writer = new SampleWriter(client, WriterOptions.DEFAULT)) {
        history.write(writer, 600);
      }
      history.assertOutcomesAgreeWith(client);
      client.admin().changeSettings(Map.of("max_global_series_per_metric", "none"), LIMIT);
    }
    assertThat(ClientTour.run(cluster.others(leader).getFirst().http()))
        .isEqualTo(ClientTour.EXPECTED);
  }

  @Test
  @Nightly
  void applicationsMayBeUpgradedAfterTheNodes() throws Exception {
    Path libraries =
        new EarlierProgram(workshop, OLDEST).launcher().resolveSibling("node/target/lib/*");
    Cluster cluster = workshop.cluster(3, "admin-api = true").start();
    awaitVersion(cluster, ClusterVersions.KNOWN);
    NodeProcess leader = cluster.awaitLeader();
    List<Double> history = new ArrayList<>(importHistory(leader, BlockEncoding.DENSE, 48));
    history.addAll(importHistory(leader, BlockEncoding.PROMETHEUS, 24));
    cluster.nodes().forEach(node -> BlockEncodings.awaitMix(node, 0));
    ServerProcess application =
        workshop.process(
            "application",
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                libraries + ":" + Path.of("target", "test-classes").toAbsolutePath(),
                ClientTour.class.getName(),
                cluster.others(cluster.awaitLeader()).getFirst().http().toString()));
    application.start();
    assertThat(application.endsWithin(LIMIT)).as(application::describe).isTrue();
    assertThat(application.output())
        .contains(ClientTour.EXPECTED, "chunks " + history, "samples " + history);
  }

  /** Imports a block of the metric {@code history}, and returns its values. */
  private List<Double> importHistory(NodeProcess node, BlockEncoding encoding, int hoursAgo)
      throws Exception {
    List<Double> values = List.of(0.1 + 0.2, -0.0, Math.PI, (double) hoursAgo);
    SampleBlocks samples =
        new SampleBlocks(Files.createTempDirectory(workshop.directory(), "samples"));
    long timeMs = (startMs / HOUR_MS - hoursAgo) * HOUR_MS;
    for (double value : values) {
      samples.take(Labels.of("__name__", "history"), timeMs++, Double.doubleToRawLongBits(value));
    }
    Path blocks = Files.createTempDirectory(workshop.directory(), "blocks");
    samples.make(block -> assertThat(block.writeTo(blocks)).isPresent());
    BlockEncodings.importAs(node, encoding, blocks);
    return values;
  }

  /**
   * Fills the limit of a metric with series that an out-of-order cut will drop without counting
   * them off, once the present is written. And leaves a series of the HA pair with nothing but an
   * out-of-order sample in the Head. Returns the setting of the window that does so.
   */
  private String leaveStateThatSnapshotsLack(Cluster cluster) throws Exception {
    long cutMs = Math.floorDiv(startMs - 3 * HOUR_MS - 60_000, 2 * HOUR_MS) * 2 * HOUR_MS;
    long windowMs = startMs - (cutMs - 2 * HOUR_MS);
    String window = "out_of_order_window=" + (windowMs / 1000 - 30) + "s";
    settings(cluster, "max_global_series_per_metric=" + SERIES_OF_METRIC_MAX, window);
    for (long lateMs : new long[] {0, SCRAPE_MS}) {
      store(cluster, pods("old", SERIES_OF_METRIC_MAX, cutMs - 3 * HOUR_MS - lateMs));
    }
    for (long lateMs : new long[] {0, SCRAPE_MS}) {
      store(cluster, List.of(ofReplica("a", "resumed", cutMs - HOUR_MS - lateMs)));
    }
    store(cluster, List.of(ofReplica("a", "causes_cuts", cutMs + 3 * HOUR_MS)));
    awaitBlocks(cluster, 2);
    store(cluster, List.of(ofReplica("a", "causes_a_count", cutMs + 3 * HOUR_MS)));
    store(cluster, List.of(ofReplica("a", "causes_cuts", startMs)));
    awaitBlocks(cluster, 3);
    return window;
  }

  /** Waits until that many blocks were cut and built; compaction may merge them later. */
  private static void awaitBlocks(Cluster cluster, int count) {
    for (NodeProcess node : cluster.nodes()) {
      Awaitility.await(count + " blocks on " + node.name())
          .atMost(LIMIT)
          .until(() ->
              node.output()
                      .lines()
                      // The first wording is that of earlier releases.
                      .filter(line ->
                          line.contains("leaves the memory")
                              || line.contains("released immutable head"))
                      .map(line -> line.replaceAll(".*(?:part|immutable head) (\\S+) .*", "$1"))
                      .distinct()
                      .count()
                  >= count);
    }
  }

  /**
   * Writes until every node has a snapshot of the present state, instead of waiting ten minutes.
   */
  private void awaitSnapshots(Cluster cluster) {
    long appliedIndex = index(cluster.awaitLeader(), "appliedIndex");
    Awaitility.await("snapshots from index " + appliedIndex + " on")
        .atMost(LIMIT)
        .until(() -> {
          List<Sample> samples =
              LongStream.range(0, 40_000)
                  .mapToObj(i -> Sample.of(startMs - 40_000 + i, 1))
                  .toList();
          Map<String, String> labels = Map.of(TimeSeries.METRIC_NAME, "filler_" + fillers++);
          store(cluster, List.of(new TimeSeries(labels, samples)));
          return cluster.nodes().stream()
              .allMatch(node -> index(node, "snapshotIndex") >= appliedIndex);
        });
  }

  private static long index(NodeProcess node, String name) {
    return Objects.requireNonNull(node.status(), node::describe).getLong(name);
  }

  /** With this node as the leader, whatever version it has. */
  private void assertActsAsOldest(Cluster cluster, NodeProcess leader) throws Exception {
    launcher.run(0, "move-leader", leader.name(), "--url", leader.http().toString());
    store(cluster, pods("round" + rounds, 1, clock.millis()));
    assertThat(storedOfSlowScrapes(cluster)).isEqualTo(2 * SCRAPES_OF_ROUND);
    change(cluster);
    assertSameState(cluster);
    awaitVersion(cluster, OLDEST_VERSION);
  }

  /** The earlier program stores the samples of both replicas at such an interval. */
  private int storedOfSlowScrapes(Cluster cluster) throws Exception {
    String name = "slow_" + rounds;
    scrape(cluster, name, startMs - HOUR_MS, 300_000);
    return samples(cluster.node(1), name);
  }

  /** Both replicas scrape a series a few times, "b" first. */
  private static void scrape(Cluster cluster, String name, long fromMs, long intervalMs)
      throws Exception {
    for (int i = 0; i < SCRAPES_OF_ROUND; i++) {
      long timestampMs = fromMs + i * intervalMs;
      store(cluster, List.of(ofReplica("b", name, timestampMs)));
      store(cluster, List.of(ofReplica("a", name, timestampMs + intervalMs / 3)));
    }
  }

  /** Scrapes of the HA pair, samples of all kinds, a delete and other settings. */
  private void change(Cluster cluster) throws Exception {
    String round = "" + rounds++;
    long scrapedMs = startMs - HOUR_MS + SCRAPE_MS * SCRAPES_OF_ROUND * rounds;
    scrape(cluster, "steady", scrapedMs, SCRAPE_MS);
    scrape(cluster, "resumed", scrapedMs, SCRAPE_MS);
    NodeProcess node = cluster.node(1 + rounds % cluster.nodes().size());
    RandomDataWriter writer = new RandomDataWriter(clock.millis() - RandomData.LENGTH_MS);
    RandomData.fill(
        SEED + rounds,
        new RandomData.Sink() {
          @Override
          public void add(Labels labels, long timeMs, long valueBits) {
            writer.add(of(round, labels), timeMs, valueBits);
          }

          @Override
          public void add(Labels labels, long timeMs, NativeHistogram histogram) {
            writer.add(of(round, labels), timeMs, histogram);
          }
        });
    try (HttpClient client = HttpClient.newHttpClient()) {
      writer.send(client, node.http());
      countSince(clock.millis() - 60_000, round, client, node);
    }
    String deleted = URLEncoder.encode("{round=\"" + round + "\",a=\"2\"}", UTF_8);
    assertThat(node.post("/api/v1/admin/tsdb/delete_series?match[]=" + deleted).statusCode())
        .isEqualTo(204);
    try (RaftTsdbClient client = node.onlyClient()) {
      client.admin().changeSettings(Map.of("retention_time", rounds + "y"), LIMIT);
    }
  }

  /** A new counter that says when it began. */
  private void countSince(long beganMs, String round, HttpClient client, NodeProcess node)
      throws Exception {
    byte[] sample =
        new RawRequest().raw(RawRequest.sample(clock.millis(), 7)).varint(3, beganMs).bytes();
    byte[] series =
        new RawRequest()
            .raw(RawRequest.labels("__name__", "counted", "round", round))
            .field(2, sample)
            .bytes();
    HttpRequest request =
        HttpRequest.newBuilder(node.http().resolve("/api/v1/write"))
            .POST(BodyPublishers.ofByteArray(new RawRequest().field(1, series).body()))
            .build();
    assertThat(client.send(request, BodyHandlers.discarding()).statusCode()).isEqualTo(204);
  }

  /** How many samples the metric has from the last two hours. */
  private int samples(NodeProcess node, String name) throws Exception {
    return (int)
        Stored.read(node, name, Consistency.LINEARIZABLE).series().stream()
            .flatMap(series -> series.samples().stream())
            .filter(sample -> sample.timestampMs() > startMs - 2 * HOUR_MS)
            .count();
  }

  private static Labels of(String round, Labels labels) {
    Labels.Builder more = new Labels.Builder();
    labels.forEach(more::set);
    return more.set("round", round).build();
  }

  private static List<TimeSeries> pods(String prefix, int count, long timestampMs) {
    return IntStream.range(0, count)
        .mapToObj(i ->
            new TimeSeries(
                Map.of(TimeSeries.METRIC_NAME, "pod_up", "pod", prefix + "-" + i),
                List.of(Sample.of(timestampMs, 1))))
        .toList();
  }

  private static TimeSeries ofReplica(String replica, String name, long timestampMs) {
    return new TimeSeries(
        Map.of(TimeSeries.METRIC_NAME, name, "cluster", "c", "__replica__", replica),
        List.of(Sample.of(timestampMs, 1)));
  }

  private static void store(Cluster cluster, List<TimeSeries> series) throws Exception {
    assertThat(write(cluster, series)).isEqualTo(new WriteOutcome.Acknowledged());
  }

  private static WriteOutcome write(Cluster cluster, List<TimeSeries> series) throws Exception {
    try (RaftTsdbClient client = cluster.client()) {
      return client.write(RemoteWriteRequest.of(series), LIMIT);
    }
  }

  private void settings(Cluster cluster, String limit, String window) {
    launcher.run(0, "settings", "--url", cluster.node(1).http().toString(), limit, window);
  }

  /** By the hashes of the same entry, on every node; which takes a leader that stays. */
  private void assertSameState(Cluster cluster) {
    String url = cluster.node(1).http().toString();
    Awaitility.await()
        .atMost(LIMIT)
        .untilAsserted(() ->
            assertThat(launcher.run(0, "verify", "--url", url))
                .contains("all nodes have the same state"));
  }

  static void awaitVersion(Cluster cluster, int expected) {
    for (NodeProcess node : cluster.nodes()) {
      Awaitility.await(node.name() + " has cluster version " + expected)
          .atMost(LIMIT)
          .until(() -> {
            Config status = node.status();
            return status != null && status.getInt("clusterVersion") == expected;
          });
    }
  }

  /** The earlier program says what is wrong, and has spoilt nothing. */
  private void assertNoWayBack(NodeProcess node, Path earlier, Path present) {
    assertThat(node.terminate()).isZero();
    LinkedGround.install(node, earlier);
    node.start();
    assertThat(node.awaitExit()).as(node.describe()).isNotZero();
    assertThat(node.output()).contains("upgrade this node");
    LinkedGround.install(node, present);
    node.start();
    node.awaitReady();
  }
}
