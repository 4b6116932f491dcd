package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.metrics.DoubleHistogram;
import io.opentelemetry.api.metrics.LongCounter;
import io.opentelemetry.api.metrics.Meter;
import io.opentelemetry.exporter.otlp.http.metrics.OtlpHttpMetricExporter;
import io.opentelemetry.sdk.common.Clock;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.metrics.Aggregation;
import io.opentelemetry.sdk.metrics.InstrumentSelector;
import io.opentelemetry.sdk.metrics.InstrumentType;
import io.opentelemetry.sdk.metrics.SdkMeterProvider;
import io.opentelemetry.sdk.metrics.View;
import io.opentelemetry.sdk.metrics.data.AggregationTemporality;
import io.opentelemetry.sdk.metrics.data.MetricData;
import io.opentelemetry.sdk.metrics.export.CollectionRegistration;
import io.opentelemetry.sdk.metrics.export.MetricReader;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.Seeds;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * OpenTelemetry's Java SDK reports the same events as deltas and as cumulative metrics, to a
 * scaled-out cluster whose leaders are killed. Its exports arrive at any node, out of order, and
 * some twice. Its clock runs through a quarter of an hour as fast as the cluster takes them.
 */
@Nightly
class TelemetryDeltasTest {

  private static final int INTERVALS = 90;
  private static final long INTERVAL_MS = 10_000;
  private static final int WINDOW = 30; // intervals, in a range of five minutes
  private static final int ROUTES = 8;
  private static final int SHUFFLED = 5; // intervals whose exports overtake each other
  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final String DELTAS = "__temporality__=\"delta\"";
  private static final String TOTALS = "__temporality__=\"\"";

  @RegisterExtension final Workshop workshop = new Workshop();

  private final Random random = new Random(Seeds.first());
  private final long startMs = System.currentTimeMillis() - INTERVALS * INTERVAL_MS;
  private final AtomicLong nowMs = new AtomicLong(startMs);
  private final List<OtlpHttpMetricExporter> exporters = new ArrayList<>();

  // The program's own counts.
  private final long[] byRoute = new long[ROUTES];
  private final long[] byInterval = new long[INTERVALS + 1];
  private long tookSum;
  private long upTo100;

  @Test
  void deltasCountEachEventOnceAndAgreeWithCumulativeMetrics() throws Exception {
    Cluster cluster = scaledOut();
    for (NodeProcess node : cluster.nodes()) {
      exporters.add(
          workshop.use(
              OtlpHttpMetricExporter.builder()
                  .setEndpoint(node.http().resolve("/v1/metrics").toString())
                  .setRetryPolicy(null) // the next node gets it instead
                  .build()));
    }

    run(cluster);

    for (NodeProcess node : cluster.nodes()) {
      assertExactTotals(node.awaitReady());
    }
    for (int end = WINDOW; end <= INTERVALS; end += 4) {
      assertAgreement(cluster.node(1 + random.nextInt(cluster.nodes().size())), end);
    }
  }

  /** A node lacks some shards, so that it has others compute their parts. */
  private Cluster scaledOut() throws Exception {
    Cluster cluster = workshop.cluster(4).start();
    NodeProcess node = cluster.awaitLeader();
    await()
        .atMost(LIMIT)
        .until(() -> node.post("/api/v1/cluster/scale-out?shards=4&replicas=3").statusCode() < 300);
    await()
        .atMost(LIMIT)
        .ignoreExceptions()
        .until(() -> {
          List<? extends Config> shards =
              json(node, "/api/v1/cluster/placement").getConfigList("shards");
          return shards.stream().filter(row -> row.getStringList("holders").size() == 3).count()
                  >= 4
              && !json(node, "/api/v1/cluster/scale-out").getBoolean("inProgress");
        });
    return cluster;
  }

