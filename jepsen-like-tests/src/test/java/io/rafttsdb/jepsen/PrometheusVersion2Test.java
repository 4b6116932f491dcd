package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.jepsen.StoredHistograms.Histogram;
import io.rafttsdb.testing.Nightly;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A real Prometheus, version 3.5 or later, writes to a cluster by remote write 2.0: every node
 * gives back what Prometheus has itself, bit for bit, and Prometheus counts nothing as failed.
 */
@Nightly
class PrometheusVersion2Test {

  private static final long SEED = 20_261_125;
  private static final int SCRAPES = 12;
  private static final Duration LIMIT = Duration.ofSeconds(90);
  private static final int DIFFERENCES_SHOWN = 20;

  @RegisterExtension final Workshop workshop = new Workshop();

  @Test
  void whatPrometheusSendsByVersion2IsOnEveryNodeAndCountedAsStored() throws Exception {
    Path program = Prometheus.programOrSkip();
    Cluster cluster = workshop.cluster(3).start();
    NodeProcess leader = cluster.awaitLeader();
    NodeProcess receiver =
        cluster.nodes().stream().filter(node -> node != leader).findFirst().orElseThrow();
    LiveTarget target = workshop.use(LiveTarget.ofOpenMetrics(SEED));
    Prometheus prometheus =
        workshop.use(Prometheus.startWithVersion2(workshop, program, target, receiver.http()));
    target.awaitScrapes(SCRAPES);
    prometheus.stopScraping();

    List<TimeSeries> expected = prometheus.samples();
    List<Sample> samples = expected.stream().flatMap(each -> each.samples().stream()).toList();
    assertThat(samples).hasSizeGreaterThan(5_000).anyMatch(Sample::isStale);
    Map<Map<String, String>, Map<Long, Histogram>> histograms =
        StoredHistograms.read(prometheus.http());
    assertThat(histograms.values()).flatMap(Map::values).anyMatch(Histogram::hasBuckets);
    for (NodeProcess node : cluster.nodes()) {
      Awaitility.await(node.name() + " has all that Prometheus sends behind")
          .atMost(LIMIT)
          .untilAsserted(() -> {
            List<String> differences =
                PrometheusTest.differences(
                    expected, Stored.read(node, ".+", Consistency.LINEARIZABLE).series());
            assertThat(differences.stream().limit(DIFFERENCES_SHOWN)).isEmpty();
            assertThat(StoredHistograms.read(node.http())).isEqualTo(histograms);
          });
    }

    String own = "prometheus_remote_storage_";
    assertThat(prometheus.ownMetric(own + "samples_total")).isGreaterThan(samples.size() - 1.0);
    assertThat(prometheus.ownMetric(own + "histograms_total")).isPositive();
    assertThat(prometheus.ownMetric(own + "exemplars_total")).isPositive();
    for (String kind : List.of("samples", "histograms", "exemplars")) {
      for (String fate : List.of("failed", "retried", "dropped")) {
        assertThat(prometheus.ownMetric(own + kind + "_" + fate + "_total"))
            .as("%s %s", kind, fate)
            .isZero();
      }
    }
  }
}
