package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.testing.Executable;
import io.rafttsdb.testing.Nightly;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Two real Prometheus servers, an older and a newer one, scrape the same targets each second and
 * write what they find to one cluster. It has what one server would have written, whichever of them
 * dies, hangs or loses a target.
 *
 * <p>{@code -Drafttsdb.ha.kills=100} kills the one that writes so many times.
 */
@Nightly
class HaPairTest {

  private static final int KILLS = Integer.getInteger("rafttsdb.ha.kills", 3);
  private static final long SCRAPE_MS = 1_000;
  private static final int STEADY_SCRAPES = 12;
  private static final int AWAY_SCRAPES = 5;

  /** Of a server that is back, before the other one dies. Its first one is 5 s after the start. */
  private static final int BACK_SCRAPES = 4;

  /** Of the target that one server loses: its counter, up and what else is told of a scrape. */
  private static final int SERIES_OF_TARGET_MAX = 10;

  private static final Duration LIMIT = Duration.ofSeconds(30);

  @RegisterExtension final Workshop workshop = new Workshop();

  private final List<Replica> pair = new ArrayList<>();

  /** One of the two servers. */
  private record Replica(String name, Prometheus server) {

    void assertNothingFailed() throws IOException, InterruptedException {
      for (String fate : List.of("failed", "dropped")) {
        String metric = "prometheus_remote_storage_samples_" + fate + "_total";
        assertThat(server.ownMetric(metric)).as("%s of %s", metric, name).isZero();
      }
    }

    /** Waits until all is sent that it scraped until now. */
    void awaitSent() {
      double nowSeconds = System.currentTimeMillis() / 1e3;
      Awaitility.await(name + " has sent what it had")
          .atMost(LIMIT)
          .until(() ->
              server.ownMetric("prometheus_remote_storage_queue_highest_sent_timestamp_seconds")
                  > nowSeconds);
    }
  }

  @Test
  void anHaPairYieldsOneHistoryWhenEitherSenderFails() throws Exception {
    Path newer = Prometheus.programOrSkip();
    Path older = Executable.onPath("prometheus").from("Debian: prometheus").orSkip();
    Cluster cluster = workshop.cluster(3).start();
    CountingTarget target = workshop.use(new CountingTarget());
    pair.add(start("a", older, 1, cluster, target));
    pair.add(start("b", newer, 2, cluster, target));
    for (Replica each : pair) {
      target.awaitScrapes(each.name, STEADY_SCRAPES);
    }
    assertEachSeriesIsThereOnce(cluster.node(3));

    for (int i = 0; i < KILLS; i++) {
      Replica owner = owner(cluster);
      owner.assertNothingFailed();
      owner.server.kill();
      target.awaitScrapes(other(owner).name, AWAY_SCRAPES);
      owner.server.startAgain();
      target.awaitScrapes(owner.name, BACK_SCRAPES);
    }
    assertWhatComesLateAddsNothing(cluster, target);
    assertATargetThatOneServerLosesGoesOn(cluster, target);

    assertThat(holes(cluster.node(1))).isEmpty();
    String resets = "resets(" + CountingTarget.METRIC + "[1d])";
    assertThat(values(cluster.node(1), resets)).containsExactly(0.0);
    for (Replica each : pair) {
      each.assertNothingFailed();
    }
  }

  private Replica start(
      String name, Path program, int version, Cluster cluster, CountingTarget target)
      throws IOException {
    String nodes =
        cluster.nodes().stream()
            .map(node -> '"' + node.http().getAuthority() + '"')
            .collect(Collectors.joining(", "));
    String scrapes =
        """
          - job_name: nodes
            static_configs: [ { targets: [ NODES ] } ]
          - job_name: counter
            params: { from: [ NAME ] }
            static_configs: [ { targets: [ "TARGET" ] } ]
        """
            .replace("NODES", nodes)
            .replace("NAME", name)
            .replace("TARGET", target.address());
    URI node = cluster.node(version).http();
    return new Replica(
        name,
        workshop.use(Prometheus.startReplica(workshop, program, name, version, scrapes, node)));
  }

  private Replica other(Replica one) {
    return pair.get(1 - pair.indexOf(one));
  }

  /** What the cluster says of each replica. */
  private static List<? extends Config> told(Cluster cluster) throws IOException {
    Config answer = ConfigFactory.parseString(cluster.node(1).get("/api/v1/cluster/ha").body());
    assertThat(answer.getConfigList("clusters")).hasSize(1);
    return answer.getConfigList("clusters").getFirst().getConfigList("replicas");
  }

  /** The one that writes most series. */
  private Replica owner(Cluster cluster) throws IOException {
    String name =
        told(cluster).stream()
            .max(Comparator.comparingLong(each -> each.getLong("ownedSeries")))
            .orElseThrow()
            .getString("replica");
    return pair.stream().filter(each -> each.name.equals(name)).findFirst().orElseThrow();
  }

