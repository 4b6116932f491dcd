package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.PrometheusProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A real Prometheus writes to a cluster whose leader is killed, and killed again. */
@Nightly
class PrometheusTest {

  private static final long SEED = 20_260_814;
  private static final int CALM_SCRAPES = 15;
  private static final int DOWN_SCRAPES = 4;
  private static final Duration CATCH_UP_MAX = Duration.ofSeconds(60);
  private static final int DIFFERENCES_SHOWN = 20;
  private static final long NEGATIVE_ZERO = Long.MIN_VALUE;

  @RegisterExtension final Workshop workshop = new Workshop();

  @Test
  void everySampleOfPrometheusIsOnEveryNodeOnceAlthoughTheLeaderIsKilledTwice() throws Exception {
    Path program = PrometheusProcess.PROGRAM.orSkip();
    Cluster cluster = workshop.cluster(3).start();
    LiveTarget target = workshop.use(new LiveTarget(SEED));
    NodeProcess receiver = cluster.awaitLeader();
    Prometheus prometheus =
        workshop.use(Prometheus.start(workshop, program, target, receiver.http()));

    target.awaitScrapes(CALM_SCRAPES);
    killAndRestart(receiver, target); // the leader to which Prometheus writes
    target.awaitScrapes(CALM_SCRAPES);
    killAndRestart(cluster.awaitLeader(), target); // as a rule one that only gets what is forwarded
    target.awaitScrapes(CALM_SCRAPES);
    prometheus.stopScraping();

    List<TimeSeries> expected = prometheus.samples();
    assertThat(expected).isEqualTo(prometheus.samples());
    assertThatAllKindsOccur(expected);
    awaitNewest(expected, receiver);
    for (NodeProcess node : cluster.nodes()) {
      for (Consistency consistency : List.of(Consistency.LINEARIZABLE, Consistency.STALE)) {
        List<String> differences =
            differences(expected, Stored.read(node, ".+", consistency).series());
        assertThat(differences.stream().limit(DIFFERENCES_SHOWN))
            .as("%d differences on %s, %s", differences.size(), node.name(), consistency)
            .isEmpty();
      }
    }
  }

  private static void killAndRestart(NodeProcess node, LiveTarget target) {
    node.kill();
    target.awaitScrapes(DOWN_SCRAPES);
    node.start();
    node.awaitReady();
  }

  /** Prometheus sends in the background: waits for its last samples, then asks all nodes. */
  private static void awaitNewest(List<TimeSeries> expected, NodeProcess node) {
    Awaitility.await()
        .atMost(CATCH_UP_MAX)
        .pollInterval(Duration.ofSeconds(1))
        .until(() ->
            count(Stored.read(node, ".+", Consistency.LINEARIZABLE).series()) >= count(expected));
  }

  private static long count(List<TimeSeries> series) {
    return series.stream().mapToLong(each -> each.samples().size()).sum();
  }

  /** The comparison means something only where there is something of each kind to compare. */
  private static void assertThatAllKindsOccur(List<TimeSeries> series) {
    List<Sample> samples = series.stream().flatMap(each -> each.samples().stream()).toList();
    assertThat(samples).hasSizeGreaterThan(10_000);
    assertThat(samples).filteredOn(Sample::isStale).hasSizeGreaterThan(100);
    assertThat(samples).anyMatch(s -> Double.isNaN(s.value()) && !s.isStale());
    assertThat(samples).anyMatch(s -> s.value() == Double.POSITIVE_INFINITY);
    assertThat(samples).anyMatch(s -> s.value() == Double.NEGATIVE_INFINITY);
    assertThat(samples).anyMatch(s -> s.value() == Double.MIN_VALUE);
    assertThat(series.stream().map(TimeSeries::metricName))
        .contains("up", "live_once", "prometheus_tsdb_head_series");
  }

  /** What one has and the other has not, or has otherwise. */
  static List<String> differences(List<TimeSeries> expected, List<TimeSeries> actual) {
    List<String> differences = new ArrayList<>();
    Map<Map<String, String>, Map<Long, Long>> left = new HashMap<>();
    for (TimeSeries series : actual) {
      Map<Long, Long> samples = left.computeIfAbsent(series.labels(), l -> new HashMap<>());
      for (Sample sample : series.samples()) {
        if (samples.put(sample.timestampMs(), sample.valueBits()) != null) {
          differences.add("twice: " + series.labels() + " at " + sample.timestampMs());
        }
      }
    }
    for (TimeSeries series : expected) {
      Map<Long, Long> samples = left.getOrDefault(series.labels(), new HashMap<>());
      for (Sample sample : series.samples()) {
        Long bits = samples.remove(sample.timestampMs());
        if (bits == null) {
          differences.add("missing: " + series.labels() + " " + sample);
        } else if (!sameBits(sample.valueBits(), bits)) {
          differences.add(
              "other bits: " + series.labels() + " " + sample + ", here " + Long.toHexString(bits));
        }
      }
    }
    left.forEach((labels, samples) ->
        samples.forEach((t, bits) -> differences.add("unknown: " + labels + " at " + t)));
    return differences;
  }

  /** Prometheus leaves zeros out of what it writes, and with them their signs. */
  private static boolean sameBits(long expected, long actual) {
    return expected == actual || (isZero(expected) && isZero(actual));
  }

  private static boolean isZero(long bits) {
    return bits == 0 || bits == NEGATIVE_ZERO;
  }
}
