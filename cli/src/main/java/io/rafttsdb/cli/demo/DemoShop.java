package io.rafttsdb.cli.demo;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.MetricMetadata;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.SampleWriter;
import io.rafttsdb.client.Series;
import io.rafttsdb.client.WriterOptions;
import java.net.URI;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Simulates a web shop whose servers write their metrics through the Java client. Visitors come in
 * waves, and checkouts fail for one minute in five, which fires the shop's alert.
 */
final class DemoShop {

  static final String QUERY = "sum by (page) (rate(shop_requests_total[1m]))";
  static final String ALERT = "ShopCheckoutsFail";
  static final String ALERT_CONDITION =
      "sum(rate(shop_errors_total{page=\"checkout\"}[30s]))"
          + " / sum(rate(shop_requests_total{page=\"checkout\"}[30s])) > 0.1";

  static final String RULES =
      String.format(
          Locale.ROOT,
          """
          # Written by `raft-tsdb demo`. Its simulated shop runs only if this file exists.
          groups:
            - name: shop
              interval: 5s
              query_offset: 0s
              rules:
                - alert: %s
                  expr: %s
                  for: 10s
                  annotations:
                    summary: "{{ $value | humanizePercentage }} of the simulated shop's checkouts fail"
          """,
          ALERT,
          ALERT_CONDITION);

  private static final int SERVERS = 3;
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** One lane, so that the samples of a second make one request. */
  private static final WriterOptions WRITER =
      new WriterOptions(
          1,
          2_000,
          Duration.ofMillis(100),
          10_000,
          WriterOptions.WhenFull.BLOCK,
          Duration.ofMinutes(10));

  private static final MetricMetadata VISITORS =
      new MetricMetadata(
          "shop_visitors", MetricMetadata.Type.GAUGE, "Visitors of the simulated shop.", "");
  private static final MetricMetadata REQUESTS =
      new MetricMetadata(
          "shop_requests_total",
          MetricMetadata.Type.COUNTER,
          "Requests to the simulated shop.",
          "");
  private static final MetricMetadata ERRORS =
      new MetricMetadata(
          "shop_errors_total",
          MetricMetadata.Type.COUNTER,
          "Failed requests to the simulated shop.",
          "");

  /** For each visitor and second. */
  private static final Map<String, Double> REQUESTS_BY_PAGE =
      Map.of("home", 0.2, "search", 0.3, "product", 0.5, "cart", 0.1, "checkout", 0.05);

  private final List<URI> nodes;
  private final InstantSource clock;
  private final CountDownLatch stopped = new CountDownLatch(1);

  DemoShop(List<URI> nodes, InstantSource clock) {
    this.nodes = nodes;
    this.clock = clock;
  }

  void start() {
    Thread.ofPlatform().daemon().name("shop").start(this::run);
  }

  void stop() {
    stopped.countDown();
  }

  private void run() {
    List<Server> servers = IntStream.rangeClosed(1, SERVERS).mapToObj(Server::new).toList();
    try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(nodes));
        SampleWriter writer = new SampleWriter(client, WRITER)) {
      for (MetricMetadata metric : List.of(VISITORS, REQUESTS, ERRORS)) {
        var _ = writer.describe(metric);
      }
      int second = 0;
      do {
        for (Server server : servers) {
          server.report(writer, second, clock.millis());
        }
        second++;
      } while (!stopped.await(INTERVAL.toMillis(), TimeUnit.MILLISECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** One web server of the shop. Not thread-safe. */
  static final class Server {

    private final int number;
    private final String instance;
    private final Map<Series, Double> counters = new HashMap<>();

    Server(int number) {
      this.number = number;
      this.instance = "web-" + number;
    }

    /** Serves one second's requests, and writes all metrics. */
    void report(SampleWriter writer, int second, long nowMs) throws InterruptedException {
      double visitors =
          Math.rint(100 + 40 * Math.sin(second / 30.0) + 10 * Math.sin(second / 7.0 + number));
      boolean checkoutsFail = second / 60 % 5 == 1;
      REQUESTS_BY_PAGE.forEach((page, perVisitor) -> {
        double errorShare = checkoutsFail && page.equals("checkout") ? 0.4 : 0.01;
        count(REQUESTS, page, visitors * perVisitor);
        count(ERRORS, page, visitors * perVisitor * errorShare);
      });
      var _ =
          writer.write(
              Series.of(VISITORS.family(), "instance", instance), Sample.of(nowMs, visitors));
      for (Map.Entry<Series, Double> counter : counters.entrySet()) {
        var _ = writer.write(counter.getKey(), Sample.of(nowMs, Math.floor(counter.getValue())));
      }
    }

    private void count(MetricMetadata metric, String page, double more) {
      counters.merge(
          Series.of(metric.family(), "instance", instance, "page", page), more, Double::sum);
    }
  }
}