  /** As the servers have them, but without their names, and with the samples of one. */
  private void assertEachSeriesIsThereOnce(NodeProcess node) throws IOException {
    Awaitility.await("the node has the series of the servers")
        .atMost(LIMIT)
        .untilAsserted(() -> {
          Set<Map<String, String>> scraped = new HashSet<>();
          for (Replica each : pair) {
            for (TimeSeries series : each.server.samples()) {
              Map<String, String> labels = new HashMap<>(series.labels());
              assertThat(labels.remove("__replica__")).isEqualTo(each.name);
              scraped.add(labels);
            }
          }
          List<Map<String, String>> stored = stored(node).stream().map(TimeSeries::labels).toList();
          assertThat(stored).doesNotHaveDuplicates().hasSizeGreaterThan(500);
          assertThat(stored).containsExactlyInAnyOrderElementsOf(scraped);
        });
    assertThat(values(node, "count by (job) (up)")).containsExactlyInAnyOrder(3.0, 1.0);
    assertThat(values(node, "count_over_time(up[10s])"))
        .hasSize(4)
        .allMatch(count -> count >= 9 && count <= 11);
  }

  /** Lets the one that writes hang for a while. What it had before comes when the other writes. */
  private void assertWhatComesLateAddsNothing(Cluster cluster, CountingTarget target)
      throws Exception {
    Replica owner = owner(cluster);
    target.awaitScrapes(owner.name, 1); // it sends that one 300 ms later
    owner.server.signal("STOP");
    target.awaitScrapes(other(owner).name, AWAY_SCRAPES);
    long untilMs = System.currentTimeMillis() - 2 * SCRAPE_MS;
    other(owner).awaitSent();
    List<TimeSeries> before = until(untilMs, stored(cluster.node(2)));
    owner.server.signal("CONT");
    owner.awaitSent();
    List<TimeSeries> after = until(untilMs, stored(cluster.node(2)));
    assertThat(before).hasSizeGreaterThan(500);
    assertThat(PrometheusTest.differences(before, after)).isEmpty();
  }

  private static List<TimeSeries> until(long endMs, List<TimeSeries> all) {
    return all.stream()
        .map(series ->
            new TimeSeries(
                series.labels(),
                series.samples().stream().filter(each -> each.timestampMs() <= endMs).toList()))
        .filter(series -> !series.samples().isEmpty())
        .toList();
  }

  /** One of the two has its series, nobody asks which: so each loses it in turn. */
  private void assertATargetThatOneServerLosesGoesOn(Cluster cluster, CountingTarget target)
      throws Exception {
    long lostBefore = takenOverFromTheCutOff(cluster);
    for (Replica each : pair) {
      target.cutOff(each.name, true);
      target.awaitScrapes(other(each).name, AWAY_SCRAPES);
      target.cutOff(each.name, false);
      target.awaitScrapes(each.name, 2);
      each.awaitSent();
    }
    assertThat(values(cluster.node(2), "min_over_time(up{job='counter'}[1d])"))
        .containsExactly(1.0);
    assertThat(stored(cluster.node(2)))
        .filteredOn(series -> series.metricName().equals(CountingTarget.METRIC))
        .singleElement()
        .satisfies(series -> assertThat(series.samples()).noneMatch(Sample::isStale));
    assertThat(takenOverFromTheCutOff(cluster) - lostBefore)
        .as("series that changed hands")
        .isBetween(1L, 2L * SERIES_OF_TARGET_MAX);
  }

  /** How many series were taken over since their owner could not reach the target. */
  private static long takenOverFromTheCutOff(Cluster cluster) throws IOException {
    return told(cluster).stream()
        .map(each -> each.getConfig("takeovers"))
        .mapToLong(
            each -> Stream.of("stale", "down").filter(each::hasPath).mapToLong(each::getLong).sum())
        .sum();
  }

  /** Samples that follow the one before by two scrapes or more. */
  private static List<String> holes(NodeProcess node) throws Exception {
    List<String> holes = new ArrayList<>();
    for (TimeSeries series : stored(node)) {
      List<Sample> samples = series.samples();
      // Until two samples tell the rhythm of a series, ha_failover_timeout holds: one minute.
      for (int i = 2; i < samples.size(); i++) {
        Sample before = samples.get(i - 1);
        long distanceMs = samples.get(i).timestampMs() - before.timestampMs();
        if (distanceMs >= 2 * SCRAPE_MS && !before.isStale()) {
          holes.add(series.labels() + ": " + distanceMs + " ms after " + before.timestampMs());
        }
      }
    }
    return holes;
  }

  private static List<TimeSeries> stored(NodeProcess node) throws Exception {
    return Stored.read(node, ".+", Consistency.LINEARIZABLE).series();
  }

  /** The numbers that a query gives, without their labels. */
  private static List<Double> values(NodeProcess node, String query) throws IOException {
    String encoded = URLEncoder.encode(query, StandardCharsets.UTF_8);
    Config answer = ConfigFactory.parseString(node.get("/api/v1/query?query=" + encoded).body());
    return answer.getConfigList("data.result").stream()
        .map(each -> Double.valueOf(each.getStringList("value").get(1)))
        .toList();
  }
}
