package io.rafttsdb.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.client.WriteOutcome;
import java.net.URI;
import java.net.URLEncoder;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Simulates an HA pair of Prometheus servers that scrape the same targets. They take turns: the one
 * whose samples are stored pauses, as if restarted, and the other takes over.
 */
final class DemoPair {

  static final Duration SCRAPE = Duration.ofSeconds(5);
  static final long SCRAPES_A_MINUTE = 60 / SCRAPE.toSeconds();

  /**
   * Scrapes per target and minute. The offset is needed because the other sender takes over only at
   * the second missed scrape, and then delivers both.
   */
  static final String QUERY = "count_over_time(shop_orders_total[1m] offset 15s)";

  static final String GRAPH =
      "/graph?g0.expr=" + URLEncoder.encode(QUERY, UTF_8) + "&g0.tab=0&g0.range_input=5m";

  private static final Logger log = LoggerFactory.getLogger(DemoPair.class);
  private static final Duration WRITE_LIMIT = Duration.ofSeconds(30);
  private static final List<String> SENDERS = List.of("a", "b");

  /** Both senders run for the first half of a turn, and only one for the second. */
  private static final int TURN_SCRAPES = 12;

  /**
   * Offset between the two senders' scrapes. It is arbitrary for real servers; here it is small and
   * crosses no whole second, so a minute has the same number of scrapes whoever writes.
   */
  private static final long APART_MS = 250;

  private static final long AFTER_WHOLE_SECOND_MS = 100;
  private static final int TARGETS = 3;

  private final List<URI> nodes;
  private final Consumer<String> events;
  private final InstantSource clock;
  private final CountDownLatch stopped = new CountDownLatch(1);
  private volatile String state = "a and b are starting.";

  /** {@code events} receives a sentence for each change of state, on the pair's own thread. */
  DemoPair(List<URI> nodes, InstantSource clock, Consumer<String> events) {
    this.nodes = nodes;
    this.clock = clock;
    this.events = events;
  }

  void start() {
    Thread.ofPlatform().daemon().name("ha-pair").start(this::run);
  }

  void stop() {
    stopped.countDown();
  }

  private void run() {
    long scrapeMs = SCRAPE.toMillis();
    long startMs = clock.millis() / scrapeMs * scrapeMs + AFTER_WHOLE_SECOND_MS;
    try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(nodes))) {
      int scrape = 1;
      while (!stopped.await(
          startMs + scrape * scrapeMs + APART_MS - clock.millis(), TimeUnit.MILLISECONDS)) {
        scrape(client, startMs, scrape);
        scrape++;
      }
    } catch (InterruptedException e) {
      log.debug("interrupted", e);
    }
  }

  /** Writes one scrape for each sender that is not paused. */
  void scrape(RaftTsdbClient client, long startMs, int scrape) throws InterruptedException {
    int turn = scrape / TURN_SCRAPES;
    boolean isPause = scrape % TURN_SCRAPES >= TURN_SCRAPES / 2;
    String first = SENDERS.get(turn % 2);
    String second = SENDERS.get(1 - turn % 2);
    become(
        isPause
            ? first + " pauses for half a minute, and " + second + " writes alone."
            : "a and b are running: "
                + first
                + " writes, and the duplicates from "
                + second
                + " are dropped.");
    for (String sender : SENDERS) {
      if (!isPause || !sender.equals(first)) {
        long timeMs = startMs + scrape * SCRAPE.toMillis() + SENDERS.indexOf(sender) * APART_MS;
        write(client, request(sender, timeMs, scrape));
      }
    }
  }

  private void become(String now) {
    if (!now.equals(state)) {
      state = now;
      events.accept(now);
    }
  }

  private static RemoteWriteRequest request(String sender, long timeMs, int scrape) {
    List<TimeSeries> series = new ArrayList<>();
    for (int target = 1; target <= TARGETS; target++) {
      Map<String, String> labels =
          Map.of(
              TimeSeries.METRIC_NAME,
              "shop_orders_total",
              "instance",
              "shop-" + target,
              "cluster",
              "demo",
              "__replica__",
              sender);
      series.add(TimeSeries.of(labels, timeMs, (double) scrape * target));
    }
    return RemoteWriteRequest.of(series);
  }

  /** Retries for as long as there is no leader; later scrapes have to wait. */
  private void write(RaftTsdbClient client, RemoteWriteRequest request)
      throws InterruptedException {
    WriteOutcome outcome;
    do {
      outcome = client.write(request, WRITE_LIMIT);
    } while (outcome instanceof WriteOutcome.Unknown && stopped.getCount() > 0);
    if (outcome instanceof WriteOutcome.Refused refused) {
      log.warn("the cluster rejected samples of the demo's HA pair: {}", refused.text());
    }
  }

  /** The current state, as a sentence. */
  @Override
  public String toString() {
    return state;
  }
}