  private void run(Cluster cluster) {
    Reader deltas = new Reader(AggregationTemporality.DELTA);
    Reader totals = new Reader(AggregationTemporality.CUMULATIVE);
    Meter meter = workshop.use(provider(deltas, totals)).get("shop");
    LongCounter requests = meter.counterBuilder("requests").build();
    DoubleHistogram took = meter.histogramBuilder("took").build();
    DoubleHistogram sizes = meter.histogramBuilder("sizes").build();
    List<Collection<MetricData>> exports = new ArrayList<>();
    for (int interval = 1; interval <= INTERVALS; interval++) {
      for (int left = random.nextInt(5, 200); left > 0; left--) {
        int route = random.nextInt(ROUTES);
        long value = 1 + (long) (random.nextExponential() * (20 + 3 * interval));
        Attributes attributes = Attributes.of(AttributeKey.stringKey("route"), "/" + route);
        requests.add(1, attributes);
        took.record((double) value, attributes);
        sizes.record((double) value, attributes);
        byRoute[route]++;
        byInterval[interval]++;
        tookSum += value;
        upTo100 += value <= 100 ? 1 : 0;
      }
      nowMs.addAndGet(INTERVAL_MS);
      Collection<MetricData> ofInterval = deltas.collect();
      exports.addAll(Collections.nCopies(random.nextInt(1, 3), ofInterval));
      exports.add(totals.collect());
      if (interval % SHUFFLED == 0) {
        Collections.shuffle(exports, random);
        sendAll(exports, cluster, interval);
        exports.clear();
      }
    }
  }

  /** Now and then, the leader of a shard dies while they are under way. */
  private void sendAll(List<Collection<MetricData>> exports, Cluster cluster, int interval) {
    int first = random.nextInt(exporters.size());
    NodeProcess killed =
        switch (interval) {
          case 30 -> cluster.awaitLeader();
          case 60 -> leaderOfSeries(cluster);
          default -> null;
        };
    send(exports.getFirst(), first);
    CompletableFuture<Void> death =
        killed == null
            ? CompletableFuture.completedFuture(null)
            : CompletableFuture.runAsync(killed::kill);
    for (int i = 1; i < exports.size(); i++) {
      send(exports.get(i), first + i);
    }
    death.join();
    if (interval == 45 || interval == 75) {
      cluster.nodes().stream().filter(node -> !node.isRunning()).forEach(NodeProcess::start);
      cluster.nodes().forEach(NodeProcess::awaitReady);
    }
  }

