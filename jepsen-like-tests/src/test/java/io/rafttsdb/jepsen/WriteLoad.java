package io.rafttsdb.jepsen;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.WriteOutcome;
import java.net.URI;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.awaitility.Awaitility;

/** Writers that write one request after the other, each with its own client, until stopped. */
final class WriteLoad implements AutoCloseable {

  private static final Duration PROGRESS_MAX = Duration.ofSeconds(60);

  /** Short ones leave writes unknown while a fault lasts, long ones outlast it. */
  private static final List<Duration> DEADLINES =
      List.of(Duration.ofMillis(300), Duration.ofSeconds(2), Duration.ofSeconds(40));

  /** Longer than a restart of a node. */
  private static final Duration RETRIES_MAX = Duration.ofMinutes(15);

  private static final Duration SENDERS_PAUSE = Duration.ofMillis(100);

  private final Ledger ledger;
  private final Duration pause;
  private final InstantSource clock = InstantSource.system();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final List<Future<?>> writers = new ArrayList<>();
  private final CountDownLatch stopped = new CountDownLatch(1);

  private WriteLoad(Ledger ledger, Duration pause) {
    this.ledger = ledger;
    this.pause = pause;
  }

  /** Starts writers that never pause and know all nodes, each with another one as its first. */
  static WriteLoad start(Cluster cluster, int writers, int seriesPerWriter, long seed) {
    WriteLoad load =
        new WriteLoad(new Ledger(seriesPerWriter, cluster.shards(), Map.of()), Duration.ZERO);
    SplittableRandom random = new SplittableRandom(seed);
    for (int w = 0; w < writers; w++) {
      SplittableRandom own = random.split();
      List<URI> nodes = new ArrayList<>(cluster.nodes().stream().map(NodeProcess::http).toList());
      Collections.rotate(nodes, w);
      load.add(ClientOptions.of(nodes), () -> DEADLINES.get(own.nextInt(DEADLINES.size())));
    }
    return load;
  }

  /**
   * Starts writers that pause between requests and repeat each until it is answered, as Prometheus
   * does.
   */
  static WriteLoad startRetrying(List<ClientOptions> writers, Ledger ledger) {
    WriteLoad load = new WriteLoad(ledger, SENDERS_PAUSE);
    writers.forEach(options -> load.add(options, () -> RETRIES_MAX));
    return load;
  }

  private void add(ClientOptions options, Supplier<Duration> deadlines) {
    int writer = writers.size();
    writers.add(threads.submit(() -> write(writer, options, deadlines)));
  }

  private Void write(int writer, ClientOptions options, Supplier<Duration> deadlines)
      throws InterruptedException {
    try (RaftTsdbClient client = new RaftTsdbClient(options)) {
      long lastMs = 0;
      for (int number = 0; !stopped.await(pause.toMillis(), TimeUnit.MILLISECONDS); number++) {
        lastMs = Math.max(lastMs + 1, clock.millis());
        RemoteWriteRequest request = RemoteWriteRequest.of(ledger.request(writer, number, lastMs));
        WriteOutcome outcome = client.write(request, deadlines.get());
        ledger.add(new Ledger.Entry(writer, number, lastMs, outcome));
      }
    }
    return null;
  }

  /** Waits until so many more requests have been acknowledged. */
  void awaitAcknowledged(int more) {
    long before = ledger.count(WriteOutcome.Acknowledged.class);
    Awaitility.await(more + " more acknowledged writes")
        .atMost(PROGRESS_MAX)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> ledger.count(WriteOutcome.Acknowledged.class) >= before + more);
  }

  /** What has been acknowledged by now; the load goes on. */
  Ledger acknowledgedSoFar() {
    return ledger.acknowledged();
  }

  /** Number of samples whose requests have ended so by now. */
  long samplesOf(Class<? extends WriteOutcome> outcome) {
    return ledger.samplesOf(outcome);
  }

  /** Stops the writers after their present request. */
  Ledger stop() throws Exception {
    stopped.countDown();
    for (Future<?> writer : writers) {
      writer.get();
    }
    return ledger;
  }

  @Override
  public void close() {
    stopped.countDown();
    threads.shutdownNow();
  }
}