  private static NodeProcess leaderOfSeries(Cluster cluster) {
    int shard = cluster.node(1).shards().getLast();
    return await()
        .atMost(LIMIT)
        .until(
            () -> cluster.nodes().stream().filter(node -> leads(node, shard)).findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  private static boolean leads(NodeProcess node, int shard) {
    try {
      return node.shards().contains(shard)
          && json(node, "/api/v1/cluster/status?shard=" + shard).getString("role").equals("leader");
    } catch (IOException e) {
      return false;
    }
  }

  private void send(Collection<MetricData> export, int first) {
    int[] next = {first};
    await()
        .atMost(LIMIT)
        .pollDelay(Duration.ZERO)
        .until(() ->
            exporters
                .get(next[0]++ % exporters.size())
                .export(export)
                .join(1, TimeUnit.MINUTES)
                .isSuccess());
  }

  private void assertExactTotals(NodeProcess node) {
    long all = IntStream.range(0, ROUTES).mapToLong(route -> byRoute[route]).sum();
    for (int route = 0; route < ROUTES; route++) {
      String query = "increase(requests_total{" + DELTAS + ",route=\"/" + route + "\"}[1h])";
      assertThat(value(node, query, INTERVALS)).as(query).isEqualTo((double) byRoute[route]);
    }
    assertTotal(node, "sum(increase(requests_total{%s}[1h]))", all);
    assertTotal(node, "sum(increase(took_count{%s}[1h]))", all);
    assertTotal(node, "sum(increase(took_sum{%s}[1h]))", tookSum);
    assertTotal(node, "sum(increase(took_bucket{%s,le=\"100\"}[1h]))", upTo100);
    assertTotal(node, "histogram_count(sum(increase(sizes{%s}[1h])))", all);
    assertTotal(node, "histogram_sum(sum(increase(sizes{%s}[1h])))", tookSum);
    assertThat(value(node, "sum(requests_total{" + TOTALS + "})", INTERVALS))
        .isEqualTo((double) all);
  }

  private void assertTotal(NodeProcess node, String query, long expected) {
    assertThat(value(node, query.replace("%s", DELTAS), INTERVALS))
        .as("%s on %s", query, node.name())
        .isEqualTo((double) expected);
  }

  /** The cumulative metrics can't see the first interval of a range, and estimate it. */
  private void assertAgreement(NodeProcess node, int end) {
    LongSummaryStatistics events =
        Arrays.stream(byInterval, end - WINDOW + 1, end + 1).summaryStatistics();
    double seconds = WINDOW * INTERVAL_MS / 1000.0;
    for (String rate :
        List.of(
            "sum(rate(requests_total{%s}[5m]))",
            "sum(rate(took_count{%s}[5m]))", "histogram_count(sum(rate(sizes{%s}[5m])))")) {
      assertThat(seconds * value(node, rate.replace("%s", DELTAS), end))
          .as("%s after %d intervals", rate, end)
          .isCloseTo((double) events.getSum(), within(1e-6))
          .isCloseTo(
              seconds * value(node, rate.replace("%s", TOTALS), end),
              within((double) events.getMax()));
    }
    double share = (double) events.getMax() / events.getSum();
    for (String histogram :
        List.of("sum by (le) (rate(took_bucket{%s}[5m]))", "sum(rate(sizes{%s}[5m]))")) {
      for (double q : new double[] {0.5, 0.9}) {
        assertThat(quantile(node, q, histogram.replace("%s", DELTAS), end))
            .as("quantile %s of %s after %d intervals", q, histogram, end)
            .isBetween(
                quantile(node, q - share, histogram.replace("%s", TOTALS), end),
                quantile(node, q + share, histogram.replace("%s", TOTALS), end));
      }
    }
  }

  private double quantile(NodeProcess node, double q, String histogram, int interval) {
    return value(node, "histogram_quantile(" + q + ", " + histogram + ")", interval);
  }

  private double value(NodeProcess node, String query, int interval) {
    String path =
        "/api/v1/query?time="
            + Instant.ofEpochMilli(startMs + interval * INTERVAL_MS)
            + "&query="
            + URLEncoder.encode(query, StandardCharsets.UTF_8);
    Config answer =
        await()
            .atMost(LIMIT)
            .pollDelay(Duration.ZERO)
            .ignoreExceptions()
            .until(() -> json(node, path), each -> each.getString("status").equals("success"));
    assertThat(answer.root()).as(query).doesNotContainKeys("warnings", "infos");
    List<? extends Config> result = answer.getConfigList("data.result");
    assertThat(result).as(query).hasSize(1);
    return Double.parseDouble(result.getFirst().getStringList("value").getLast());
  }

  private static Config json(NodeProcess node, String path) throws IOException {
    return ConfigFactory.parseString(node.get(path).body());
  }

  private SdkMeterProvider provider(Reader deltas, Reader totals) {
    Clock clock =
        new Clock() {
          @Override
          public long now() {
            return TimeUnit.MILLISECONDS.toNanos(nowMs.get());
          }

          @Override
          public long nanoTime() {
            return now();
          }
        };
    return SdkMeterProvider.builder()
        .setClock(clock)
        .registerView(
            InstrumentSelector.builder().setName("sizes").build(),
            View.builder().setAggregation(Aggregation.base2ExponentialBucketHistogram()).build())
        .registerMetricReader(deltas)
        .registerMetricReader(totals)
        .build();
  }

  /** Collects when it is asked to. */
  private static final class Reader implements MetricReader {
    private final AggregationTemporality temporality;
    private CollectionRegistration metrics = CollectionRegistration.noop();

    Reader(AggregationTemporality temporality) {
      this.temporality = temporality;
    }

    Collection<MetricData> collect() {
      return metrics.collectAllMetrics();
    }

    @Override
    public void register(CollectionRegistration registration) {
      metrics = registration;
    }

    @Override
    public AggregationTemporality getAggregationTemporality(InstrumentType type) {
      return temporality;
    }

    @Override
    public CompletableResultCode forceFlush() {
      return CompletableResultCode.ofSuccess();
    }

    @Override
    public CompletableResultCode shutdown() {
      return CompletableResultCode.ofSuccess();
    }
  }
}
